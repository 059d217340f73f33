"""A machine's paths on this host, and the record from which it can be started without the console's database."""

from __future__ import annotations

import json
from dataclasses import asdict, dataclass
from pathlib import Path

from core.providers.nspawn.cgroups import Limits
from core.providers.nspawn.names import Names
from core.providers.state_files import write_json

# Plain directories instead of the overlay: the kernel refuses the container runtimes' own overlays on top of an
# overlay, and etcd's fsync is faster.
_PLAIN_DIRECTORIES = ("containerd", "docker", "etcd", "kubelet")


@dataclass(frozen=True, slots=True)
class MachinePaths:
    """The directory of a machine and the names derived from it."""

    names: Names
    name: str
    directory: Path

    @property
    def root(self) -> Path:
        """The mount point of the machine's root file system."""
        return self.directory / "root"

    @property
    def network(self) -> Path:
        """The bind mount that keeps the machine's network namespace while no process is in it."""
        return self.directory / "network"

    @property
    def log(self) -> Path:
        """The machine's console output."""
        return self.directory / "console.log"

    @property
    def cgroup(self) -> str:
        return f"{self.names.cgroup}/{self.name}"

    @property
    def binds(self) -> dict[Path, str]:
        """Plain directories of the host and their paths in the machine."""
        return {self.directory / "plain" / name: f"/var/lib/{name}" for name in _PLAIN_DIRECTORIES}


@dataclass(frozen=True, slots=True)
class Record:
    """What a machine was created from; stored only once the machine can boot."""

    generation: int
    address: str
    image: str
    memory: int | None = None
    cpus: float | None = None

    @property
    def limits(self) -> Limits:
        return Limits(self.memory, self.cpus)


def read_record(paths: MachinePaths) -> Record | None:
    """The machine's record, None if its creation was never completed."""
    try:
        return Record(**json.loads((paths.directory / "machine.json").read_text(encoding="utf-8")))
    except FileNotFoundError:
        return None


def write_record(paths: MachinePaths, record: Record) -> None:
    """Store the record, which marks the machine as complete."""
    write_json(paths.directory / "machine.json", asdict(record))
