"""Simple commands that change nothing."""

from __future__ import annotations

import asyncio
import time

from core.simulator.machine.kernel import ARCHITECTURE, RELEASE
from core.simulator.shell.calls import Call, Exited, command


@command("true", ":", "sync", "ldconfig")
async def succeed(call: Call) -> int:
    """Succeeds."""
    return 0


@command("false")
async def fail(call: Call) -> int:
    """Fails."""
    return 1


@command("echo")
async def echo(call: Call) -> int:
    """Prints its arguments, with a newline unless -n is given."""
    words, end = (call.arguments[1:], "") if call.arguments[:1] == ("-n",) else (call.arguments, "\n")
    call.out(" ".join(words) + end)
    return 0


@command("printf")
async def printf(call: Call) -> int:
    """Prints a format with %s, \\n and \\t."""
    text = call.arguments[0] if call.arguments else ""
    for value in call.arguments[1:]:
        text = text.replace("%s", value, 1)
    call.out(text.replace("\\n", "\n").replace("\\t", "\t"))
    return 0


@command("hostname")
async def hostname(call: Call) -> int:
    """Prints the machine's name."""
    call.out(f"{call.machine.name}\n")
    return 0


@command("uname")
async def uname(call: Call) -> int:
    """Prints the kernel's name, release or architecture."""
    answers = {"-r": RELEASE, "-m": ARCHITECTURE, "-n": call.machine.name}
    whole = f"Linux {call.machine.name} {RELEASE} #1 SMP PREEMPT_DYNAMIC simulated {ARCHITECTURE} GNU/Linux"
    call.out("\n".join([answers.get(flag, whole) for flag in call.arguments] or ["Linux"]) + "\n")
    return 0


@command("date")
async def date(call: Call) -> int:
    """Prints the machine's time; supports strftime's formats and %N."""
    now = call.machine.clock()
    form = next((word[1:] for word in call.arguments if word.startswith("+")), "%a %b %e %H:%M:%S UTC %Y")
    nanoseconds = f"{int(now % 1 * 1e9):09}"
    form = form.replace("%s", str(int(now))).replace("%N", nanoseconds)
    call.out(time.strftime(form, time.gmtime(now)) + "\n")
    return 0


@command("sleep")
async def sleep(call: Call) -> int:
    """Waits."""
    await asyncio.sleep(float(call.arguments[0]))
    return 0


@command("exit")
async def exit_script(call: Call) -> int:
    """Ends the current script with its argument as the status."""
    raise Exited(int(call.arguments[0]) if call.arguments else 0)
