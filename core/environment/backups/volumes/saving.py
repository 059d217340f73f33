"""Streams the data of volumes from the machines into a backup."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Callable, Sequence
from contextlib import aclosing
from dataclasses import asdict
from functools import partial
from zipfile import ZipFile

from core.engine.step import Report
from core.environment.backups.exporting import large_member
from core.environment.backups.volume_index import VOLUMES, Volume
from core.environment.backups.volumes.consumers import consumers_of
from core.environment.backups.volumes.freezing import Share, freeze_consumers, group_by_consumers
from core.environment.context import EnvironmentContext
from core.machines.directory_trees import read_tree
from core.machines.ssh.connection import Connection
from core.support.errors import Trouble

_FROZEN = "its consumers stay frozen until it is read, because the machine has no space for a copy"


async def save_volumes(
    context: EnvironmentContext, volumes: Sequence[Volume], archive: ZipFile, report: Report
) -> None:
    """Add the volumes to a backup, one group after another. Raises `Trouble` if one cannot be read consistently."""
    for group in group_by_consumers(await consumers_of(context, volumes, with_sets=True)):
        await _save_group(context, group, archive, report)
    if volumes:
        archive.writestr(VOLUMES, json.dumps([asdict(volume) for volume in volumes], indent=2))


async def _save_group(context: EnvironmentContext, group: Sequence[Volume], archive: ZipFile, report: Report) -> None:
    async def require_no_new_consumer(volumes: Sequence[Volume]) -> None:
        for volume, consumers in (await consumers_of(context, volumes)).items():
            if consumers - shares[volume.machine].consumers:
                raise Trouble(f"{volume.title} got a new consumer while it was read", fix="try again")

    shares = await _shares(context, group)
    async with freeze_consumers(list(shares.values())) as copied:
        await require_no_new_consumer(group)
        for volume in group:
            share, has_copy = shares[volume.machine], volume in copied
            remark = f"; {_FROZEN}" if share.consumers and not has_copy else ""
            report(f"reading {volume.title} on {volume.machine}{remark}")
            await _save(
                share.connection, volume.beside("copy") if has_copy else volume.directory, archive, volume.member
            )
        await require_no_new_consumer([volume for volume in group if volume not in copied])


async def _shares(context: EnvironmentContext, group: Sequence[Volume]) -> dict[str, Share]:
    """By machine."""
    consumers, shares = await consumers_of(context, group), {}
    for machine in dict.fromkeys(volume.machine for volume in group):
        volumes = [volume for volume in group if volume.machine == machine]
        users = frozenset(consumer for volume in volumes for consumer in consumers[volume])
        shares[machine] = Share(await context.connections.get(machine), users, volumes)
    return shares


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
