"""The volumes in a backup: an index, and a tar archive for each."""

from __future__ import annotations

import json
from dataclasses import dataclass
from typing import Literal

from core.environment.backups.importing import UnlockedExport

VOLUMES = "volumes.json"
"""The member with the index; only a backup with volumes has it."""


@dataclass(frozen=True, slots=True)
class Volume:
    """A claim, named "namespace/name", a Docker volume or a host path, and where its data is.

    A host path is named "MACHINE:PATH" in a cluster, where each node has its own, and by its path on a Docker host.
    """

    kind: Literal["claim", "volume", "host-path"]
    component: str
    name: str
    machine: str
    directory: str
    persistent_volume: str = ""

    @property
    def on_docker_host(self) -> bool:
        return self.kind == "volume" or self.name.startswith("/")

    @property
    def path(self) -> str:
        """Its name in the environment, as used in losses."""
        return f"{self.component}/{f'{self.machine}:{self.directory}' if self.kind == 'host-path' else self.name}"

    @property
    def title(self) -> str:
        return f"{self.kind.replace('-', ' ')} {self.path}"

    @property
    def loss_kind(self) -> Literal["claim", "volume"]:
        return "claim" if self.kind == "claim" else "volume"

    @property
    def member(self) -> str:
        """The member of the backup with its archive."""
        return f"volumes/{self.machine}{self.directory}.tar"

    @property
    def unpacked_as(self) -> str:
        """The directory to give to `unpack_tree`. A host path may be a mount point, so its copy is inside it."""
        return f"{self.directory}/gondolier" if self.kind == "host-path" else self.directory

    def beside(self, ending: str) -> str:
        """A hidden directory beside its own, or for "incoming" beside `unpacked_as`, and so on the same file system."""
        parent, _, name = (self.unpacked_as if ending == "incoming" else self.directory).rpartition("/")
        return f"{parent}/.{name}.{ending}"


def host_path_volume(component: str, machine: str, directory: str, *, on_docker_host: bool) -> Volume:
    """A host path on one machine."""
    return Volume("host-path", component, directory if on_docker_host else f"{machine}:{directory}", machine, directory)


def saved_volumes(backup: UnlockedExport) -> list[Volume]:
    """The volumes whose data a backup has."""
    return [Volume(**fields) for fields in json.loads(backup.read(VOLUMES))] if VOLUMES in backup.members else []
