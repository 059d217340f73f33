"""Puts the data of a volume in its place on a machine: unpacked first, and exchanged once its users have stopped."""

from __future__ import annotations

from core.environment.backups.volume_index import Volume
from core.machines.directory_trees import place_tree, stamp_tree, unpack_tree
from core.machines.host_paths import inspect_paths, is_held_by_kubelet, refill
from core.machines.ssh.connection import Connection
from core.machines.ssh.login_shell import Chunks
from core.support.errors import Trouble


async def unpack_volume(connection: Connection, volume: Volume, chunks: Chunks) -> None:
    """Unpack an archive as `volume.beside("incoming")`. Raises `Trouble` for a host path that must not be replaced."""
    for target in await inspect_paths(connection, [volume.directory] if volume.kind == "host-path" else []):
        if target.obstacle:
            fix = "change that on the machine, or restore the file with `--no-volumes`"
            raise Trouble(f"{volume.title} cannot be restored: {target.obstacle}", where=volume.machine, fix=fix)
    await unpack_tree(connection, volume.unpacked_as, chunks)


async def place_volume(connection: Connection, volume: Volume, stamp: str) -> str:
    """Give a volume its unpacked data. Returns the directory with its former data, empty if there is none to delete.

    A directory that may be a mount point, or that a kubelet keeps mounted, stays and gets other contents.
    """
    if volume.kind == "claim" and await is_held_by_kubelet(connection, volume.persistent_volume):
        await stamp_tree(connection, volume.directory, stamp)
    elif volume.kind != "host-path":
        return await place_tree(connection, volume.directory, stamp)
    await refill(connection, volume.directory, volume.beside("incoming"))
    return ""
