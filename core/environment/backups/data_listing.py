"""Lists an environment's data: claims, Docker volumes, host paths and anonymous volumes, in backups or not."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime

from core.cluster.context import ClusterContext
from core.cluster.volumes.host_paths import host_data_paths, inspect_node, may_run_applications
from core.cluster.volumes.local import ROOTS, VOLUMES, LocalVolume, local_volumes
from core.environment.anonymous_volumes.finding import anonymous_volumes
from core.environment.anonymous_volumes.records import AnonymousVolume
from core.environment.backups.volume_index import Data, Volume, host_path_volume
from core.environment.context import EnvironmentContext
from core.environment.host_context import HostContext
from core.kube.client import paths
from core.kube.client.api import Object
from core.machines.host_paths import HostPath, inspect_paths
from core.model.host_data import SYSTEM, data_paths, declared_host_paths, is_system_path, is_within
from core.workloads.docker.engine import open_engine
from core.workloads.docker.labels import Owner
from core.workloads.docker.volumes import host_volumes

_CLAIMS = paths.collection("v1", "persistentvolumeclaims")


@dataclass(frozen=True, slots=True)
class Listing:
    """The data of a cluster or Docker host.

    `unseen` are the host paths of machines that do not answer, and `no_data` says why a declared path is none.
    """

    data: Sequence[Data]
    unseen: Sequence[Volume]
    no_data: Mapping[str, str]


async def list_data(context: EnvironmentContext, component: str) -> Listing:
    """The data of a cluster or Docker host, with one command on each machine if there are host paths.

    Raises:
        Trouble: the cluster's API or the host does not answer.
    """
    declared = declared_host_paths(context.environment, component)
    no_data = dict.fromkeys(filter(is_system_path, declared), SYSTEM)
    if host := context.hosts.get(component):
        volumes, inspected = await _of_host(host, data_paths(declared))
        by_machine, unseen = {host.node.name: inspected}, list[Volume]()
    else:
        cluster = context.clusters[component]
        volumes, (by_machine, unseen) = await asyncio.gather(_claims(cluster), _host_paths(cluster))
    host_paths = [
        Data(host_path_volume(component, machine, each.path, on_docker_host=host is not None), each.obstacle)
        for machine, inspected in by_machine.items()
        for each in inspected
        if each.is_data and not _is_in_volume(machine, each.path, volumes)
    ]
    others = (each for inspected in by_machine.values() for each in inspected if each.obstacle and not each.is_data)
    anonymous = anonymous_data(await anonymous_volumes(context, component))
    return Listing([*volumes, *host_paths, *anonymous], unseen, no_data | {each.path: each.obstacle for each in others})


def anonymous_data(volumes: Iterable[AnonymousVolume]) -> list[Data]:
    """Those with data, once for all replicas."""
    filled = {each.name: each for each in volumes if each.has_data}.values()
    return [
        Data(
            Volume("volume", each.component, each.name, each.machine, each.directory), each.obstacle, is_anonymous=True
        )
        for each in filled
    ]


def _is_in_volume(machine: str, path: str, volumes: Sequence[Data]) -> bool:
    saved = (each.volume for each in volumes if not each.obstacle)
    return any(volume.machine == machine and is_within(path, volume.directory) for volume in saved)


async def _of_host(host: HostContext, directories: Sequence[str]) -> tuple[list[Data], list[HostPath]]:
    connection = await host.connect(host.node)
    async with open_engine(connection) as engine:
        owner = Owner(host.environment, host.component)
        volumes, inspected = await asyncio.gather(
            host_volumes(engine, owner, host.host.applications), inspect_paths(connection, directories)
        )
    obstacle = "it has another driver, or mount options"
    return [
        Data(Volume("volume", host.component, name, host.node.name, path or ""), "" if path else obstacle)
        for name, path in sorted(volumes.items())
    ], inspected


async def _host_paths(cluster: ClusterContext) -> tuple[dict[str, list[HostPath]], list[Volume]]:
    directories, layout = await host_data_paths(cluster), cluster.blueprint.layout
    nodes = [node for node in (*layout.nodes, *layout.leaving) if node.name in cluster.machines]
    answers = list(
        zip(nodes, await asyncio.gather(*(inspect_node(cluster, n, directories) for n in nodes)), strict=True)
    )
    silent = [node.name for node, inspected in answers if inspected is None and may_run_applications(cluster, node)]
    unseen = [
        host_path_volume(cluster.name, name, path, on_docker_host=False) for name in silent for path in directories
    ]
    return {node.name: inspected for node, inspected in answers if inspected is not None}, unseen


async def _claims(cluster: ClusterContext) -> list[Data]:
    api = await cluster.api()
    local, manifests, claims = await asyncio.gather(
        local_volumes(api), api.list(VOLUMES, dict), api.list(_CLAIMS, dict)
    )
    created = {claim["metadata"]["uid"]: _created(claim) for claim in claims}
    on_nodes = {volume.name: volume for volume in local}
    bound = (manifest for manifest in manifests if manifest.get("status", {}).get("phase") == "Bound")
    others = [on_nodes.get(manifest["metadata"]["name"]) or LocalVolume(manifest, "") for manifest in bound]
    volumes = {volume.name: volume for volume in (*(each for each in local if each.movable), *others)}
    return sorted((_claim(cluster.name, volume, created) for volume in volumes.values()), key=lambda d: d.volume.name)


def _created(claim: Object) -> float:
    return datetime.fromisoformat(claim["metadata"]["creationTimestamp"]).timestamp()


def _claim(cluster: str, local: LocalVolume, created: Mapping[str, float]) -> Data:
    spec = local.manifest["spec"]
    volume = Volume("claim", cluster, local.claim or local.name, local.node, local.directory, local.name)
    uid = (spec.get("claimRef") or {}).get("uid", "")
    return Data(volume, _obstacle(local), uid, created.get(uid, 0), is_mounted="local" in spec)


def _obstacle(local: LocalVolume) -> str:
    if local.node and local.movable:
        return ""
    if driver := local.manifest["spec"].get("csi", {}).get("driver"):
        return f"its data is with {driver}"
    if local.node and local.directory:
        return f"its directory is not in {' or '.join(ROOTS)}"
    return "Gondolier did not create its volume"
