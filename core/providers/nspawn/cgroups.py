"""The cgroups of machines: one per machine in every hierarchy that systemd does not manage.

A machine's cgroup is the root of its cgroup namespace, so that its kubelet, containers and systemd see it as "/" and
never collide with those of another machine. Source: cgroups(7), the kernel's cgroup-v1/cpusets and cgroup-v2 texts.
"""

from __future__ import annotations

import asyncio
import os
import signal
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from core.support.errors import Trouble

_CPU_PERIOD = 100_000
_DELEGATED = ("cpu", "cpuset", "io", "memory", "pids", "hugetlb")


@dataclass(frozen=True, slots=True)
class Limits:
    """A machine's limits: bytes of memory and number of processors; None means unlimited."""

    memory: int | None = None
    cpus: float | None = None


@dataclass(frozen=True, slots=True)
class Hierarchy:
    """A mounted cgroup hierarchy; `controllers` are those of a version 1 hierarchy."""

    root: Path
    version: int
    controllers: frozenset[str]


@dataclass(frozen=True, slots=True)
class MachineCgroups:
    """The cgroups of a machine's processes: of the supervisor, which restarts it after a reboot, and of the machine.

    They differ in version 2 hierarchies, where only leaves can hold processes.
    """

    supervisor: tuple[Path, ...]
    machine: tuple[Path, ...]


def hierarchies(mountinfo: str | None = None) -> list[Hierarchy]:
    """The mounted cgroup hierarchies, each once even if it is mounted twice."""
    table = Path("/proc/self/mountinfo")
    text = table.read_text(encoding="utf-8", errors="surrogateescape") if mountinfo is None else mountinfo
    by_device: dict[str, Hierarchy] = {}
    for line in text.splitlines():
        before, _, after = line.partition(" - ")
        kind, _, options = after.split(" ", 2)
        root = Path(before.split(" ")[4])
        if kind == "cgroup2":
            by_device.setdefault(before.split(" ")[2], Hierarchy(root, 2, frozenset()))
        elif kind == "cgroup":
            by_device.setdefault(before.split(" ")[2], Hierarchy(root, 1, frozenset(options.split(","))))
    return list(by_device.values())


def under_systemd() -> bool:
    """Whether this host was booted with systemd (sd_booted(3))."""
    return Path("/run/systemd/system").is_dir()


def owned_hierarchies() -> list[Hierarchy]:
    """The hierarchies in which this module creates cgroups for machines.

    On a host with systemd, these exclude the version 2 hierarchy and systemd's own version 1 hierarchy. In the other
    version 1 hierarchies systemd creates groups only for units with limits (never in cpuset), so that machines would
    share a group.
    """
    if not under_systemd():
        return hierarchies()
    return [tree for tree in hierarchies() if tree.version == 1 and "name=systemd" not in tree.controllers]


def visible_version(trees: list[Hierarchy] | None = None) -> int:
    """The cgroup version that machines see: 2 only if no version 1 hierarchy is mounted."""
    mounted = hierarchies() if trees is None else trees
    return 2 if mounted and all(tree.version == 2 for tree in mounted) else 1


def missing_controllers(limits: Limits, trees: list[Hierarchy] | None = None) -> list[str]:
    """Controllers that the limits need but no mounted hierarchy has."""
    mounted = hierarchies() if trees is None else trees
    present = {
        name for tree in mounted for name in (*tree.controllers, *_read(tree.root / "cgroup.controllers").split())
    }
    requested = {"memory": limits.memory, "cpu": limits.cpus}
    return [name for name, limit in requested.items() if limit and name not in present]


def prepare(path: str, limits: Limits) -> MachineCgroups:
    """Create the cgroup `path` with its limits in every owned hierarchy.

    Raises:
        Trouble: the kernel refuses, or has no controller for a limit.
    """
    for name in missing_controllers(limits):
        raise Trouble(f"the kernel cannot limit {name}", where="this machine", fix="remove the limit")
    supervisor: list[Path] = []
    machine: list[Path] = []
    for tree in owned_hierarchies():
        try:
            group = _create_group(tree, path)
            _set_limits(tree, group, limits)
            groups = (group, group) if tree.version == 1 else _create_leaves(group)
        except OSError as error:
            message = f"cgroup {tree.root / path} cannot be created: {error.strerror}"
            raise Trouble(message, where="this machine") from error
        supervisor.append(groups[0])
        machine.append(groups[1])
    return MachineCgroups(tuple(supervisor), tuple(machine))


def processes(path: str) -> set[int]:
    """The ids of all processes in the cgroup and below it, in any owned hierarchy."""
    pids: set[int] = set()
    for tree in owned_hierarchies():
        for group in _subtree(tree.root / path):
            pids.update(int(line) for line in _read(group / "cgroup.procs").split())
    return pids


async def kill(path: str, attempts: int = 100) -> None:
    """Kill all processes in the cgroup and wait until they have ended.

    Raises:
        Trouble: a process does not end because it hangs in the kernel.
    """
    for _ in range(attempts):
        remaining = processes(path)
        if not remaining:
            return
        for pid in remaining:
            _signal(pid)
        await asyncio.sleep(0.05)
    message = f"processes {sorted(remaining)} in {path} cannot be killed"
    raise Trouble(message, where="this machine", fix="check what they are waiting for: ps -o pid,stat,wchan")


def remove(path: str) -> None:
    """Remove the cgroup with everything below it, and parents that are empty then."""
    for tree in owned_hierarchies():
        for group in reversed(list(_subtree(tree.root / path))):
            _remove(group)
        for parent in Path(path).parents:
            if parent.parts:
                _remove(tree.root / parent)


def _create_group(tree: Hierarchy, path: str) -> Path:
    group = tree.root
    for part in Path(path).parts:
        _delegate_controllers(tree, group)
        group = group / part
        group.mkdir(exist_ok=True)
        if "cpuset" in tree.controllers:
            _copy_cpuset(group)
    return group


def _copy_cpuset(group: Path) -> None:
    """Initialise a version 1 cpuset, which accepts no process until it has processors and memory nodes."""
    for name in ("cpuset.cpus", "cpuset.mems"):
        if not _read(group / name).strip():
            (group / name).write_text(_read(group.parent / name), encoding="utf-8")


def _delegate_controllers(tree: Hierarchy, group: Path) -> None:
    if tree.version == 2:
        present = _read(group / "cgroup.controllers").split()
        controllers = " ".join(f"+{name}" for name in _DELEGATED if name in present)
        if controllers:
            (group / "cgroup.subtree_control").write_text(controllers, encoding="utf-8")


def _create_leaves(group: Path) -> tuple[Path, Path]:
    _delegate_controllers(Hierarchy(group, 2, frozenset()), group)
    for name in ("keeper", "machine"):
        (group / name).mkdir(exist_ok=True)
    return group / "keeper", group / "machine"


def _set_limits(tree: Hierarchy, group: Path, limits: Limits) -> None:
    quota = int(limits.cpus * _CPU_PERIOD) if limits.cpus else None
    values = {
        "memory.limit_in_bytes": limits.memory or -1,
        "cpu.cfs_quota_us": quota or -1,
        "memory.max": limits.memory or "max",
        "cpu.max": f"{quota or 'max'} {_CPU_PERIOD}",
    }
    for name, value in values.items():
        if (group / name).exists():
            (group / name).write_text(str(value), encoding="utf-8")


def _subtree(group: Path) -> Iterator[Path]:
    """The group and all groups below it, parents first; systemd may remove some of them meanwhile."""
    try:
        entries = sorted(group.iterdir())
    except FileNotFoundError:
        return
    yield group
    for entry in entries:
        if entry.is_dir() and not entry.is_symlink():
            yield from _subtree(entry)


def _remove(group: Path) -> None:
    """Remove a group, unless it still has processes or children."""
    try:
        group.rmdir()
    except OSError:
        return


def _signal(pid: int) -> None:
    try:
        os.kill(pid, signal.SIGKILL)
    except ProcessLookupError:
        return


def _read(path: Path) -> str:
    try:
        return path.read_text(encoding="utf-8")
    except OSError:
        return ""
