"""The volumes in a backup: an index, and a tar archive for each."""

from __future__ import annotations

import json
from dataclasses import dataclass
from typing import Literal

import msgspec

from core.environment.backups.importing import UnlockedExport
from core.machines.directory_trees import beside
from core.support.decodable import decodable

VOLUMES = "volumes.json"
"""The member with the index; only a backup with volumes has it."""

CONTENTS = "contents.json"
"""The member that says what data there was; exports and the backups of 0.4.0 lack it."""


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
    def own_title(self) -> str:
        """Its title within its component."""
        return f"{self.kind.replace('-', ' ')} {self.directory if self.kind == 'host-path' else self.name}"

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
        return beside(self.unpacked_as if ending == "incoming" else self.directory, ending)


@dataclass(frozen=True, slots=True)
class Data:
    """A volume, and the `obstacle` that keeps it out of every backup, if there is one.

    A claim has a `uid`, and the time when it was `created`. Its directory `is_mounted` by the kubelet if its volume
    has the type `local`. A volume `is_anonymous` if its runtime deletes it with its container. One that
    `is_empty` has no directory yet, so a backup without it lacks nothing.
    """

    volume: Volume
    obstacle: str = ""
    uid: str = ""
    created: float = 0
    is_mounted: bool = False
    is_anonymous: bool = False
    is_empty: bool = False


@dataclass(frozen=True, slots=True)
class Contents:
    """The data that these clusters and Docker hosts had when a backup was written, inside and outside of it."""

    components: list[str]
    saved: list[Data]
    omitted: list[Data]

    @property
    def data(self) -> list[Data]:
        return [*self.saved, *self.omitted]


def contents_of(backup: UnlockedExport) -> Contents | None:
    """What a backup says of its data, if anything."""
    return msgspec.json.decode(backup.read(CONTENTS), type=decodable(Contents)) if CONTENTS in backup.members else None


def host_path_volume(component: str, machine: str, directory: str, *, on_docker_host: bool) -> Volume:
    """A host path on one machine."""
    return Volume("host-path", component, directory if on_docker_host else f"{machine}:{directory}", machine, directory)


def saved_volumes(backup: UnlockedExport) -> list[Volume]:
    """The volumes whose data a backup has."""
    return [Volume(**fields) for fields in json.loads(backup.read(VOLUMES))] if VOLUMES in backup.members else []
