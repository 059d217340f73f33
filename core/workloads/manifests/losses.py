"""The data that is lost when raw objects are deleted or changed."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import replace

from core.api.objects import ClusterRef, Target
from core.engine.step import Loss
from core.kube.client import paths
from core.kube.client.api import Object
from core.kube.operations.dependents import Inventory, contents, owners_of, with_dependents
from core.support.spelling import counted
from core.workloads.manifests.commands import offer, to_component
from core.workloads.manifests.handover import DeclaredOwners
from core.workloads.manifests.owner_references import OwnerResolver
from core.workloads.object_reference import ObjectRef
from core.workloads.pods.claims import claim_loss
from core.workloads.pods.context import WorkloadContext

_MAY_CONTAIN_CLAIMS = ("Namespace", "StatefulSet", "")
"""The kinds whose deletion may delete claims; "" is any custom kind, whose operator may have made some."""

STORAGE_KINDS = ("PersistentVolume", "PersistentVolumeClaim", "VolumeSnapshot")
"""The kinds whose own deletion may be a loss."""

_SNAPSHOT = ("snapshot.storage.k8s.io", "VolumeSnapshot")


async def deletion_losses(
    context: WorkloadContext,
    deleted: Mapping[ObjectRef, Object],
    reason: Callable[[ObjectRef], str] = lambda _: "it is no longer in the document",
) -> list[Loss]:
    """What is lost with these objects: themselves, the claims in them, and what they own."""
    direct = [
        replace(loss, text=loss.text + _offer(context, name, live))
        for name, live in deleted.items()
        for loss in _direct_loss(context.name, name, live, reason(name))
    ]
    parents = {name: live for name, live in deleted.items() if name.built_in in _MAY_CONTAIN_CLAIMS}
    contained = await _contained_claims(context, parents) if parents else []
    owned = await _owned_objects(context, deleted) if deleted else []
    return list({loss.name: loss for loss in (*owned, *contained, *direct)}.values())


def _offer(context: WorkloadContext, name: ObjectRef, live: Object) -> str:
    """The offer to hand over an object that leaves a release, so that it keeps its data.

    It is "" unless a manifest or a pod declares the object.
    """
    owner = DeclaredOwners(context).of(name, live)
    return offer(owner.component, to_component(context, {name: live}, owner)) if owner else ""


def _direct_loss(cluster: str, name: ObjectRef, live: Object, reason: str) -> Iterator[Loss]:
    if name.built_in == "PersistentVolumeClaim":
        yield claim_loss(cluster, name.namespace, name.name, reason)
    elif name.built_in == "PersistentVolume" and live["spec"].get("persistentVolumeReclaimPolicy") == "Delete":
        yield Loss("volume", f"{cluster}/{name.name}", f"{name} is deleted with its data: {reason}")
    elif name.group_kind == _SNAPSHOT:
        text = f"{name} is deleted: {reason}"
        yield Loss("volume", f"{cluster}/{name.namespace}/volumesnapshot/{name.name}", text)


async def _owned_objects(context: WorkloadContext, deleted: Mapping[ObjectRef, Object]) -> list[Loss]:
    """What the garbage collector, Flux or Argo CD deletes with these objects, and no deployment brings back."""
    inventory = await _inventory(context)
    owners = await inventory.declared(name.stub() for name in deleted)
    dependents = [target for target in await with_dependents(inventory, owners) if target not in owners]
    pruned = [
        loss
        for source, applied in (await _applied_by(inventory, owners)).items()
        for target in await with_dependents(inventory, applied)
        for loss in _pruned_loss(context.name, source, target)
    ]
    return [*pruned, *(loss for target in dependents for loss in _dependent_loss(context.name, target))]


async def pruning_advice(context: WorkloadContext, deleted: Collection[ObjectRef]) -> list[str]:
    """What Flux or Argo CD deletes with those of these objects that are its own."""
    if not (custom := [name.stub() for name in deleted if not name.built_in]):
        return []
    inventory = await _inventory(context)
    return [
        f"{source} is deleted with the {counted(len(applied), 'object')} that it has applied"
        for source, applied in (await _applied_by(inventory, await inventory.declared(custom))).items()
    ]


async def custom_dependents(context: WorkloadContext, deleted: Collection[ObjectRef]) -> list[ObjectRef]:
    """The custom resources that Flux or Argo CD deletes with these objects; Flux does not wait for them."""
    if not deleted:
        return []
    inventory = await _inventory(context)
    applied = await _applied_by(inventory, await inventory.declared(name.stub() for name in deleted))
    return [
        ObjectRef(target.kind.version, target.kind.kind, target.namespace, target.name)
        for targets in applied.values()
        for target in targets
        if target.uid and not target.kind.built_in
    ]


async def _inventory(context: WorkloadContext) -> Inventory:
    return Inventory(await context.cluster(), ClusterRef(context.declaration.environment, context.cluster_name))


async def _applied_by(inventory: Inventory, deleted: Sequence[Target]) -> dict[Target, Sequence[Target]]:
    """The objects of Flux and Argo CD among these that take others with them, each with those."""
    by_source = {target: await contents(inventory, target) for target in deleted if not target.kind.built_in}
    return {source: applied for source, applied in by_source.items() if applied}


def _pruned_loss(cluster: str, source: Target, target: Target) -> Iterator[Loss]:
    """The source has its objects, but not their data."""
    if not target.uid or any(owner.built_in == "Pod" for owner in owners_of(target)):
        return
    if target.kind.built_in == "PersistentVolumeClaim":
        yield claim_loss(cluster, target.namespace, target.name, f"it goes with {source}")
    elif (target.kind.group, target.kind.kind) == _SNAPSHOT:
        name = f"{cluster}/{target.namespace}/volumesnapshot/{target.name}"
        yield Loss("volume", name, f"{target} is deleted: it goes with {source}")


def _dependent_loss(cluster: str, dependent: Target) -> Iterator[Loss]:
    """A controller recreates its objects, but not their data; what a pod owns is as ephemeral as the pod.

    A Service has no data; operators share one among several owners, so that none is its controller.
    """
    owners, kind = owners_of(dependent), dependent.kind
    if (
        not owners
        or any(owner.built_in == "Pod" for owner in owners)
        or kind.built_in in ("PersistentVolumeClaim", "Service")
    ):
        return
    is_snapshot = (kind.group, kind.kind) == _SNAPSHOT
    if is_snapshot or not any(owner.controller for owner in owners):
        name = "/".join(filter(None, (cluster, dependent.namespace, kind.kind.lower(), dependent.name)))
        text = f"{dependent} is deleted: it goes with {owners[0].kind} {owners[0].name}"
        yield Loss("volume" if is_snapshot else "object", name, text)


async def _contained_claims(context: WorkloadContext, parents: Mapping[ObjectRef, Object]) -> list[Loss]:
    cluster = await context.cluster()
    owners, by_uid = OwnerResolver(cluster), {live["metadata"]["uid"]: name for name, live in parents.items()}
    namespaces = {name.name: name for name in parents if name.kind == "Namespace"}
    losses = []
    for claim in await _candidate_claims(context, parents):
        metadata = claim["metadata"]
        declared_ancestors = (
            by_uid.get(owner["metadata"]["uid"]) for owner in (await owners.ancestors(claim)).values()
        )
        if parent := namespaces.get(metadata["namespace"]) or next(filter(None, declared_ancestors), None):
            losses.append(claim_loss(context.name, metadata["namespace"], metadata["name"], f"it goes with {parent}"))
    return losses


async def _candidate_claims(context: WorkloadContext, parents: Mapping[ObjectRef, Object]) -> list[Object]:
    """The claims that these objects may contain, except ephemeral ones that a pod owns."""
    cluster = await context.cluster()
    # In a shared cluster, the user may not be allowed to list the claims of all namespaces.
    namespaces = {name.name if name.kind == "Namespace" else name.namespace for name in parents}
    collections = [
        paths.collection("v1", "persistentvolumeclaims", namespace)
        for namespace in (namespaces if context.tenant.is_shared else [None])
    ]
    claims = [claim for path in sorted(collections) for claim in await cluster.list(path, dict)]
    return [
        claim
        for claim in claims
        if all(owner["kind"] != "Pod" for owner in claim["metadata"].get("ownerReferences", ()))
    ]


async def scaling_losses(context: WorkloadContext, name: ObjectRef, before: Object, after: Object) -> list[Loss]:
    """The claims that a StatefulSet deletes when it is scaled down.

    Source: kubernetes.io, "StatefulSets", "PersistentVolumeClaim retention".
    """
    if after["spec"].get("persistentVolumeClaimRetentionPolicy", {}).get("whenScaled") != "Delete":
        return []
    cluster = await context.cluster()
    claims = [
        f"{template['metadata']['name']}-{name.name}-{ordinal}"
        for ordinal in _ordinals(before)
        if ordinal not in _ordinals(after)
        for template in before["spec"].get("volumeClaimTemplates", ())
    ]
    reason = f"{name} gives up its replica, and has `whenScaled: Delete`"
    return [
        claim_loss(context.name, name.namespace, claim, reason)
        for claim in claims
        if await cluster.get(paths.item("v1", "persistentvolumeclaims", name.namespace, claim))
    ]


def _ordinals(stateful_set: Object) -> range:
    start = stateful_set["spec"].get("ordinals", {}).get("start", 0)
    return range(start, start + stateful_set["spec"].get("replicas", 1))
