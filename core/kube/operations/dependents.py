"""Finds what Kubernetes and its usual controllers delete along with an object."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from dataclasses import replace

from core.api.live.releases import RELEASE
from core.api.objects import ClusterRef, Kind, Target
from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.client.decoding import MetadataRows
from core.kube.client.errors import Absent, Forbidden
from core.kube.gitops.managed_objects import applied_objects, named_objects
from core.kube.helm.manifests import read_manifests
from core.kube.helm.revisions import read_revision
from core.kube.objects.discovery import discover
from core.kube.objects.editing import path_of
from core.kube.objects.relations import VOLUME
from core.kube.rows import AnyRow, Owner
from core.kube.tables.kinds import POD

UNKNOWN = "(may not be listed)"
"""The placeholder name for the objects of a kind that the user may not list."""

_FEW_NAMESPACES = 3
"""With more of them, one list of each kind for the whole cluster is cheaper than one for each namespace."""

_ARGO_FINALIZER = "resources-finalizer.argocd.argoproj.io"
"""With it, deleting an Application deletes its objects (argoproj/argo-cd, docs/user-guide/app_deletion.md)."""

_NOT_PRUNED = {"prune": "disabled", "reconcile": "disabled", "ssa": "ignore"}


class Inventory:
    """The objects of a cluster, as metadata; each list is read once."""

    def __init__(self, cluster: Cluster, ref: ClusterRef) -> None:
        self.cluster = cluster
        self._ref = ref
        self._kinds: Sequence[Kind] = ()
        self._lists: dict[tuple[str, str], Sequence[Target]] = {}

    def target(self, kind: Kind, name: str, namespace: str = "", uid: str = "", row: object = None) -> Target:
        """An object of this cluster."""
        return Target(self._ref, kind, name, namespace, uid, row=row)

    async def kinds(self) -> Sequence[Kind]:
        """The kinds that the cluster serves now."""
        self._kinds = self._kinds or await discover(self.cluster)
        return self._kinds

    async def of_kind(self, kind: Kind, namespace: str = "", fields: str = "") -> Sequence[Target]:
        """The objects of a kind in a namespace or in all; one called `UNKNOWN` if the user may not list them."""
        path = paths.collection(kind.version, kind.resource, namespace or None)
        if (path, fields) not in self._lists:
            try:
                rows = [row async for page, _ in self.cluster.pages(path, MetadataRows(), "", fields) for row in page]
                self._lists[path, fields] = [self._of_row(kind, row) for row in rows]
            except Forbidden:
                self._lists[path, fields] = [self.target(kind, UNKNOWN, namespace)]
            except Absent:
                # Its definition was deleted after the kinds were read.
                self._lists[path, fields] = []
        return self._lists[path, fields]

    async def everything(self, namespace: str) -> Sequence[Target]:
        """All that can be deleted in a namespace, or in the whole cluster, apart from events."""
        kinds = [kind for kind in await self.kinds() if "delete" in kind.verbs and kind.resource != "events"]
        lists = (self.of_kind(kind, namespace) for kind in kinds if kind.namespaced or not namespace)
        return [target for targets in await asyncio.gather(*lists) for target in targets]

    async def declared(self, manifests: Iterable[Object]) -> Sequence[Target]:
        """The objects of these manifests, with their uids where the cluster has them."""
        targets = []
        for kind, names in named_objects(manifests, await self.kinds()).items():
            for namespace, name in sorted(names):
                existing = await self.of_kind(kind, namespace) if kind.verbs else ()
                matching = (target for target in existing if target.name == name)
                targets.append(next(matching, self.target(kind, name, namespace)))
        return targets

    async def manifest(self, target: Target) -> Object:
        """The whole object; empty if it does not exist, or the user may not read it."""
        try:
            return await self.cluster.get(path_of(target)) or {}
        except Forbidden:
            return {}

    async def identified(self, target: Target) -> Target:
        """The target with its uid, which it lacks if it was named and not shown."""
        return replace(target, uid=target.uid or (await self.manifest(target)).get("metadata", {}).get("uid", ""))

    def _of_row(self, kind: Kind, row: AnyRow) -> Target:
        return self.target(kind, row.metadata.name, row.metadata.namespace, row.metadata.uid, row)


async def with_dependents(inventory: Inventory, deleted: Sequence[Target]) -> Sequence[Target]:
    """These objects and all that is deleted with them, the nearest first."""
    removed = dict.fromkeys(deleted)
    latest = deleted
    while latest:
        next_level = [contained for target in latest for contained in await contents(inventory, target)]
        next_level += await _garbage_collected(inventory, latest, {target.uid for target in removed})
        latest = [target for target in dict.fromkeys(next_level) if target not in removed]
        removed |= dict.fromkeys(latest)
    return list(removed)


async def contents(inventory: Inventory, target: Target) -> Sequence[Target]:
    """What is deleted with an object although the object does not own it."""
    find = _CONTENTS.get(target.kind.id)
    return await find(inventory, target) if find is not None and target.name != UNKNOWN else ()


async def release_objects(inventory: Inventory, release: Target, revision: int = 0) -> Sequence[Target]:
    """The objects of a revision, 0 for the latest, without those that are annotated for Helm to keep.

    helm/helm, pkg/action/resource_policy.go.
    """
    stored = await read_revision(inventory.cluster, release.namespace, release.name, revision)
    manifests = read_manifests(stored.manifest, stored.namespace or release.namespace)
    return await inventory.declared(manifest for manifest in manifests if not _is_kept(manifest))


def _is_kept(manifest: Object) -> bool:
    policy = (manifest["metadata"].get("annotations") or {}).get("helm.sh/resource-policy", "")
    return str(policy).strip().lower() == "keep"


async def _garbage_collected(
    inventory: Inventory, latest: Sequence[Target], deleted_uids: set[str]
) -> Sequence[Target]:
    """What the garbage collector deletes next: the objects whose owners are all gone."""
    namespaces = {target.namespace for target in latest if target.uid}
    if "" in namespaces or len(namespaces) > _FEW_NAMESPACES:
        namespaces = {""}
    candidates = [target for namespace in sorted(namespaces) for target in await inventory.everything(namespace)]
    return [
        target
        for target in candidates
        if owners_of(target) and all(owner.uid in deleted_uids for owner in owners_of(target))
    ]


def owners_of(target: Target) -> Sequence[Owner]:
    """The owner references of an object that an inventory has listed."""
    return target.row.metadata.owner_references if isinstance(target.row, AnyRow) else ()


async def _of_namespace(inventory: Inventory, namespace: Target) -> Sequence[Target]:
    return await inventory.everything(namespace.name)


async def _of_definition(inventory: Inventory, definition: Target) -> Sequence[Target]:
    """A CustomResourceDefinition has the name of its kind."""
    kind = next((kind for kind in await inventory.kinds() if kind.id == definition.name), None)
    return await inventory.of_kind(kind) if kind is not None else ()


async def _of_node(inventory: Inventory, node: Target) -> Sequence[Target]:
    """The pods of a deleted node are deleted, too (kubernetes, pkg/controller/podgc/gc_controller.go, `gcOrphaned`)."""
    return await inventory.of_kind(POD, fields=f"spec.nodeName={node.name}")


async def _of_claim(inventory: Inventory, claim: Target) -> Sequence[Target]:
    name = (await inventory.manifest(claim)).get("spec", {}).get("volumeName")
    volume = inventory.target(VOLUME, name or "")
    policy = (await inventory.manifest(volume)).get("spec", {}).get("persistentVolumeReclaimPolicy") if name else None
    return [volume] if policy == "Delete" else []


async def _of_application(inventory: Inventory, application: Target) -> Sequence[Target]:
    manifest = await inventory.manifest(application)
    cascades = any(name.startswith(_ARGO_FINALIZER) for name in manifest.get("metadata", {}).get("finalizers") or ())
    return await inventory.declared(applied_objects(manifest)) if cascades else ()


async def _of_kustomization(inventory: Inventory, kustomization: Target) -> Sequence[Target]:
    """By default, `prune` decides (fluxcd/kustomize-controller, `finalizerShouldDeleteResources`)."""
    manifest = await inventory.manifest(kustomization)
    spec = manifest.get("spec", {})
    policy = spec.get("deletionPolicy") or "MirrorPrune"
    cascades = spec.get("prune") if policy == "MirrorPrune" else policy != "Orphan"
    applied = await inventory.declared(applied_objects(manifest)) if cascades and not spec.get("suspend") else ()
    live = await asyncio.gather(*map(inventory.manifest, applied))
    return [target for target, body in zip(applied, live, strict=True) if not _is_spared(kustomization, body)]


def _is_spared(kustomization: Target, live: Object) -> bool:
    """Flux prunes nothing that is marked so, or that another Kustomization has now (`deleteObjects`)."""
    group, metadata = kustomization.kind.group, live.get("metadata", {})
    marks = (metadata.get("labels") or {}) | (metadata.get("annotations") or {})
    owner = {"name": kustomization.name, "namespace": kustomization.namespace}
    return any(marks.get(f"{group}/{key}", value) != value for key, value in owner.items()) or any(
        marks.get(f"{group}/{key}", "").lower() == value for key, value in _NOT_PRUNED.items()
    )


async def _of_helm_release(inventory: Inventory, declared: Target) -> Sequence[Target]:
    """Flux uninstalls the release of a HelmRelease that is deleted, unless that is suspended (`reconcileDelete`)."""
    manifest = await inventory.manifest(declared)
    status = manifest.get("status", {})
    if not status.get("history") or manifest.get("spec", {}).get("suspend"):
        return ()
    release = inventory.target(
        RELEASE, status["history"][0]["name"], status.get("storageNamespace") or declared.namespace
    )
    return [release, *await release_objects(inventory, release)]


_CONTENTS: Mapping[str, Callable[[Inventory, Target], Awaitable[Sequence[Target]]]] = {
    "namespaces": _of_namespace,
    "customresourcedefinitions.apiextensions.k8s.io": _of_definition,
    "nodes": _of_node,
    "persistentvolumeclaims": _of_claim,
    "applications.argoproj.io": _of_application,
    "kustomizations.kustomize.toolkit.fluxcd.io": _of_kustomization,
    "helmreleases.helm.toolkit.fluxcd.io": _of_helm_release,
}
