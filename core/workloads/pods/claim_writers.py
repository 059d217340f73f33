"""Ensures that only one pod writes to a claim or host path: the old pod terminates before the next one starts.

ReadWriteOnce admits any number of pods on one node, and a controller replaces a deleted pod while it still terminates
(kubernetes.io: "Access Modes" of persistent volumes, and "Recreate Deployment").
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any

import msgspec

from core.engine.step import Change, Report
from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.client.waiting import wait_until
from core.kube.operations.scale import scale
from core.kube.rows import Metadata
from core.kube.rows.common import Part
from core.model.checks.writers import SHARING
from core.model.schema.container import MAX_GRACE_PERIOD, claim_title, host_path_title
from core.model.schema.pod import KubernetesPod
from core.support.deadlines import awaiting_turn
from core.support.decodable import decodable
from core.support.errors import Refusal, Transient
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.ownership import labels_of
from core.workloads.pods.plan_summary import pod_spec
from core.workloads.pods.process_settings import DEFAULT_GRACE_PERIOD
from core.workloads.pods.rendering import API_VERSIONS, RESOURCES
from core.workloads.tenant import ID, MANAGED_BY, MANAGER, MANIFEST, Tenant

_TERMINATION_MARGIN = 60.0
"""Seconds that a pod may take to end, beyond its grace period."""
_WORKLOADS = {"ReplicaSet": "Deployment", "ReplicationController": "ReplicationController"}
"""The kind of a KubernetesPod's workload, by the kind that owns its replicas."""


class _Claim(Part, frozen=True):
    claim_name: str
    read_only: bool = False


class _HostPath(Part, frozen=True):
    path: str


class _Volume(Part, frozen=True):
    name: str = ""
    persistent_volume_claim: _Claim | None = None
    host_path: _HostPath | None = None


class _Mount(Part, frozen=True):
    name: str
    read_only: bool = False


class _Container(Part, frozen=True):
    volume_mounts: tuple[_Mount, ...] = ()


class _Spec(Part, frozen=True):
    volumes: tuple[_Volume, ...] = ()
    containers: tuple[_Container, ...] = ()
    affinity: dict[str, Any] | None = None
    termination_grace_period_seconds: int = DEFAULT_GRACE_PERIOD

    @property
    def writable_claims(self) -> set[str]:
        claims = (volume.persistent_volume_claim for volume in self.volumes)
        return {claim.claim_name for claim in claims if claim and not claim.read_only}

    @property
    def writable_volumes(self) -> set[str]:
        """The claims and host paths, by the titles that a document's volumes have."""
        written = {mount.name for each in self.containers for mount in each.volume_mounts if not mount.read_only}
        paths = (volume.host_path.path for volume in self.volumes if volume.host_path and volume.name in written)
        return {*map(claim_title, self.writable_claims), *map(host_path_title, paths)}

    @property
    def is_single_writer(self) -> bool:
        """For the pods of a document: only those that share their volumes are kept together."""
        return bool(self.writable_volumes) and "podAffinity" not in (self.affinity or {})


def is_single_writer(spec: Object) -> bool:
    """Whether only one replica with this spec, which a KubernetesPod has produced, may run at a time."""
    return msgspec.convert(spec, decodable(_Spec)).is_single_writer


class _Status(Part, frozen=True):
    phase: str = ""


def written_by_spec(spec: Object) -> set[str]:
    """The titles of the claims and host paths to which a pod with this spec may write."""
    return msgspec.convert(spec, decodable(_Spec)).writable_volumes


class Replica(Part, frozen=True):
    """A pod in the cluster, with its volumes."""

    metadata: Metadata
    spec: _Spec = _Spec()
    status: _Status = _Status()

    @property
    def workload(self) -> str:
        """The kind of workload that a KubernetesPod with this replica has."""
        owners = (owner.kind for owner in self.metadata.owner_references if owner.controller)
        return _WORKLOADS.get(next(owners, ""), "Pod")


async def replace_replicas(cluster: Cluster, kind: str, tenant: Tenant, pod: str) -> None:
    """End all replicas of a pod, and only then let its controller create new ones.

    A process that is killed here leaves the workload without replicas, which the next deployment corrects.
    """
    await scale(cluster, kind, tenant.namespace, pod, await stop_replicas(cluster, kind, tenant, pod))


async def stop_replicas(cluster: Cluster, kind: str, tenant: Tenant, pod: str) -> int:
    """End all replicas of a pod, and wait until they are gone; returns how many it should have had."""
    replicas = await scale(cluster, kind, tenant.namespace, pod, 0)
    try:
        await _wait_until_gone(cluster, tenant, lambda _: True, tenant.selector(pod))
    except Transient as trouble:
        fix = f"{pod} stays stopped; deploy the environment when they are gone"
        raise Transient(trouble.what, where=cluster.name, fix=fix) from None
    return replicas


async def sole_writer(cluster: Cluster, namespace: str, name: str) -> tuple[str, Tenant, str] | None:
    """Workload kind, tenant and name of the KubernetesPod whose only replica this is, if it has one writer."""
    replica = await cluster.read(paths.pod(namespace, name), Replica)
    if replica is None or not replica.spec.is_single_writer or replica.workload == "Pod":
        return None
    labels = replica.metadata.labels
    tenant = Tenant.of(namespace, labels)
    if not tenant.owns(labels) or ID not in labels or MANIFEST in labels:
        return None
    replicas = _unfinished(await cluster.list(paths.pods(namespace), Replica, labels=tenant.selector(labels[ID])))
    return (replica.workload, tenant, labels[ID]) if len(replicas) == 1 else None


async def refuse_second_writer(cluster: Cluster, path: str, replicas: int) -> None:
    """Raise `Refusal` if the workload at this path is a KubernetesPod with one writer, and would get more replicas."""
    if replicas < 2 or (workload := await cluster.get(path)) is None:
        return
    labels, name = labels_of(workload), workload["metadata"]["name"]
    is_declared = labels.get(MANAGED_BY) == MANAGER and ID in labels and MANIFEST not in labels
    if is_declared and replicas > workload["spec"].get("replicas", 1) and is_single_writer(pod_spec(workload)):
        what = f"{name} has one writer: {replicas} replicas would write to the same files, which corrupts a database"
        raise Refusal(what, where=cluster.name, fix=f"in the document, give its volume {SHARING}")


async def wait_for_previous_writers(cluster: Cluster, tenant: Tenant, pod: KubernetesPod) -> None:
    """Wait until no terminating pod, whoever created it, writes to a volume of which this pod is the one writer."""
    volumes = pod.exclusive_volumes

    def is_previous_writer(replica: Replica) -> bool:
        return replica.metadata.deletion_timestamp is not None and bool(replica.spec.writable_volumes & volumes)

    if volumes:
        await _wait_until_gone(cluster, tenant, is_previous_writer)


async def other_writers(cluster: Cluster, tenant: Tenant, *pods: str) -> dict[str, str]:
    """By claim, the name of a pod that writes to it and is no replica of these."""
    replicas = _unfinished(await cluster.list(paths.pods(tenant.namespace), Replica))
    others = (each for each in replicas if not any(tenant.owned_by(pod)(each.metadata.labels) for pod in pods))
    return {claim: other.metadata.name for other in others for claim in other.spec.writable_claims}


class PreviousWriters:
    """Stops the pods whose claim is now mounted by another pod or a raw object.

    Their own steps start them again without the claim. Pods that have left the document end before any other starts.
    """

    def __init__(self, context: WorkloadContext) -> None:
        self._context = context
        self._written = {pod.name: _written_by(pod) for pod in context.pods}
        self._exclusive = {title for pod in context.pods for title in pod.exclusive_volumes}
        self._of_objects: set[str] = set()
        for manifest in (manifest for component in context.manifests for manifest in component.manifests):
            if manifest["metadata"].get("namespace", context.tenant.namespace) == context.tenant.namespace:
                self._of_objects.update(map(claim_title, _mounted_claims(manifest)))

    async def probe(self) -> Sequence[Change]:
        return [Change("stop", f"pod {name}, whose claim moves to another pod") for name in await self._pods()]

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        cluster, tenant = await self._context.cluster(), self._context.tenant
        for name, replica in (await self._pods()).items():
            if replica.workload == "Pod":
                await cluster.delete(paths.pod(tenant.namespace, replica.metadata.name), uid=replica.metadata.uid)
            elif await cluster.get(
                self._context.path(API_VERSIONS[replica.workload], RESOURCES[replica.workload], name)
            ):
                await scale(cluster, replica.workload, tenant.namespace, name, 0)
            await _wait_until_gone(cluster, tenant, lambda _: True, tenant.selector(name))
            report(f"pod {name} stopped, because its claim moves to another pod")

    async def _pods(self) -> dict[str, Replica]:
        if not (self._exclusive or self._of_objects) or not self._context.exists():
            return {}
        cluster, path = await self._context.cluster(), self._context.path("v1", "pods")
        replicas = _unfinished(await cluster.list(path, Replica, labels=self._context.tenant.pod_selector))
        return {replica.metadata.labels[ID]: replica for replica in replicas if self._has_released_claim(replica)}

    def _has_released_claim(self, replica: Replica) -> bool:
        pod = replica.metadata.labels[ID]
        if (replica.workload, pod) in self._context.raw_objects:
            # A manifest takes over the workload itself, and with it the replacement of its replicas.
            return False
        wanted = self._of_objects | self._exclusive if pod in self._written else self._of_objects
        return bool((replica.spec.writable_volumes - self._written.get(pod, set())) & wanted)


def _written_by(pod: KubernetesPod) -> set[str]:
    return {volume.title for application in pod.applications for volume in application.writable_volumes.values()}


def _mounted_claims(node: object) -> Iterator[str]:
    """The claims that a raw object references, at any depth."""
    if isinstance(node, dict) and isinstance(claim := node.get("claimName"), str):
        yield claim
    for child in node.values() if isinstance(node, dict) else node if isinstance(node, list) else ():
        yield from _mounted_claims(child)


async def _wait_until_gone(
    cluster: Cluster, tenant: Tenant, must_terminate: Callable[[Replica], bool], labels: str = ""
) -> None:
    def remaining(replicas: Iterable[Replica]) -> list[str]:
        return [replica.metadata.name for replica in _unfinished(replicas) if must_terminate(replica)]

    path = paths.pods(tenant.namespace)
    ending = filter(must_terminate, _unfinished(await cluster.list(path, Replica, labels=labels)))
    periods = [min(replica.spec.termination_grace_period_seconds, MAX_GRACE_PERIOD) for replica in ending]
    if not periods:
        return
    try:
        async with asyncio.timeout(max(periods) + _TERMINATION_MARGIN):
            with awaiting_turn():
                await wait_until(cluster, path, Replica, lambda rows: not remaining(rows.values()), labels=labels)
    except TimeoutError:
        names = ", ".join(remaining(await cluster.list(path, Replica, labels=labels)))
        what = f"pods that may still write to a claim have not terminated: {names}"
        raise Transient(what, where=cluster.name, fix="check whether their node is running") from None


def _unfinished(replicas: Iterable[Replica]) -> list[Replica]:
    """The replicas that have not finished; evicted pods stay listed."""
    return [replica for replica in replicas if replica.status.phase not in ("Succeeded", "Failed")]
