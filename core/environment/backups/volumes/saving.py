"""Streams the data of volumes from the machines into a backup."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Callable, Sequence
from contextlib import aclosing
from dataclasses import asdict
from functools import partial
from zipfile import ZipFile

from core.agent.volumes.freezing import group_by_ties
from core.engine.step import Report
from core.environment.backups.exporting import large_member
from core.environment.backups.volume_index import VOLUMES, Volume
from core.environment.backups.volumes.consumers import consumers_of
from core.environment.backups.volumes.freezing import Share, freeze_consumers
from core.environment.context import EnvironmentContext
from core.machines.directory_trees import read_tree
from core.machines.ssh.connection import Connection

_FROZEN = "its consumers stay frozen until it is read, because the machine has no space for a copy"


async def save_volumes(
    context: EnvironmentContext, volumes: Sequence[Volume], archive: ZipFile, report: Report
) -> None:
    """Add the volumes to a backup, one group after another. Raises `Trouble` if one cannot be read consistently."""
    consumers = await consumers_of(context, volumes, with_sets=True)
    for group in group_by_ties(consumers):
        shares = await _shares(context, group)
        async with freeze_consumers(list(shares.values())) as copies:
            for volume in group:
                remark = f"; {_FROZEN}" if consumers[volume] and volume not in copies else ""
                report(f"reading {volume.title} on {volume.machine}{remark}")
                await _save(
                    shares[volume.machine].connection, copies.get(volume, volume.directory), archive, volume.member
                )
    if volumes:
        archive.writestr(VOLUMES, json.dumps([asdict(volume) for volume in volumes], indent=2))


async def _shares(context: EnvironmentContext, group: Sequence[Volume]) -> dict[str, Share]:
    """By machine."""
    return {
        machine: Share(await context.connections.get(machine), [each for each in group if each.machine == machine])
        for machine in dict.fromkeys(volume.machine for volume in group)
    }


async def _save(connection: Connection, directory: str, archive: ZipFile, name: str) -> None:
    with large_member(archive, name) as member:
        async with aclosing(read_tree(connection, directory)) as chunks:
            async for chunk in chunks:
                await _in_thread(partial(member.write, chunk))


async def _in_thread(write: Callable[[], object]) -> None:
    """Run a write in a thread, since a bucket may be slow.

    A cancellation waits for the write to end, so that the archive is not closed during it.
    """
    writing = asyncio.ensure_future(asyncio.to_thread(write))
    try:
        await asyncio.shield(writing)
    finally:
        await asyncio.wait([writing])
