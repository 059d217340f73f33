"""Finds the anonymous volumes of a cluster's pods: on its nodes, or in an existing cluster by their images."""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import Awaitable, Callable, Iterator, Sequence
from dataclasses import dataclass, replace

from core.cluster.context import ClusterContext
from core.cluster.volumes.local import local_volumes
from core.environment.anonymous_volumes.records import (
    AnonymousVolume,
    MigrationTarget,
    advice_for,
    is_anonymous,
    is_expendable,
    with_contents,
    within_mount,
)
from core.environment.anonymous_volumes.replicas import Replica, ReplicaContainer, suspect_replicas
from core.environment.context import EnvironmentContext
from core.kube.client import paths
from core.machines.images.cri import Mount, container_mounts
from core.machines.subdirectories import Subdirectory
from core.model.host_data import plain_path
from core.model.images.coverage import NestedVolume, persistent_place
from core.model.images.facts import ImageFacts
from core.model.schema.container import Application, HostPathVolume
from core.workloads.pods.claims import LOCAL_DATA_DIRECTORY

_BY_HAND = "to keep it, copy it out first, and back into the new container"


async def find_in_cluster(context: EnvironmentContext, cluster: ClusterContext) -> list[AnonymousVolume]:
    """Those on the nodes that have answered. Raises `Trouble` if the API, or the runtime of such a node, does not."""
    rows = await suspect_replicas(await cluster.api(), context.tenant)
    machines = sorted({row.spec.node_name for row in rows} & context.facts.keys())
    nodes = (_Node(context, cluster, machine) for machine in machines if _has_runtime(cluster, machine))
    by_node = await asyncio.gather(*(node.volumes(rows) for node in nodes))
    return _with_one_source([volume for volumes in by_node for volume in volumes])


def _has_runtime(cluster: ClusterContext, machine: str) -> bool:
    return not any(cluster.is_out(machine, f"{unit}.service") for unit in ("containerd", "cri-dockerd", "docker"))


def _with_one_source(volumes: Sequence[AnonymousVolume]) -> list[AnonymousVolume]:
    """Replicas with data of their own cannot share one place: nothing could merge it, or tell which is right."""
    replicas, filled = Counter(each.name for each in volumes), {each.name for each in volumes if each.has_data}
    advice = "several replicas have their own; scale the pod to one to keep the data of that one"
    checked = (each.unmovable(advice) if replicas[each.name] > 1 and each.name in filled else each for each in volumes)
    return [volume for volume in checked if volume.has_data or volume.destination]


@dataclass(frozen=True, slots=True)
class _Node:
    context: EnvironmentContext
    cluster: ClusterContext
    name: str

    async def volumes(self, rows: Sequence[Replica]) -> list[AnonymousVolume]:
        own = (row for row in rows if row.spec.node_name == self.name)
        containers = {row.container_id(each): (row, each) for row in own for each in row.spec.containers}
        connection = await self.context.connections.get(self.name)
        volumes = [
            await self._volume(*containers[id], mount, mounts)
            for id, mounts in (await container_mounts(connection, containers)).items()
            for mount in mounts
            if is_anonymous(mount.source) and _is_data(self.context, *containers[id], plain_path(mount.path))
        ]
        return await with_contents(connection, volumes)

    async def _volume(
        self, row: Replica, container: ReplicaContainer, mount: Mount, mounts: Sequence[Mount]
    ) -> AnonymousVolume:
        pod, path = row.pod_of(self.context.tenant), plain_path(mount.path)
        names = self.cluster.name, self.name, pod or row.workload, container.name
        volume = AnonymousVolume(*names, row.container_id(container), path, mount.source, is_foreign=not pod)
        if not pod:
            return volume.unmovable(f"its manifest or chart needs a mount at exactly that path; {_BY_HAND}")
        if parent := row.persistent_parent(container, path):
            source = next(each.source for each in mounts if plain_path(each.path) == plain_path(parent))
            return replace(volume, destination=within_mount(path, parent, source))
        application = _application(self.context, pod, container.name)
        if not (nested := application and persistent_place(application, path)):
            return volume.unmovable(advice_for(pod, application, path))
        if root := await self._directory_of(nested):
            return replace(
                volume, destination=MigrationTarget(Subdirectory(root, nested.subdirectory), nested.parent, nested)
            )
        return volume.unmovable("to keep it, give its volume a new claim with a `size`, and no `storage_class`")

    async def _directory_of(self, nested: NestedVolume) -> str:
        """The directory that a newly declared volume has, or can get, on this node; "" if it is elsewhere."""
        if isinstance(volume := nested.volume, HostPathVolume):
            return volume.path
        api, namespace = await self.cluster.api(), self.context.tenant.namespace
        if await api.get(paths.item("v1", "persistentvolumeclaims", namespace, volume.claim)) is None:
            return f"{LOCAL_DATA_DIRECTORY}/{volume.claim}" if volume.size and not volume.storage_class else ""
        local = (each for each in await local_volumes(api) if each.claim == f"{namespace}/{volume.claim}")
        return next((each.directory for each in local if each.node == self.name and not each.withdrawn), "")


async def find_in_existing(
    context: EnvironmentContext, facts_of: Callable[[str], Awaitable[ImageFacts | None]]
) -> list[AnonymousVolume]:
    """Those that the images of our pods declare in an existing cluster; nothing can tell whether they have data."""
    rows = await suspect_replicas(await context.api("")(), context.tenant)
    images = sorted({container.image for row in rows for container in row.spec.containers})
    facts = dict(zip(images, await asyncio.gather(*map(facts_of, images)), strict=True))
    return [volume for row in rows for volume in _declared_by_images(context, row, facts)]


def _declared_by_images(
    context: EnvironmentContext, row: Replica, facts: dict[str, ImageFacts | None]
) -> Iterator[AnonymousVolume]:
    for container in filter(row.container_id, row.spec.containers):
        for path in (facts[container.image] or ImageFacts()).volumes:
            if not row.mounts(container, path) and _is_data(context, row, container, path):
                owner = row.pod_of(context.tenant)
                yield AnonymousVolume(context.name, "", owner, container.name, "", path, "", advice=_BY_HAND)


def _is_data(context: EnvironmentContext, row: Replica, container: ReplicaContainer, path: str) -> bool:
    """A manifest or chart means to keep only what lies in one of its volumes."""
    if not (pod := row.pod_of(context.tenant)):
        return row.persistent_parent(container, path) is not None
    return not (row.is_temporary(container, path) or is_expendable(_application(context, pod, container.name), path))


def _application(context: EnvironmentContext, pod: str, name: str) -> Application | None:
    declared = (each for own in context.environment.pods() if own.name == pod for each in own.applications)
    return next((application for application in declared if application.name == name), None)
