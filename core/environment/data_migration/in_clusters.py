"""Moves a pod's data into its volumes, and starts the same version again with mounts for it.

A kubelet would give a container that ends a new anonymous volume at once, so it is stopped meanwhile; other pods keep
running. It starts again only when the data and the workload are both in place, so a run that is killed loses nothing.
"""

from __future__ import annotations

import asyncio
from collections.abc import Sequence

from core.engine.step import Report
from core.environment.context import EnvironmentContext
from core.environment.data_migration.copying import Move, await_ready, copy_data, require_room
from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.client.waiting import wait_until_deleted
from core.kube.operations.scale import scale
from core.kube.rows import PodRow
from core.kube.rows.status_text import pod_ready
from core.machines.ssh.connection import Connection
from core.machines.unit_actions import start_command
from core.model.host_data import plain_path
from core.model.schema.container import ClaimVolume
from core.support.errors import Trouble
from core.workloads.pods.actions import stop_command
from core.workloads.pods.claims import create_on_node
from core.workloads.pods.image_volumes import nested_mount
from core.workloads.pods.ownership import apply_owned, labels_of
from core.workloads.pods.plan_summary import pod_spec
from core.workloads.pods.process_settings import DEFAULT_GRACE_PERIOD
from core.workloads.pods.rendering import API_VERSIONS, volume_name, volume_source
from core.workloads.pods.replacing.previous import as_manifest
from core.workloads.pods.workload import workload_path
from core.workloads.tenant import Tenant

_KUBELET = "kubelet.service"


async def move_in_cluster(context: EnvironmentContext, moves: Sequence[Move], report: Report) -> None:
    """Move these volumes of one KubernetesPod."""
    pod, tenant, api = moves[0][0].owner, context.tenant, await context.api(moves[0][0].component)()
    workload, replicas = await _workload(api, tenant, pod), await _replicas(api, tenant, pod)
    by_machine = {volume.machine: [move for move in moves if move[0].machine == volume.machine] for volume, _ in moves}
    nodes = {await context.connections.get(machine): own for machine, own in by_machine.items()}
    for connection, own in nodes.items():
        await require_room(connection, own)
    await _create_claims(api, tenant, moves, report)
    for connection, own in nodes.items():
        await _stop_and_copy(connection, own, workload, report)
    if workload is not None:
        await _withdraw(api, tenant, workload := _with_mounts(workload, moves), replicas)
    for connection in nodes:
        await connection.run(start_command(_KUBELET))
    path = paths.pods(tenant.namespace)
    await asyncio.gather(*(wait_until_deleted(api, path, row.metadata.name, row.metadata.uid) for row in replicas))
    if workload is not None:
        await _start(api, tenant, workload, moves)
    if any(map(pod_ready, replicas)):
        await await_ready(f"pod {pod}", lambda: _is_ready(api, tenant, pod), report)


async def _workload(api: Cluster, tenant: Tenant, pod: str) -> Object | None:
    """The pod's workload as a manifest; None if it was deleted while a kubelet was stopped."""
    for kind, version in API_VERSIONS.items():
        live = await api.get(workload_path(kind, tenant.namespace, pod))
        if live is not None and tenant.owned_by(pod)(labels_of(live)):
            return as_manifest(live | {"apiVersion": version, "kind": kind})
    return None


async def _replicas(api: Cluster, tenant: Tenant, pod: str) -> Sequence[PodRow]:
    return await api.list(paths.pods(tenant.namespace), PodRow, labels=tenant.selector(pod))


async def _create_claims(api: Cluster, tenant: Tenant, moves: Sequence[Move], report: Report) -> None:
    for volume, destination in moves:
        if destination.declared and isinstance(claim := destination.declared.volume, ClaimVolume):
            await create_on_node(api, tenant, volume.owner, claim, report, node=volume.machine)


async def _stop_and_copy(
    connection: Connection, moves: Sequence[Move], workload: Object | None, report: Report
) -> None:
    seconds = pod_spec(workload or {}).get("terminationGracePeriodSeconds", DEFAULT_GRACE_PERIOD)
    await connection.run(f"systemctl stop {_KUBELET}")
    await connection.run(stop_command(sorted({volume.container for volume, _ in moves}), seconds), timeout=seconds + 60)
    report(f"pod {moves[0][0].owner} stopped while its data is moved")
    try:
        for move in moves:
            await copy_data(connection, move, report)
    except Trouble as trouble:
        fix = f"{trouble.fix or 'correct that'}, and deploy again; until then, neither start the kubelet nor reboot"
        raise type(trouble)(trouble.what, where=trouble.where, fix=fix) from trouble


def _with_mounts(workload: Object, moves: Sequence[Move]) -> Object:
    """The workload, changed to mount the destinations; a run that was killed may have done that."""
    spec = pod_spec(workload)
    for volume, destination in moves:
        containers = {container["name"]: container for container in spec["containers"]}
        mounts = containers.get(volume.application, {}).setdefault("volumeMounts", [])
        name = volume_name(volume.application, destination.parent)
        if all(plain_path(mount["mountPath"]) != volume.path for mount in mounts):
            mounts.append(nested_mount(name, volume.path, destination.place.path))
        if destination.declared:
            others = [each for each in spec.get("volumes", ()) if each["name"] != name]
            spec["volumes"] = [*others, {"name": name} | volume_source(destination.declared.volume)]
    return workload


async def _withdraw(api: Cluster, tenant: Tenant, workload: Object, replicas: Sequence[PodRow]) -> None:
    """Write the new template without replicas, so that none starts beside an old one, and delete those."""
    if workload["kind"] != "Pod":
        await _apply(api, tenant, workload | {"spec": workload["spec"] | {"replicas": 0}})
    for metadata in (row.metadata for row in replicas):
        await api.delete(paths.pod(tenant.namespace, metadata.name), uid=metadata.uid)


async def _start(api: Cluster, tenant: Tenant, workload: Object, moves: Sequence[Move]) -> None:
    if workload["kind"] == "Pod":
        await _apply(api, tenant, workload)
        return
    # The data of one replica gets one writer. After a killed run, the workload has no replicas.
    replicas = 1 if any(volume.has_data for volume, _ in moves) else workload["spec"]["replicas"] or 1
    await scale(api, workload["kind"], tenant.namespace, workload["metadata"]["name"], replicas)


async def _apply(api: Cluster, tenant: Tenant, workload: Object) -> None:
    await apply_owned(api, workload, tenant.owned_by(workload["metadata"]["name"]))


async def _is_ready(api: Cluster, tenant: Tenant, pod: str) -> bool:
    return any(map(pod_ready, await _replicas(api, tenant, pod)))
