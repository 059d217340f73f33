"""Runs a command line on a machine: either a known script or a list of simple commands."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import PurePosixPath
from typing import TYPE_CHECKING

from core.simulator.errors import MachineError
from core.simulator.shell.calls import (
    COMMANDS,
    Call,
    CollectedOutput,
    DiscardedOutput,
    Exited,
    Output,
    input_from,
    load_commands,
)
from core.simulator.shell.parser import SimpleCommand, Step, UnsupportedSyntax, Word, parse
from core.simulator.shell.scripts import find_script

if TYPE_CHECKING:
    from core.simulator.machine.machine import Machine

UNKNOWN = 127
"""The status of a command that the simulator does not know."""

_ASSIGNMENT = re.compile(r"[A-Za-z_]\w*=")


async def run_text(call: Call, text: str) -> int:
    """Run a command line as `sh -c` does, with the streams and variables of `call`; returns the exit status."""
    load_commands()
    script = find_script(text)
    if script is not None:
        return await script(call, text)
    try:
        steps = parse(text)
    except UnsupportedSyntax:
        return _refuse_unknown(call, text)
    try:
        return await _run_steps(call, steps)
    except Exited as exited:
        return exited.status


async def _run_steps(call: Call, steps: Sequence[Step]) -> int:
    status = 0
    for step in steps:
        if (step.operator == "&&" and status) or (step.operator == "||" and not status):
            continue
        status = await _run_pipeline(call, step.pipeline, status)
    return status


async def run_words(machine: Machine, argv: Sequence[str], environ: Mapping[str, str]) -> tuple[int, str]:
    """Run a command without input; returns its status and output."""
    output = CollectedOutput()
    status = await run_argv(Call(machine, tuple(argv), input_from(b""), output, output, dict(environ)))
    return status, output.data.decode(errors="replace")


async def _run_pipeline(call: Call, pipeline: Sequence[SimpleCommand], last_status: int) -> int:
    if len(pipeline) == 1:
        return await _run_simple(call, pipeline[0], last_status)
    stdin = call.stdin
    for simple in pipeline[:-1]:
        collected = CollectedOutput()
        await _run_simple(replace(call, stdin=stdin, stdout=collected), simple, last_status)
        stdin = input_from(collected.data)
    return await _run_simple(replace(call, stdin=stdin), pipeline[-1], last_status)


async def _run_simple(call: Call, simple: SimpleCommand, last_status: int) -> int:
    words = [text for word in simple.words for text in await _expand(call, word, last_status)]
    assigned: dict[str, str] = {}
    while words and _ASSIGNMENT.match(words[0]):
        name, _, value = words.pop(0).partition("=")
        assigned[name] = value
    if not words:
        call.environ = {**call.environ, **assigned}
        return 0
    stdout, stderr, files = _redirect(call, simple)
    inner = Call(call.machine, tuple(words), call.stdin, stdout, stderr, {**call.environ, **assigned})
    if 0 in simple.redirections:
        inner.stdin = input_from(_content(call.machine, simple.redirections[0]))
    status = await run_argv(inner)
    for path, collected in files.items():
        previous = _content(call.machine, path) if path in simple.appended else b""
        call.machine.files.write(path, previous + collected.data)
    return status


async def run_argv(call: Call) -> int:
    """Run the command of a call."""
    load_commands()
    name = PurePosixPath(call.argv[0]).name
    run = COMMANDS.get(name)
    if run is None:
        return _refuse_unknown(call, " ".join(call.argv))
    if call.argv[0].startswith("/") and not call.machine.files.exists(call.argv[0]):
        call.err(f"sh: 1: {call.argv[0]}: not found\n")
        return UNKNOWN
    try:
        return await run(call)
    except MachineError as error:
        call.err(f"{name}: {error.filename or ''}: {error.strerror}\n")
        return 1


def _redirect(call: Call, simple: SimpleCommand) -> tuple[Output, Output, dict[str, CollectedOutput]]:
    outputs: dict[int, Output] = {1: call.stdout, 2: call.stderr}
    files: dict[str, CollectedOutput] = {}
    for number, target in simple.redirections.items():
        if number == 0:
            continue
        if target.startswith("&"):
            outputs[number] = outputs.get(int(target[1:]), DiscardedOutput())
        elif target == "/dev/null":
            outputs[number] = DiscardedOutput()
        else:
            outputs[number] = files.setdefault(target, CollectedOutput())
    return outputs[1], outputs[2], files


async def _expand(call: Call, word: Word, last_status: int) -> list[str]:
    text = ""
    for piece, expand in word.pieces:
        text += await _value(call, piece, last_status) if expand else piece
    return [text] if word.quoted or not any(expand for _, expand in word.pieces) else text.split()


async def _value(call: Call, piece: str, last_status: int) -> str:
    if not piece.startswith("("):
        return str(last_status) if piece == "?" else call.environ.get(piece, "")
    collected = CollectedOutput()
    inner = Call(call.machine, call.argv, input_from(b""), collected, call.stderr, call.environ)
    await run_text(inner, piece[1:])
    return collected.data.decode(errors="replace").rstrip("\n")


def _content(machine: Machine, path: str) -> bytes:
    return b"" if path == "/dev/null" else machine.files.read(path) or b""


def _refuse_unknown(call: Call, text: str) -> int:
    call.err(f"gondolier simulator: unknown command: {text}\n")
    return UNKNOWN
