"""Finds the pods and containers that may write to directories, and freezes them.

They are found by their mounts, so neither Kubernetes' API nor Docker's has to answer.
"""

from __future__ import annotations

import fcntl
import os
import re
import subprocess
import time
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence, Set
from contextlib import contextmanager, suppress
from pathlib import Path, PurePosixPath
from typing import TypeVar

from core.agent.volumes.trees import Changed, Mount, mount_of, mounts_of

T = TypeVar("T")

_GROUP = re.compile(r"/([^/\n]*pod[0-9a-f_-]{32,36}(?:\.slice)?|(?:docker-)?[0-9a-f]{64}(?:\.scope)?)(?:/|$)", re.M)
"""The control group of a pod, or else of a container, as systemd and cgroupfs name them."""

_LIVENESS = "gondolier-liveness.service"
_LOCK_SECONDS, _TRIES = 600, 60


def find_consumers(directories: Sequence[str]) -> dict[str, frozenset[str]]:
    """For each directory, the control groups that can write to it, to a part of it, or to another one around it."""
    places = {directory: _place(directory) for directory in directories}
    mounted = [(group, PurePosixPath(mount.device, mount.root[1:])) for group, mount in _writable_mounts()]
    return {
        directory: frozenset(
            group
            for group, root in mounted
            if root.is_relative_to(place) or (place.is_relative_to(root) and root in places.values())
        )
        for directory, place in places.items()
    }


def group_by_ties(ties: Mapping[T, Set[str]]) -> list[list[T]]:
    """The volumes in groups that must be read at the same moment: those that share a tie, such as a consumer."""
    groups: list[list[T]] = []
    for volume, own in ties.items():
        related = [group for group in groups if any(own & ties[member] for member in group)]
        groups = [group for group in groups if group not in related]
        groups.append([*(member for group in related for member in group), volume])
    return groups


def _place(directory: str) -> PurePosixPath:
    mount = mount_of(directory)
    return PurePosixPath(mount.device, mount.root[1:], PurePosixPath(directory).relative_to(mount.point))


def _writable_mounts() -> Iterator[tuple[str, Mount]]:
    """A container that is being started still has the mounts of the machine, among which may be a volume's own disk."""
    seen = {Path("/proc/self/ns/mnt").readlink()}
    own = _GROUP.findall(Path("/proc/self/cgroup").read_text(encoding="utf-8"))
    for process in sorted(Path("/proc").glob("[0-9]*"), key=lambda path: int(path.name)):
        # A process may end at any time, which has several errors.
        with suppress(OSError):
            groups = [
                group for group in _GROUP.findall((process / "cgroup").read_text(encoding="utf-8")) if group not in own
            ]
            if groups and (namespace := (process / "ns/mnt").readlink()) not in seen:
                yield from ((groups[0], mount) for mount in mounts_of(process.name) if mount.is_writable)
                seen.add(namespace)


class Freezer:
    """What it has frozen is noted in the folder `run`, so that another process can thaw it if this one is killed.

    See kernel.org, admin-guide/cgroup-v2, "cgroup.freeze", and admin-guide/cgroup-v1/freezer-subsystem.
    """

    def __init__(self, run: Path = Path("/run"), groups: Path = Path("/sys/fs/cgroup")) -> None:
        self._lock, self._note = run / "gondolier-hold.lock", run / "gondolier-backup.frozen"
        self._is_v2 = (groups / "cgroup.controllers").exists()
        self._root = groups if self._is_v2 else groups / "freezer"

    @contextmanager
    def holding(self, consumers: Callable[[], Collection[str]]) -> Iterator[Callable[[], None]]:
        """Freeze the consumers. Yields a check that raises `Changed` if one runs, or is new; it is made at the end."""
        with locked(self._lock):
            self._thaw()
            groups = self._find(names := set(consumers()))

            def check() -> None:
                if not all(self._is_frozen(group) for group in groups if group.exists()):
                    raise Changed("a user of the volume ran while it was read")
                if not names.issuperset(consumers()):
                    raise Changed("it got a new user while it was read")

            try:
                # One that somebody has paused stays so.
                self._freeze_all([group for group in groups if not self._is_frozen(group)])
                yield check
                check()
            finally:
                self._thaw()

    def thaw(self) -> None:
        """Thaw what a killed process has left frozen, but not what a living one holds."""
        with suppress(TimeoutError), locked(self._lock, 0):
            self._thaw()

    def _thaw(self) -> None:
        noted = self._note.read_text(encoding="utf-8").splitlines() if self._note.exists() else []
        for group in (Path(line) for line in noted if line != _LIVENESS):
            with suppress(FileNotFoundError):
                self._switch(group, on=False)
        if _LIVENESS in noted:
            _systemctl("start", "--no-block", _LIVENESS)
        self._note.unlink(missing_ok=True)

    def _find(self, names: Collection[str]) -> list[Path]:
        groups = [Path(top, name) for top, inner, _ in os.walk(self._root) for name in inner if name in names]
        if missing := set(names) - {group.name for group in groups}:
            raise Changed(f"{min(missing)} uses the volume, but has no control group to freeze")
        return groups

    def _freeze_all(self, groups: Sequence[Path]) -> None:
        # On a Docker host, this service would restart a frozen container in a new control group.
        stopped = [_LIVENESS] if groups and _systemctl("is-active", _LIVENESS) else []
        self._note.write_text("".join(f"{line}\n" for line in (*groups, *stopped)), encoding="utf-8")
        if stopped:
            _systemctl("stop", _LIVENESS)
        for group in groups:
            self._freeze(group)

    def _freeze(self, group: Path) -> None:
        """With cgroup v1, one can stay FREEZING unless it is thawed (github.com/opencontainers/cgroups, freezer.go)."""
        for _ in range(_TRIES):
            self._switch(group, on=True)
            for _ in range(50):
                if self._is_frozen(group):
                    return
                time.sleep(0.01)
            if not self._is_v2:
                self._switch(group, on=False)
                time.sleep(0.01)
        raise Changed("a user of the volume could not be frozen")

    def _switch(self, group: Path, *, on: bool) -> None:
        name, states = ("cgroup.freeze", ("0", "1")) if self._is_v2 else ("freezer.state", ("THAWED", "FROZEN"))
        (group / name).write_text(states[on], encoding="utf-8")

    def _is_frozen(self, group: Path) -> bool:
        name, state = ("cgroup.events", "frozen 1") if self._is_v2 else ("freezer.state", "FROZEN")
        return state in (group / name).read_text(encoding="utf-8").splitlines()


@contextmanager
def locked(path: Path, seconds: float = _LOCK_SECONDS) -> Iterator[None]:
    """Raises `TimeoutError` if another process keeps the file's lock for so long."""
    with path.open("a", encoding="utf-8") as lock:
        end = time.monotonic() + seconds
        while not _try_lock(lock.fileno()):
            if time.monotonic() >= end:
                raise TimeoutError("another backup reads volumes on this machine")
            time.sleep(0.2)
        yield


def _try_lock(file: int) -> bool:
    with suppress(BlockingIOError):
        fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        return True
    return False


def _systemctl(*arguments: str) -> bool:
    with suppress(FileNotFoundError):
        return not subprocess.run(["systemctl", *arguments], check=False, capture_output=True).returncode
    return False
