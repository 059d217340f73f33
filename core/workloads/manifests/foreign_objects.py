"""Keeps a namespace or custom resource definition while its deletion would take anything with it that is to stay."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping, Sequence

from core.api.objects import Kind
from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.client.errors import Absent, Busy, Forbidden
from core.kube.objects.discovery import discover
from core.workloads.manifests.live import RemovalCheck
from core.workloads.manifests.owner_references import OwnerResolver
from core.workloads.object_reference import ObjectRef
from core.workloads.pods.ownership import labels_of

CASCADING_KINDS = ("CustomResourceDefinition", "Namespace")
"""The kinds whose deletion deletes other objects, whoever made them."""

_AUTOMATIC = {("ServiceAccount", "default"), ("ConfigMap", "kube-root-ca.crt")}
"""What Kubernetes puts into every namespace (pkg/controller/serviceaccount, certificates/rootcacertpublisher)."""

_EVENTS = ("events", "events.events.k8s.io")
_MOST_NAMED = 8


async def reasons_to_keep(
    cluster: Cluster, live: Mapping[ObjectRef, Object], is_leaving: RemovalCheck
) -> dict[ObjectRef, str]:
    """Those of these objects that must stay, each with a sentence that says why."""
    containers = {name: thing for name, thing in live.items() if name.built_in in CASCADING_KINDS}
    reasons = await asyncio.gather(*(_reason(cluster, *container, is_leaving) for container in containers.items()))
    return {name: f"{name} is kept, because {why}" for name, why in zip(containers, reasons, strict=True) if why}


async def _reason(cluster: Cluster, name: ObjectRef, container: Object, is_leaving: RemovalCheck) -> str:
    try:
        staying = await _staying(cluster, await _contents(cluster, name, container), is_leaving)
    except (Forbidden, Busy) as trouble:
        return f"its objects cannot all be listed: {trouble.what}"
    if not staying:
        return ""
    more = f" and {len(staying) - _MOST_NAMED} more" if len(staying) > _MOST_NAMED else ""
    named = ", ".join(f"{inside.kind} {inside.name}" for inside in staying[:_MOST_NAMED])
    return f"it has objects that others created, or that are still needed: {named}{more}"


async def _contents(cluster: Cluster, name: ObjectRef, container: Object) -> dict[ObjectRef, Object]:
    """Everything that the deletion of a namespace or a definition deletes."""
    namespace = name.name if name.kind == "Namespace" else None
    kinds = await _kinds_in_namespaces(cluster) if namespace else [_defined_kind(container["spec"])]
    lists = (_objects(cluster, kind, namespace) for kind in kinds)
    return {
        ObjectRef(kind.version, kind.kind, thing["metadata"].get("namespace", ""), thing["metadata"]["name"]): thing
        for kind, things in zip(kinds, await asyncio.gather(*lists), strict=True)
        for thing in things
    }


async def _objects(cluster: Cluster, kind: Kind, namespace: str | None) -> Sequence[Object]:
    try:
        return await cluster.list(paths.collection(kind.version, kind.resource, namespace), dict)
    except Absent:
        if namespace is None:
            # A definition that serves no version may still have objects.
            raise
        # The kind's definition was deleted after the kinds were read.
        return ()


async def _kinds_in_namespaces(cluster: Cluster) -> Sequence[Kind]:
    """As Kubernetes finds them (pkg/controller/namespace/deletion), without events, which only tell of others."""
    kinds = await discover(cluster, complete=True)
    return [kind for kind in kinds if kind.namespaced and "delete" in kind.verbs and kind.id not in _EVENTS]


def _defined_kind(spec: Object) -> Kind:
    version = max(spec["versions"], key=lambda version: version["served"])
    return Kind(spec["names"]["kind"], spec["names"]["plural"], f"{spec['group']}/{version['name']}")


async def _staying(cluster: Cluster, contents: Mapping[ObjectRef, Object], is_leaving: RemovalCheck) -> list[ObjectRef]:
    """The objects that would not go otherwise; those without an owner first, because somebody made them."""
    owners = OwnerResolver(cluster)

    async def goes_with_owner(thing: Object) -> bool:
        above = await owners.above(thing)
        if any(name.built_in not in CASCADING_KINDS and is_leaving(name, owner) for name, owner in above.items()):
            return True
        # Without an owner at the top that stays, it is only waiting for the garbage collector.
        return all({"ownerReferences", "deletionTimestamp"} & owner["metadata"].keys() for owner in above.values())

    others = {
        name: thing
        for name, thing in contents.items()
        if not _is_automatic(name, thing, contents) and not is_leaving(name, thing)
    }
    owned = [name for name, thing in others.items() if thing["metadata"].get("ownerReferences")]
    return [name for name in others if name not in owned] or [
        name for name in owned if not await goes_with_owner(others[name])
    ]


def _is_automatic(name: ObjectRef, thing: Object, contents: Mapping[ObjectRef, Object]) -> bool:
    """Whether Kubernetes itself has made an object, or is deleting it."""
    if name.built_in == "Endpoints":
        # It has no owner, but goes with the Service of its name (pkg/controller/endpoint, `syncService`).
        service = ObjectRef("v1", "Service", name.namespace, name.name)
        return service in contents or "endpoints.kubernetes.io/managed-by" in labels_of(thing)
    return (name.built_in, name.name) in _AUTOMATIC or "deletionTimestamp" in thing["metadata"]
