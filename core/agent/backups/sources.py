"""What a machine has to save, and where a Docker host has it."""

from __future__ import annotations

import os
from dataclasses import dataclass, field
from pathlib import Path

from core.agent.backups.settings import BackupSettings
from core.agent.common.docker import ENVIRONMENT, HOST, SOCKET, Docker


@dataclass(frozen=True)
class Source:
    """A volume on this machine. The fields are those of a `SavedVolume`; `replica_of` is its pod's set."""

    kind: str
    name: str
    directory: str
    persistent_volume: str = ""
    stamp: int = 0
    replica_of: str = ""

    @property
    def key(self) -> str:
        return f"{self.kind} {self.name}"

    @property
    def place(self) -> str:
        """Its directory without links."""
        return os.path.realpath(self.directory)

    @property
    def awaits_restore(self) -> bool:
        """Whether it is empty only because a restore or a move, which has begun to unpack its data, was interrupted."""
        directory = Path(self.directory)
        if self.kind == "host-path":
            return [entry.name for entry in directory.iterdir()] == [".gondolier.incoming"]
        return directory.with_name(f".{directory.name}.incoming").exists() and not any(directory.iterdir())


@dataclass
class Volumes:
    """`omitted` has, by name, why a volume can be in no backup. `declared` are the keys of those that should exist."""

    sources: list[Source] = field(default_factory=list)
    omitted: dict[str, str] = field(default_factory=dict)
    declared: list[str] = field(default_factory=list)


def host_paths(settings: BackupSettings) -> list[Source]:
    return [Source("host-path", name, path) for name, path in settings.host_paths.items()]


def docker_volumes(settings: BackupSettings, engine: str = SOCKET) -> Volumes:
    """The same as `host_volumes` of `core/workloads/docker/volumes.py`."""
    present = Volumes(declared=[f"volume {name}" for name in settings.claims])
    try:
        volumes = Docker(engine).get("/volumes").get("Volumes") or ()
    except OSError as error:
        raise OSError(f"the Docker engine does not answer: {error}") from error
    for volume in volumes:
        labels = volume.get("Labels") or {}
        owner = (labels.get(ENVIRONMENT, settings.environment), labels.get(HOST))
        if volume["Name"] not in settings.claims and owner != (settings.environment, settings.component):
            continue
        if volume["Driver"] == "local" and not volume.get("Options"):
            present.sources.append(Source("volume", volume["Name"], volume["Mountpoint"]))
        else:
            present.omitted[volume["Name"]] = "it has another driver, or mount options"
    return present
