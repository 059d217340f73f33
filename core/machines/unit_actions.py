"""Starts, stops, restarts and enables systemd units, and checks that they keep running."""

from __future__ import annotations

import shlex
from collections.abc import Iterator, Sequence

from core.engine.step import Action, Change, Report
from core.machines.facts_parser import unit_properties
from core.machines.gauges import IMAGE_PULLS, run_watched
from core.machines.observed import Facts, UnitFact
from core.machines.scripts import script
from core.machines.ssh.connection import Connection
from core.machines.ssh.errors import last_lines
from core.machines.state import DesiredState, Unit
from core.machines.unit_difference import RUNNING, needs_disabling, needs_enabling
from core.support.errors import Trouble

START_TIMEOUT = 300.0
"""Seconds for all units of a step to start; the timeout in a unit file usually expires earlier."""

JOURNAL_LINES = 10

_UNITS = script("units.sh")
_UNIT_FOLDERS = ("file /etc/systemd/", "file /usr/lib/systemd/", "file /lib/systemd/")

Blocks = list[dict[str, str]]


def start_command(unit: str) -> str:
    """A shell command that starts a unit, however often it was started in the last seconds.

    Starts by hand count for systemd's limit, too, until `reset-failed` (systemd.unit(5), `StartLimitBurst`).
    """
    return f"systemctl is-active --quiet {unit} || systemctl reset-failed {unit} 2>/dev/null; systemctl start {unit}"


def restart_command(*units: str) -> str:
    """A shell command that restarts units, however often they were started in the last seconds."""
    return f"systemctl reset-failed {' '.join(units)} 2>/dev/null; systemctl restart {' '.join(units)}"


async def stop_units(connection: Connection, changes: Sequence[Change], report: Report) -> None:
    """Stop the units that should not run.

    Raises:
        Trouble: a unit is still running.
    """
    names = _units_to(changes, "stop")
    if not names:
        return
    properties, _ = await systemctl(connection, [f"stop {' '.join(names)}", f"show {' '.join(names)}"])
    for block in properties:
        if block.get("ActiveState") not in ("inactive", "failed"):
            raise Trouble(
                f"{block.get('Id')} did not stop: its state is {block.get('ActiveState')}", where=connection.name
            )
    report(f"{connection.name}: stopped {', '.join(names)}")


async def run_units(
    connection: Connection, desired: DesiredState, facts: Facts, changes: Sequence[Change], report: Report
) -> None:
    """Enable, start, restart and reload units according to the changes, after a daemon-reload if a unit file changed.

    Raises:
        Trouble: a unit does not run afterwards; the message contains the last lines of its journal.
    """
    units = _changed_units(desired, changes)
    commands = [*unit_commands(desired, facts, changes), *_command("show", [unit.name for unit in units])]
    if not commands:
        return
    properties, error_output = await systemctl(connection, commands)
    for unit, block in zip(units, properties, strict=True):
        if unit.running and block.get("ActiveState") not in RUNNING:
            raise await _unit_failure(connection, unit.name, block)
        if needs_enabling(unit, UnitFact(enabled=block.get("UnitFileState", ""))):
            raise Trouble(f"{unit.name} cannot be enabled: {last_lines(error_output, 2)}", where=connection.name)
    for verb in ("restart", "start"):
        if names := _units_to(changes, verb):
            report(f"{connection.name}: {verb}ed {', '.join(names)}")


def unit_commands(desired: DesiredState, facts: Facts, changes: Sequence[Change]) -> Iterator[str]:
    """The arguments for systemctl, in order: "VERB UNIT…". Pure."""
    units = _changed_units(desired, changes)
    by_name = {unit.name: unit for unit in units}
    # Without --no-reload, each of them would reload all unit files.
    switched = [
        *_command("disable --no-reload", [unit.name for unit in units if needs_disabling(unit, _fact(unit, facts))]),
        *_command("enable --no-reload", [unit.name for unit in units if needs_enabling(unit, _fact(unit, facts))]),
    ]
    yield from switched
    if switched or _reload_needed(units, facts, changes):
        yield "daemon-reload"
    restarted = _units_to(changes, "restart")
    yield from _command("reload-or-restart", [name for name in restarted if by_name[name].reload])
    yield from _command("restart", [name for name in restarted if not by_name[name].reload])
    yield from _command("start", _units_to(changes, "start"))


def _changed_units(desired: DesiredState, changes: Sequence[Change]) -> list[Unit]:
    subjects = {change.subject for change in changes}
    return [unit for unit in desired.units if f"unit {unit.name}" in subjects]


def _reload_needed(units: Sequence[Unit], facts: Facts, changes: Sequence[Change]) -> bool:
    unit_file_changed = any(change.subject.startswith(_UNIT_FOLDERS) for change in changes)
    return unit_file_changed or any(_fact(unit, facts).needs_reload for unit in units)


def _command(verb: str, names: Sequence[str]) -> Iterator[str]:
    if names:
        yield f"{verb} {' '.join(names)}"


def _units_to(changes: Sequence[Change], action: Action | str) -> list[str]:
    return [
        change.subject.removeprefix("unit ")
        for change in changes
        if change.action == action and change.subject.startswith("unit ")
    ]


def _fact(unit: Unit, facts: Facts) -> UnitFact:
    return facts.units.get(unit.name, UnitFact())


async def systemctl(connection: Connection, commands: Sequence[str]) -> tuple[Blocks, str]:
    """Run systemctl commands; return the properties that `show` prints, and the error output."""
    text = "".join(f"{command}\n" for command in commands)
    # A unit may pull its image before it starts.
    completed = await run_watched(connection, _UNITS, IMAGE_PULLS, text, timeout=START_TIMEOUT)
    if completed.status:
        raise Trouble(f"systemctl failed: {last_lines(completed.stderr, 3)}", where=connection.name)
    return unit_properties(completed.stdout), completed.stderr


async def _unit_failure(connection: Connection, name: str, block: dict[str, str]) -> Trouble:
    state = f"{block.get('ActiveState')} ({block.get('SubState')})"
    if block.get("LoadState") not in ("loaded", None):
        return Trouble(f"{name} cannot be started: its unit file is {block.get('LoadState')}", where=connection.name)
    command = f"journalctl -u {shlex.quote(name)} -n {JOURNAL_LINES} --no-pager -o cat"
    journal = (await connection.run(command, check=False)).stdout
    journal_text = "\n".join(line for line in journal.splitlines() if line.strip())
    state = f"{state}, result {block.get('Result')}"
    what = f"{name} does not keep running: its state is {state}. Its last journal lines:\n{journal_text}"
    return Trouble(what, where=connection.name, fix=f"see `journalctl -u {name}` on the machine")
