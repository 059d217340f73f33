"""What the moves on nodes and on Docker hosts share: the check for space, the copy, and the wait afterwards."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Sequence

from core.agent.common.quantities import size_text
from core.engine.step import Report
from core.environment.anonymous_volumes.records import AnonymousVolume, MigrationTarget
from core.machines.directory_trees import free_bytes, used_bytes
from core.machines.ssh.connection import Connection
from core.machines.subdirectories import fill, nest
from core.support.errors import Refusal

Move = tuple[AnonymousVolume, MigrationTarget]

_RESERVE = 1 << 30
"""Bytes that stay free; below them, a kubelet evicts pods."""

_READY_SECONDS, _PAUSE = 180.0, 0.5


async def require_room(connection: Connection, moves: Sequence[Move]) -> None:
    """Raise `Refusal` unless the copies fit, before anything stops. The originals stay until their container goes."""
    needed = _RESERVE + sum([await used_bytes(connection, volume.directory) for volume, _ in moves])
    for volume, destination in moves:
        await nest(connection, destination.place)
        if volume.has_data and (free := await free_bytes(connection, f"{destination.place}/any")) < needed:
            what = f"moving the data of {volume.name} needs {size_text(needed)}, and {size_text(free)} are free"
            raise Refusal(what, where=connection.name, fix="free up disk space, then try again")


async def copy_data(connection: Connection, move: Move, report: Report) -> None:
    """Copy the data of a stopped container to its destination."""
    volume, destination = move
    if aside := await fill(connection, destination.place, volume.directory):
        report(f"{volume.name} had data in two places: what is not used now is kept in {aside}", "warning")
    report(f"{volume.name}: its data is in {destination.place} on {volume.machine} now")


async def await_ready(title: str, is_ready: Callable[[], Awaitable[bool]], report: Report) -> None:
    """Wait until an application serves again. The run goes on without it, as it may bring the correction."""
    try:
        async with asyncio.timeout(_READY_SECONDS):
            while not await is_ready():
                await asyncio.sleep(_PAUSE)
    except TimeoutError:
        report(f"{title} is not ready again after {_READY_SECONDS:.0f} s", "warning")
