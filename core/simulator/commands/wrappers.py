"""Commands that run other commands: sh, sudo, setsid, and the script that ends its command with its input."""

from __future__ import annotations

import asyncio
import re
import shlex
from dataclasses import replace

from core.simulator.shell.calls import Call, command, input_from
from core.simulator.shell.interpreter import run_argv, run_text
from core.simulator.shell.scripts import script

_STREAMED = re.compile(r"^stream (.+)", re.MULTILINE | re.DOTALL)

TERMINATED = 143
"""The exit status of a command that SIGTERM has ended."""


@command("sh", "bash")
async def shell(call: Call) -> int:
    """`sh -c TEXT NAME ARGUMENT…`, and `sh -s ARGUMENT…` with the text as input."""
    words = call.arguments
    if words[:1] in (("-c",), ("-euc",)) and len(words) > 1:
        numbered = {str(number): value for number, value in enumerate(words[2:])}
        return await run_text(replace(call, environ={**call.environ, **numbered}), words[1])
    if words[:1] == ("-s",):
        text = (await call.stdin.read()).decode()
        numbered = {str(number): value for number, value in enumerate(words[1:], 1)}
        return await run_text(replace(call, stdin=input_from(b""), environ={**call.environ, **numbered}), text)
    call.err(f"gondolier simulator: unknown command: {shlex.join(call.argv)}\n")
    return 127


@command("sudo", "setsid", "env", "nohup", "nice", "timeout")
async def run_wrapped(call: Call) -> int:
    """Runs the command after its own options."""
    words = list(call.arguments)
    numbered = call.argv[0] in ("timeout", "nice")
    while words and (words[0].startswith("-") or (numbered and words[0].rstrip("s").isdigit())):
        words.pop(0)
    return await run_argv(replace(call, argv=tuple(words))) if words else 0


@script(r"# Runs a command whose life hangs on our standard input")
async def stream(call: Call, text: str) -> int:
    """Runs COMMAND of the last line `stream COMMAND`, with both outputs combined, until it exits or the input ends."""
    inner = shlex.split(_STREAMED.findall(text)[-1])[0]
    work = asyncio.create_task(run_text(replace(call, stdin=input_from(b""), stderr=call.stdout), inner))
    guard = asyncio.create_task(call.stdin.read())
    try:
        await asyncio.wait([work, guard], return_when=asyncio.FIRST_COMPLETED)
        return work.result() if work.done() else TERMINATED
    finally:
        work.cancel()
        guard.cancel()
