"""Finds the volumes of an environment, and streams their data from the machines into a backup."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Callable, Sequence
from contextlib import aclosing
from dataclasses import asdict
from functools import partial
from zipfile import ZipFile

from core.cluster.context import ClusterContext
from core.cluster.volumes.local import VOLUMES as PERSISTENT_VOLUMES
from core.cluster.volumes.local import local_volumes
from core.engine.step import Report
from core.environment.backups.exporting import large_member
from core.environment.backups.volume_index import VOLUMES, Volume
from core.environment.backups.volumes.consumers import consumers_of
from core.environment.backups.volumes.freezing import freeze_consumers, group_by_consumers
from core.environment.backups.volumes.restore_request import refuse_unfinished_volumes
from core.environment.context import EnvironmentContext
from core.environment.host_context import HostContext
from core.machines.directory_trees import find_trees, read_tree
from core.machines.ssh.connection import Connection
from core.support.errors import Trouble
from core.workloads.docker.engine import open_engine
from core.workloads.docker.labels import Owner
from core.workloads.docker.volumes import host_volumes

_FROZEN = "its consumers stay frozen until it is read, because the machine has no space for a copy"


async def find_volumes(context: EnvironmentContext, component: str, report: Report) -> list[Volume]:
    """The volumes of one component, by default of all, that a backup can hold; the others are reported by name.

    Raises:
        Trouble: a cluster, an engine or the machine of a volume does not answer.
    """
    refuse_unfinished_volumes(context, saving=True)
    volumes: list[Volume] = []
    if context.existing is not None:
        report("not in the backup: the claims of an existing cluster, whose machines are out of reach", "warning")
    for cluster in context.clusters.values():
        volumes += await _claims(cluster, report) if component in ("", cluster.name) else []
    for host in context.hosts.values():
        volumes += await _docker_volumes(host, report) if component in ("", host.component) else []
    return [volume for volume in volumes if await _has_directory(context, volume, report)]


async def _claims(cluster: ClusterContext, report: Report) -> list[Volume]:
    api = await cluster.api()
    # A kubelet keeps a mount of a volume of the type `local`, which would go on showing the replaced directory.
    managed = {local.name: local for local in await local_volumes(api) if local.movable}
    managed = {name: local for name, local in managed.items() if "hostPath" in local.manifest["spec"]}
    for manifest in await api.list(PERSISTENT_VOLUMES, dict):
        if manifest["metadata"]["name"] not in managed and manifest.get("status", {}).get("phase") == "Bound":
            claim, driver = manifest["spec"]["claimRef"], manifest["spec"].get("csi", {}).get("driver")
            reason = f"its data is with {driver}" if driver else "Gondolier did not create its volume"
            report(f"not in the backup: claim {cluster.name}/{claim['namespace']}/{claim['name']}: {reason}", "warning")
    return [
        Volume("claim", cluster.name, local.claim or name, local.node, local.directory, name)
        for name, local in managed.items()
    ]


async def _docker_volumes(host: HostContext, report: Report) -> list[Volume]:
    async with open_engine(await host.connect(host.node)) as engine:
        directories = await host_volumes(engine, Owner(host.environment, host.component), host.host.applications)
    for name in (name for name, path in directories.items() if path is None):
        report(f"not in the backup: volume {host.component}/{name}: it has another driver, or mount options", "warning")
    return [Volume("volume", host.component, name, host.node.name, path) for name, path in directories.items() if path]


async def _has_directory(context: EnvironmentContext, volume: Volume, report: Report) -> bool:
    if volume.machine not in context.facts:
        fix = "start it, or back up without --volumes"
        raise Trouble(f"the machine with {volume.title} does not answer", where=volume.machine, fix=fix)
    exists = bool(await find_trees(await context.connections.get(volume.machine), [volume.directory]))
    if not exists:
        report(f"not in the backup: {volume.title}: {volume.machine} has no {volume.directory}", "warning")
    return exists


async def save_volumes(
    context: EnvironmentContext, volumes: Sequence[Volume], archive: ZipFile, report: Report
) -> None:
    """Add the volumes to a backup, one group after another. Raises `Trouble` if one cannot be read consistently."""
    for group in group_by_consumers(await consumers_of(context, volumes)):
        await _save_group(context, group, archive, report)
    if volumes:
        archive.writestr(VOLUMES, json.dumps([asdict(volume) for volume in volumes], indent=2))


async def _save_group(context: EnvironmentContext, group: Sequence[Volume], archive: ZipFile, report: Report) -> None:
    async def consumers() -> frozenset[str]:
        return frozenset[str]().union(*(await consumers_of(context, group)).values())

    async def require_no_new_consumer() -> None:
        if await consumers() - frozen:
            raise Trouble(f"{group[0].title} got a new consumer while it was read", fix="try again")

    connection, frozen = await context.connections.get(group[0].machine), await consumers()
    async with freeze_consumers(connection, frozen, group) as copied:
        await require_no_new_consumer()
        for volume in group:
            report(f"reading {volume.title} on {volume.machine}" + (f"; {_FROZEN}" if frozen and not copied else ""))
            await _save(connection, volume.beside("copy") if copied else volume.directory, archive, volume.member)
        if not copied:
            await require_no_new_consumer()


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
