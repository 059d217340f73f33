"""Copies of volumes on their own disks, completed while nothing writes to them, and given back without needing room.

A volume NAME has two places for them, `.NAME.copy-0` and `.NAME.copy-1`: one for the copy that a roll-back may take,
and one for that of a version on trial. A copy's stamp tells it from an older one in the same place.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Literal, Protocol

from core.workloads.versions.records import Copy


@dataclass(frozen=True, slots=True)
class Volume:
    """A writable claim. It has either a `directory` on a `machine`, or an `obstacle` to copying it.

    `loss` is the name with which a user accepts the loss of its data.
    """

    kind: Literal["claim", "volume"]
    name: str
    loss: str
    machine: str = ""
    directory: str = ""
    obstacle: str = ""

    @property
    def title(self) -> str:
        return f"{self.kind} {self.name}"

    def place(self, number: int) -> str:
        """The directory of a copy."""
        parent, _, name = self.directory.rpartition("/")
        return f"{parent}/.{name}.copy-{number}"


class Disks(Protocol):
    """The machines that have the volumes."""

    async def size(self, volume: Volume, directory: str) -> int:
        """The bytes in a directory, which may be in use; 0 if it does not exist."""

    async def shortage(self, volumes: Sequence[Volume], freed: Sequence[int]) -> str:
        """Why there is no room for copies, once those in the `freed` places are deleted; "" if there is."""

    async def begin(self, volumes: Sequence[Volume], place: int) -> None:
        """Begin a copy while the volumes are in use, in place of an older one."""

    async def write(self, volumes: Sequence[Volume], copy: Copy) -> None:
        """Complete the copy with what has changed since."""

    async def has(self, volume: Volume, copy: Copy) -> bool:
        """Whether the copy is beside the volume; it does not follow a volume that moves."""

    async def give_back(self, volume: Volume, copy: Copy) -> None:
        """Replace a volume's data, which uses the copy up. After an interruption, the same call goes on."""

    async def delete(self, volumes: Sequence[Volume], place: int) -> None:
        """Delete the copies in a place."""
