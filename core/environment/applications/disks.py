"""Makes and gives back copies of volumes on their machines, over SSH."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass

from core.agent.common.quantities import size_text
from core.machines.copying import begin_copy, finish_copy
from core.machines.directory_trees import find_trees, free_bytes, remove_tree, used_bytes
from core.machines.host_paths import refill
from core.machines.ssh.connection import Connection
from core.workloads.versions.copies import Volume
from core.workloads.versions.records import Copy

RESERVE = 2 << 30
"""Bytes that stay free beside the copies: twice as many as those below which a kubelet evicts pods."""


@dataclass(frozen=True, slots=True)
class MachineDisks:
    """Implements `core.workloads.versions.copies.Disks`."""

    connect: Callable[[str], Awaitable[Connection]]

    async def size(self, volume: Volume, directory: str) -> int:
        return await used_bytes(await self.connect(volume.machine), directory)

    async def shortage(self, volumes: Sequence[Volume], freed: Sequence[int]) -> str:
        for machine in dict.fromkeys(volume.machine for volume in volumes):
            own = [volume for volume in volumes if volume.machine == machine]
            needed = RESERVE + sum([await self.size(volume, volume.directory) for volume in own])
            free = min([await free_bytes(await self.connect(machine), volume.directory) for volume in own])
            free += sum([await self.size(volume, volume.place(number)) for volume in own for number in freed])
            if free < needed:
                return f"{machine} needs {size_text(needed)} of free space for that, and has {size_text(free)}"
        return ""

    async def begin(self, volumes: Sequence[Volume], place: int) -> None:
        for volume in volumes:
            await begin_copy(await self.connect(volume.machine), volume.directory, volume.place(place))

    async def write(self, volumes: Sequence[Volume], copy: Copy) -> None:
        for volume in volumes:
            connection = await self.connect(volume.machine)
            await finish_copy(connection, volume.directory, volume.place(copy.place), copy.stamp)

    async def has(self, volume: Volume, copy: Copy) -> bool:
        if not volume.directory:
            return False
        trees = await find_trees(await self.connect(volume.machine), [volume.place(copy.place)])
        return any(tree.stamp == copy.stamp for tree in trees.values())

    async def give_back(self, volume: Volume, copy: Copy) -> None:
        if await self.has(volume, copy):
            await refill(await self.connect(volume.machine), volume.directory, volume.place(copy.place))
        await self.delete([volume], copy.place)

    async def delete(self, volumes: Sequence[Volume], place: int) -> None:
        for volume in (volume for volume in volumes if volume.directory):
            await remove_tree(await self.connect(volume.machine), volume.place(place))
