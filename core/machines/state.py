"""The desired state of a machine, compared with its gathered facts."""

from __future__ import annotations

from collections.abc import Container, Iterable, Sequence
from dataclasses import dataclass, field, replace


@dataclass(frozen=True, slots=True)
class Directory:
    """A directory with its mode and owner."""

    path: str
    mode: int = 0o755
    owner: str = "root"


@dataclass(frozen=True, slots=True)
class File:
    """A file with exactly this content. The content of a `secret` file is never shown."""

    path: str
    content: bytes
    mode: int = 0o644
    owner: str = "root"
    secret: bool = False


@dataclass(frozen=True, slots=True)
class Binary:
    """A program from a verified artifact.

    `artifact` is a name in the version table ("kubelet", "etcd") and `version` the artifact's version. `member` is the
    path inside an archive, or "" if the artifact is the program itself. If `member` is a directory, ending in "/", all
    files below it are installed in the directory `path`.
    """

    path: str
    artifact: str
    version: str
    member: str = ""


@dataclass(frozen=True, slots=True)
class Unit:
    """A systemd unit, by default enabled and running.

    It is only restarted if one of the paths in `reads` (files, binaries, the unit file itself) has changed since it
    started; a changed unit file also causes a daemon-reload. With `reload` it is reloaded instead of restarted.
    """

    name: str
    reads: tuple[str, ...] = ()
    enabled: bool = True
    running: bool = True
    reload: bool = False


@dataclass(frozen=True, slots=True)
class DesiredState:
    """The desired state of a machine. The order of the parts does not matter, see `apply_state`.

    `absent` are paths that should not exist. `sysctls` map keys to values, both as text; a read-only one is accepted
    if it already has this value or a larger one. Existing programs and files at the paths in `preserved` are
    left unchanged.
    """

    packages: tuple[str, ...] = ()
    modules: tuple[str, ...] = ()
    sysctls: dict[str, str] = field(default_factory=dict)
    directories: tuple[Directory, ...] = ()
    binaries: tuple[Binary, ...] = ()
    files: tuple[File, ...] = ()
    absent: tuple[str, ...] = ()
    units: tuple[Unit, ...] = ()
    preserved: frozenset[str] = frozenset()

    def without_preserved(self, existing: Container[str]) -> DesiredState:
        """The state without the preserved programs and files that exist on a machine with these paths."""
        unchanged = {path for path in self.preserved if path in existing}
        binaries = tuple(binary for binary in self.binaries if binary.path not in unchanged)
        return replace(self, binaries=binaries, files=tuple(file for file in self.files if file.path not in unchanged))


def stopped_units(*names: str) -> DesiredState:
    """The state of a machine on which these units neither run nor start at boot."""
    return DesiredState(units=tuple(Unit(name, enabled=False, running=False) for name in names))


def combine(states: Sequence[DesiredState]) -> DesiredState:
    """Combine several desired states into one without duplicates, to gather all of their facts at once."""
    return DesiredState(
        packages=tuple(dict.fromkeys(name for state in states for name in state.packages)),
        modules=tuple(dict.fromkeys(name for state in states for name in state.modules)),
        sysctls={key: value for state in states for key, value in state.sysctls.items()},
        directories=tuple(dict.fromkeys(directory for state in states for directory in state.directories)),
        binaries=tuple(dict.fromkeys(binary for state in states for binary in state.binaries)),
        files=tuple(dict.fromkeys(file for state in states for file in state.files)),
        absent=tuple(dict.fromkeys(path for state in states for path in state.absent)),
        units=tuple(_units(unit for state in states for unit in state.units)),
        preserved=frozenset(path for state in states for path in state.preserved),
    )


def _units(units: Iterable[Unit]) -> Iterable[Unit]:
    """Each unit once, with the `reads` of all its occurrences."""
    by_name: dict[str, Unit] = {}
    for unit in units:
        earlier = by_name.get(unit.name)
        by_name[unit.name] = replace(earlier, reads=(*earlier.reads, *unit.reads)) if earlier else unit
    return by_name.values()
