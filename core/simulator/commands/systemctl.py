"""systemctl, and the script that runs several of its commands."""

from __future__ import annotations

import asyncio
from collections import defaultdict
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass, replace

from core.simulator.commands.facts import show
from core.simulator.machine.unit_state import UnitStatus
from core.simulator.machine.units import full_name
from core.simulator.shell.calls import Call, DiscardedOutput, command, input_from, read_lines
from core.simulator.shell.scripts import script

SETTLE_SECONDS = 0.1
"""The delay before the script shows units, so that programs that fail at once have already failed."""

_SHOWN = ("Id", "LoadState", "ActiveState", "SubState", "Result", "UnitFileState")
_VALUED = {
    "-p": "property", "--property": "property", "-t": "type", "--type": "type", "--state": "state",
    "-n": "lines", "--lines": "lines",
}  # fmt: skip
_QUIET = {"-q", "--quiet"}
_FLAGS = {"--now", "--value", "--failed", *_QUIET}
_WITHOUT_EFFECT = {"-a", "--all", "-l", "--full", "--plain", "--no-legend", "--no-pager", "--no-reload"}
"""Options without effect in the simulator."""


@dataclass(frozen=True, slots=True)
class Invocation:
    """A systemctl command. `flags` are options without a value such as --now, `options` the values of the others."""

    verb: str
    units: tuple[str, ...]
    flags: frozenset[str]
    options: Mapping[str, Sequence[str]]

    @property
    def supported(self) -> bool:
        """Whether the simulator supports the command and its options."""
        return self.verb in _VERBS and self.flags <= _FLAGS | _WITHOUT_EFFECT


@script(r"# Does to systemd's units what standard input says")
async def units_script(call: Call, text: str) -> int:
    """Runs "VERB UNIT…", one per line; continues after failures."""
    for line in await read_lines(call.stdin):
        verb, *names = line.split()
        if verb == "show":
            await asyncio.sleep(SETTLE_SECONDS * call.world.pace)
            call.out("\n".join(show(call.machine, names, _SHOWN)))
            continue
        if verb in ("start", "restart", "reload-or-restart"):
            call.machine.units.reset_failed(*names)
        await systemctl(replace(call, argv=("systemctl", verb, *names), stdin=input_from(b"")))
    return 0


@command("systemctl")
async def systemctl(call: Call) -> int:
    """Supports the commands that users and Gondolier's scripts need; refuses others."""
    invocation = _parse(call.arguments)
    quiet = replace(call, stdout=DiscardedOutput(), stderr=DiscardedOutput()) if invocation.flags & _QUIET else call
    if not invocation.supported:
        call.err(f"gondolier simulator: unknown command: systemctl {' '.join(call.arguments)}\n")
        return 127
    return await _VERBS[invocation.verb](quiet, invocation)


def _parse(arguments: Sequence[str]) -> Invocation:
    words, flags, options = [], set(), defaultdict[str, list[str]](list)
    rest = iter(arguments)
    for word in rest:
        name, equals, value = word.partition("=")
        if name in _VALUED:
            options[_VALUED[name]] += (value if equals else next(rest, "")).split(",")
        elif word.startswith("-"):
            flags.add(word)
        else:
            words.append(word)
    verb = words[0] if words else "list-units"
    return Invocation(verb, tuple(words[1:]), frozenset(flags), options)


def _job(name: str) -> Callable[[Call, Invocation], Awaitable[int]]:
    async def run(call: Call, invocation: Invocation) -> int:
        messages: list[str] = await getattr(call.machine.units, name)(*invocation.units)
        for message in messages:
            call.err(f"{message}\n")
        missing = any("not found" in message or "not loaded" in message for message in messages)
        return 5 if missing else 1 if messages else 0

    return run


async def _try_restart(call: Call, invocation: Invocation) -> int:
    running = tuple(name for name in invocation.units if call.machine.units.is_active(name))
    return await _job("restart")(call, replace(invocation, units=running))


async def _enable(call: Call, invocation: Invocation) -> int:
    status = _print_messages(call, call.machine.units.enable(*invocation.units))
    return await _job("start")(call, invocation) if "--now" in invocation.flags and not status else status


async def _disable(call: Call, invocation: Invocation) -> int:
    units = call.machine.units
    status = _print_messages(call, units.disable(*invocation.units))
    if "--now" in invocation.flags:
        await units.stop(*(name for name in invocation.units if units.status(name).load != "not-found"))
    return status


def _print_messages(call: Call, messages: Sequence[str]) -> int:
    for message in messages:
        call.err(f"{message}\n")
    return 1 if any(message.startswith("Failed") for message in messages) else 0


async def _is_active(call: Call, invocation: Invocation) -> int:
    states = [call.machine.units.status(name).state.active for name in invocation.units]
    call.out("".join(f"{state}\n" for state in states))
    return 0 if any(state in ("active", "reloading") for state in states) else 3


async def _is_failed(call: Call, invocation: Invocation) -> int:
    states = [call.machine.units.status(name).state.active for name in invocation.units]
    call.out("".join(f"{state}\n" for state in states))
    return 0 if "failed" in states else 1


async def _is_enabled(call: Call, invocation: Invocation) -> int:
    states = [call.machine.units.enabled(name) for name in invocation.units]
    call.out("".join(f"{state or 'not-found'}\n" for state in states))
    return 0 if all(state in ("enabled", "static") for state in states) else 1


async def _daemon_reload(call: Call, invocation: Invocation) -> int:
    call.machine.units.daemon_reload()
    return 0


async def _reset_failed(call: Call, invocation: Invocation) -> int:
    call.machine.units.reset_failed(*invocation.units)
    return 0


async def _show(call: Call, invocation: Invocation) -> int:
    blocks = show(call.machine, invocation.units, invocation.options.get("property", ()))
    text = "\n".join(blocks)
    if "--value" in invocation.flags:
        text = "".join(f"{line.partition('=')[2]}\n" for line in text.splitlines())
    call.out(text)
    return 0


async def _status(call: Call, invocation: Invocation) -> int:
    worst = 0
    for name in invocation.units:
        unit = call.machine.units.status(name)
        if unit.load == "not-found":
            call.err(f"Unit {full_name(name)} could not be found.\n")
            worst = 4
            continue
        call.out(f"● {unit.name} - {unit.description}\n     Loaded: {unit.load} ({unit.path}; {unit.enabled})\n")
        call.out(f"     Active: {unit.state.active} ({unit.state.sub})\n   Main PID: {unit.state.pid}\n\n")
        max_lines = int(invocation.options.get("lines", ["10"])[-1])
        for line in list(call.machine.journal.lines(unit.name))[-max_lines:] if max_lines else ():
            call.out(f"{line.source}[{line.pid}]: {line.text}\n")
        worst = max(worst, 0 if unit.state.active == "active" else 3)
    return worst


async def _list(call: Call, invocation: Invocation) -> int:
    types = invocation.options.get("type", ())
    states = {*invocation.options.get("state", ()), *(["failed"] if "--failed" in invocation.flags else [])}
    for name in call.machine.units.names():
        unit = call.machine.units.status(name)
        if (types and name.rpartition(".")[2] not in types) or (states and states.isdisjoint(_states(unit))):
            continue
        call.out(f"{name:40} {unit.load:9} {unit.state.active:10} {unit.state.sub:12} {unit.description}\n")
    return 0


def _states(unit: UnitStatus) -> tuple[str, ...]:
    return unit.load, unit.state.active, unit.state.sub


async def _cat(call: Call, invocation: Invocation) -> int:
    for name in invocation.units:
        path = call.machine.units.status(name).path
        if not path:
            call.err(f"No files found for {full_name(name)}.\n")
            return 1
        call.out(f"# {path}\n{call.machine.files.text(path)}\n")
    return 0


def _power(name: str) -> Callable[[Call, Invocation], Awaitable[int]]:
    async def later(call: Call) -> None:
        # systemctl exits before the machine goes down.
        await asyncio.sleep(SETTLE_SECONDS * call.world.pace)
        await getattr(call.world, name)(call.machine)

    async def run(call: Call, invocation: Invocation) -> int:
        call.world.spawn(later(call), f"{name} {call.machine.name}")
        return 0

    return run


_VERBS: dict[str, Callable[[Call, Invocation], Awaitable[int]]] = {
    "start": _job("start"),
    "stop": _job("stop"),
    "restart": _job("restart"),
    "try-restart": _try_restart,
    "reload": _job("reload"),
    "reload-or-restart": _job("reload_or_restart"),
    "enable": _enable,
    "disable": _disable,
    "is-active": _is_active,
    "is-failed": _is_failed,
    "is-enabled": _is_enabled,
    "daemon-reload": _daemon_reload,
    "reset-failed": _reset_failed,
    "show": _show,
    "status": _status,
    "list-units": _list,
    "cat": _cat,
    "reboot": _power("reboot"),
    "poweroff": _power("power_off"),
}
