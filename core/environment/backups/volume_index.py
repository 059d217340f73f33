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
    """A claim, named "namespace/name", or a Docker volume, and where its data is."""

    kind: Literal["claim", "volume"]
    component: str
    name: str
    machine: str
    directory: str
    persistent_volume: str = ""

    @property
    def path(self) -> str:
        """Its name in the environment, as used in losses."""
        return f"{self.component}/{self.name}"

    @property
    def title(self) -> str:
        return f"{self.kind} {self.path}"

    @property
    def member(self) -> str:
        """The member of the backup with its archive."""
        return f"volumes/{self.machine}{self.directory}.tar"

    def beside(self, ending: str) -> str:
        """A hidden directory beside its own, and so on the same file system."""
        parent, _, name = self.directory.rpartition("/")
        return f"{parent}/.{name}.{ending}"


def saved_volumes(backup: UnlockedExport) -> list[Volume]:
    """The volumes whose data a backup has."""
    return [Volume(**fields) for fields in json.loads(backup.read(VOLUMES))] if VOLUMES in backup.members else []
