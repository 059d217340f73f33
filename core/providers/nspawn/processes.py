"""Finds the processes of a machine by their command lines, which cannot go stale as a file could.

Source: proc(5). A machine's processes have `--directory=ROOT` among their arguments; ROOT is unique on this host.
"""

from __future__ import annotations

import os
import signal
from dataclasses import dataclass
from pathlib import Path

_PROGRAM = "systemd-nspawn"


@dataclass(frozen=True, slots=True)
class MachineProcesses:
    """Processes of one machine on the host.

    `supervisors` restart the machine after a reboot, `containers` are systemd-nspawn itself, `init` is the machine's
    first process, None before it has started.
    """

    supervisors: tuple[int, ...] = ()
    containers: tuple[int, ...] = ()
    init: int | None = None

    @property
    def running(self) -> bool:
        """Whether the machine's own init runs."""
        return self.init is not None

    @property
    def present(self) -> bool:
        """Whether any process of the machine exists, even while it is starting or stopping."""
        return bool(self.supervisors or self.containers)


def find_processes(roots: set[Path]) -> dict[Path, MachineProcesses]:
    """The processes of several machines by their root directories, found in one pass."""
    commands = _commands()
    root_by_argument = {f"--directory={root}": root for root in roots}
    groups: dict[Path, dict[int, list[str]]] = {root: {} for root in roots}
    for pid, arguments in commands.items():
        for argument in arguments:
            if argument in root_by_argument:
                groups[root_by_argument[argument]][pid] = arguments
    parents = {pid: _parent(pid) for pid in commands}
    return {root: _classify(group, commands, parents) for root, group in groups.items()}


def send_signal(pids: tuple[int, ...], number: signal.Signals) -> None:
    """Send a signal to processes that still exist."""
    for pid in pids:
        try:
            os.kill(pid, number)
        except ProcessLookupError:
            continue


def _classify(group: dict[int, list[str]], commands: dict[int, list[str]], parents: dict[int, int]) -> MachineProcesses:
    containers = tuple(sorted(pid for pid, arguments in group.items() if Path(arguments[0]).name == _PROGRAM))
    supervisors = tuple(sorted(group.keys() - set(containers)))
    children = [pid for pid, parent in parents.items() if parent in containers and pid not in group]
    inits = [pid for pid in children if _is_init(pid) and commands[pid] and Path(commands[pid][0]).name != _PROGRAM]
    return MachineProcesses(supervisors, containers, inits[0] if inits else None)


def _commands() -> dict[int, list[str]]:
    """The arguments of every process that has any, which excludes kernel threads and zombies."""
    commands: dict[int, list[str]] = {}
    for entry in Path("/proc").iterdir():
        if entry.name.isdecimal():
            arguments = _read(entry / "cmdline").split("\0")
            if arguments[0]:
                commands[int(entry.name)] = arguments
    return commands


def _parent(pid: int) -> int:
    """The parent's id; 0 for a process that no longer exists."""
    fields = _read(Path(f"/proc/{pid}/stat")).rpartition(")")[2].split()
    return int(fields[1]) if len(fields) > 1 else 0


def _is_init(pid: int) -> bool:
    """Whether it is process 1 of a PID namespace within ours."""
    for line in _read(Path(f"/proc/{pid}/status")).splitlines():
        if line.startswith("NSpid:"):
            return len(line.split()) == 3 and line.split()[2] == "1"
    return False


def _read(path: Path) -> str:
    try:
        return path.read_text(encoding="utf-8", errors="replace")
    except OSError:
        return ""
