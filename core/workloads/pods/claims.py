"""Creates the persistent volume claims of a pod's applications; only a destruction deletes them."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from functools import partial

from core.engine.step import Change, Loss, Report
from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.client.errors import Forbidden
from core.kube.client.waiting import wait_until_deleted
from core.kube.rows import AnyRow, NodeRow
from core.model.schema.container import ClaimVolume
from core.model.schema.node_groups import POOL_LABEL
from core.model.schema.pod import KubernetesPod
from core.support.errors import Refusal, Transient
from core.workloads.gitops import marked_by
from core.workloads.object_reference import ObjectRef
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.ownership import apply_owned, check_names_free, describe_object, foreign_objects_error
from core.workloads.pods.rendering import Manifest
from core.workloads.tenant import MANIFEST, SOLE_TENANT, Tenant

LOCAL_DATA_DIRECTORY = "/var/lib/gondolier-data"
"""Directory of the claims' data on a worker, in clusters without a default storage class."""

_DEFAULT_CLASS = "storageclass.kubernetes.io/is-default-class"


class Claims:
    """Probe and apply of a pod's claims that have a size; existing data is never deleted with a pod.

    Raises (apply):
        Refusal: a claim names a storage class that does not exist in the cluster.
    """

    def __init__(self, context: WorkloadContext, pod: KubernetesPod) -> None:
        self._context = context
        self._pool = pod.pool
        written = {claim for each in context.pods for claim in each.writable_claims}
        self._desired = list(claim_manifests(pod, context.tenant, written))

    async def check_names(self) -> None:
        """Raise `Refusal` if one of the pod's claims exists and was not created by Gondolier."""
        desired = {claim["metadata"]["name"] for claim in self._desired}
        tenant = self._context.tenant
        conflicts = {
            describe_object("PersistentVolumeClaim", row.metadata.name, tenant.namespace): row.metadata.labels
            for row in await self._existing()
            if row.metadata.name in desired and not tenant.owns(row.metadata.labels)
        }
        if conflicts:
            fix = "remove its `size` to use the existing claim, or name another claim"
            raise foreign_objects_error(conflicts, self._context.name, fix)
        if not tenant.is_shared and self._context.exists() and (missing := await self._missing()):
            await check_names_free(
                await self._context.cluster(), [local_volume(claim, "") for claim in missing], tenant.owns
            )

    async def probe(self) -> Sequence[Change]:
        return [
            Change("create", f"claim {claim['metadata']['name']}", after=f"{_size(claim)} of storage")
            for claim in await self._missing()
        ]

    async def advice(self) -> Sequence[str]:
        """Point out the data of renamed or removed pods: the catalogue derives a claim's name from its pod's."""
        used = {claim for pod in self._context.pods for claim in pod.claims}
        owned_claims = (
            row.metadata for row in await self._existing() if self._context.tenant.owns(row.metadata.labels)
        )
        unused = ", ".join(
            claim.name for claim in owned_claims if claim.name not in used and MANIFEST not in claim.labels
        )
        return [
            f"claim {claim['metadata']['name']} is new and starts empty; the data in {unused} is kept, and no pod uses "
            "it – to keep using that data, name its claim in the application's `volumes`"
            for claim in (await self._missing() if unused else ())
        ]

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        cluster = await self._context.cluster()
        for warning in await self.advice():
            report(warning, "warning")
        for manifest in await self._missing():
            await _create_claim(cluster, manifest, self._context.tenant, report, self._pool)

    async def _missing(self) -> list[Manifest]:
        existing = {row.metadata.name for row in await self._existing()}
        return [claim for claim in self._desired if claim["metadata"]["name"] not in existing]

    async def _existing(self) -> Sequence[AnyRow]:
        if not self._desired or not self._context.exists():
            return ()
        return await self._context.lists.rows(self._context.path("v1", "persistentvolumeclaims"), AnyRow)


class ClaimRemoval:
    """Probe and apply of the removal of an environment's claims with their data, when the environment is destroyed."""

    def __init__(self, context: WorkloadContext) -> None:
        self._context = context

    async def probe(self) -> Sequence[Change]:
        return [Change("delete", f"claim {row.metadata.name} with its data") for row in await self._claims()]

    async def losses(self) -> Sequence[Loss]:
        context, reason = self._context, "its environment is destroyed"
        return [
            claim_loss(context.name, context.tenant.namespace, row.metadata.name, reason)
            for row in await self._claims()
        ]

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        cluster = await self._context.cluster()
        for metadata in [row.metadata for row in await self._claims()]:
            path = self._context.path("v1", "persistentvolumeclaims")
            await cluster.delete(f"{path}/{metadata.name}", uid=metadata.uid)
            await wait_until_deleted(cluster, path, metadata.name, metadata.uid)
            report(f"claim {metadata.name} deleted with its data")

    async def _claims(self) -> Sequence[AnyRow]:
        cluster, labels = await self._context.cluster(), self._context.tenant.pod_selector
        rows = await cluster.list(self._context.path("v1", "persistentvolumeclaims"), AnyRow, labels=labels)
        name = partial(ObjectRef, "v1", "PersistentVolumeClaim", self._context.tenant.namespace)
        return [row for row in rows if not marked_by(name(row.metadata.name), row.metadata)]


def claim_loss(cluster: str, namespace: str, claim: str, reason: str) -> Loss:
    """The loss of a claim that is deleted."""
    return Loss(
        "claim", f"{cluster}/{namespace}/{claim}", f"claim {namespace}/{claim} is deleted with its data: {reason}"
    )


def claim_manifests(
    pod: KubernetesPod, tenant: Tenant = SOLE_TENANT, written: Collection[str] = ()
) -> Iterator[Manifest]:
    """The claims that are created with a pod's applications; one that is `written` by another is not read-only."""
    for application in pod.applications:
        for volume in application.volumes.values():
            if isinstance(volume, ClaimVolume) and volume.size:
                yield _claim(pod.name, volume, tenant, read_only=volume.read_only and volume.claim not in written)


def _claim(pod: str, volume: ClaimVolume, tenant: Tenant, *, read_only: bool) -> Manifest:
    spec: Manifest = {
        "accessModes": ["ReadOnlyMany" if read_only else "ReadWriteOnce"],
        "resources": {"requests": {"storage": volume.size}},
    }
    if volume.storage_class:
        spec["storageClassName"] = volume.storage_class
    metadata = {"name": volume.claim, "namespace": tenant.namespace, "labels": tenant.labels(pod)}
    return {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": metadata, "spec": spec}


def _size(manifest: Manifest) -> str:
    return str(manifest["spec"]["resources"]["requests"]["storage"])


async def _create_claim(cluster: Cluster, manifest: Manifest, tenant: Tenant, report: Report, pool: str | None) -> None:
    """Create a claim and, in a managed cluster without a storage class for it, a volume on one worker's disk."""
    name, storage_class = manifest["metadata"]["name"], manifest["spec"].get("storageClassName")
    classes = await _storage_classes(cluster, manifest)
    if storage_class and classes is not None and storage_class not in classes:
        available = ", ".join(classes) or "none"
        what = f"claim {name}: the cluster has no storage class {storage_class} (available: {available})"
        raise Refusal(what, where=cluster.name, fix="name an available storage class, or none")
    if not storage_class and classes is not None and not any(classes.values()):
        if tenant.is_shared:
            report(f"claim {name} waits for a volume: the cluster has no default storage class", "warning")
        else:
            node = await _find_least_used_worker(cluster, pool)
            manifest = await _with_local_volume(cluster, manifest, tenant, report, node)
    await apply_owned(cluster, manifest, tenant.owns)
    report(f"claim {name}: created with {_size(manifest)} of storage; it is kept when its pod is removed")


async def create_on_node(
    cluster: Cluster, tenant: Tenant, pod: str, volume: ClaimVolume, report: Report, *, node: str
) -> None:
    """Create a claim, unless it exists, with its data in `LOCAL_DATA_DIRECTORY` of this node."""
    manifest = _claim(pod, volume, tenant, read_only=False)
    if await cluster.get(await cluster.path_of(manifest)) is None:
        await apply_owned(cluster, await _with_local_volume(cluster, manifest, tenant, report, node), tenant.owns)


async def _with_local_volume(
    cluster: Cluster, manifest: Manifest, tenant: Tenant, report: Report, node: str
) -> Manifest:
    """The claim with a new volume on one worker's disk; without one, the pod would stay pending."""
    name = manifest["metadata"]["name"]
    await apply_owned(cluster, local_volume(manifest, node), tenant.owns)
    report(f"claim {name}: its data is stored only on the disk of {node}, in {LOCAL_DATA_DIRECTORY}", "warning")
    return manifest | {"spec": manifest["spec"] | {"storageClassName": "", "volumeName": local_volume_name(name)}}


def local_volume(claim: Manifest, node: str) -> Manifest:
    """A volume in a directory on a node's disk, reserved for one claim and kept after the claim's deletion."""
    name, namespace, spec = claim["metadata"]["name"], claim["metadata"]["namespace"], claim["spec"]
    on_node = {"key": "kubernetes.io/hostname", "operator": "In", "values": [node]}
    return {
        "apiVersion": "v1",
        "kind": "PersistentVolume",
        "metadata": {"name": local_volume_name(name), "labels": claim["metadata"]["labels"]},
        "spec": {
            "capacity": {"storage": spec["resources"]["requests"]["storage"]},
            "accessModes": spec["accessModes"],
            "persistentVolumeReclaimPolicy": "Retain",
            "storageClassName": "",
            "claimRef": {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "namespace": namespace, "name": name},
            "hostPath": {"path": f"{LOCAL_DATA_DIRECTORY}/{name}", "type": "DirectoryOrCreate"},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [on_node]}]}},
        },
    }


def local_volume_name(claim: str) -> str:
    """The name of the volume created for a claim; volumes have no namespace."""
    return f"gondolier-{claim}"


async def _storage_classes(cluster: Cluster, claim: Manifest) -> dict[str, bool] | None:
    """The cluster's storage classes, and whether each is a default for the claim; None if they may not be read."""
    try:
        listing = await cluster.get(paths.collection("storage.k8s.io/v1", "storageclasses"))
    except Forbidden:
        return None
    return {
        storage_class["metadata"]["name"]: _is_default_for(claim, storage_class)
        for storage_class in (listing or {}).get("items") or ()
    }


def _is_default_for(claim: Manifest, storage_class: Object) -> bool:
    """The add-on's provisioner makes no read-only volumes (local-path-provisioner, provisioner.go, `provisionFor`)."""
    if storage_class.get("provisioner") == "gondolier.io/local-path" and "ReadOnlyMany" in claim["spec"]["accessModes"]:
        return False
    return bool(storage_class["metadata"].get("annotations", {}).get(_DEFAULT_CLASS) == "true")


async def _find_least_used_worker(cluster: Cluster, pool: str | None) -> str:
    """The worker with the fewest of our volumes, in the pool if there is one; of several, the first by name.

    Raises:
        Transient: no node accepts pods at the moment.
    """
    nodes = await cluster.list(paths.collection("v1", "nodes"), NodeRow)
    suitable = (row for row in nodes if (row.metadata.labels.get(POOL_LABEL) == pool if pool else not row.spec.taints))
    schedulable = [row.metadata.name for row in suitable if not row.spec.unschedulable]
    if not schedulable:
        raise Transient("no worker accepts pods at the moment, so the volume cannot be created", where=cluster.name)
    volumes: Sequence[Object] = await cluster.list(
        paths.collection("v1", "persistentvolumes"), dict, labels=SOLE_TENANT.pod_selector
    )
    volume_counts = Counter(map(_node_of, volumes))
    return min(schedulable, key=lambda name: (volume_counts[name], name))


def _node_of(volume: Object) -> str:
    terms = volume["spec"].get("nodeAffinity", {}).get("required", {}).get("nodeSelectorTerms", [])
    return str(terms[0]["matchExpressions"][0]["values"][0]) if terms else ""
