"""Reads the objects that are deleted with a namespace or a definition, and that no controller would create again."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass, replace

from core.api.objects import Kind, Target
from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.client.errors import Absent, Forbidden
from core.kube.objects.discovery import discover
from core.kube.objects.editing import field_at

MOST = 1000
"""The number of objects of one kind that are read."""

_NAMESPACE, _DEFINITION = "namespaces", "customresourcedefinitions.apiextensions.k8s.io"

_PUBLISHED = ("ConfigMap", "kube-root-ca.crt")
"""Source: k8s.io/kubernetes, pkg/controller/certificates/rootcacertpublisher."""


@dataclass(frozen=True, slots=True)
class Contents:
    """The objects, and sentences about those that are not among them."""

    objects: Sequence[tuple[Target, Object]] = ()
    gaps: tuple[str, ...] = ()


async def read_contents(cluster: Cluster, holder: Target) -> Contents:
    """What is in a namespace, or of a definition's kind; nothing for any other object."""
    if holder.kind.id not in (_NAMESPACE, _DEFINITION):
        return Contents()
    kinds = [kind for kind in await discover(cluster) if _is_inside(kind, holder)]
    lists = await asyncio.gather(*(_read_kind(cluster, holder, kind) for kind in kinds))
    listed = [pair for contents in lists for pair in contents.objects]
    gaps = [gap for contents in lists for gap in contents.gaps]
    if any(manifest["metadata"].get("ownerReferences") for _, manifest in listed):
        gaps.append("objects that had an owner come back only if its controller creates them")
    return Contents(_without_derived(listed), tuple(gaps))


def _is_inside(kind: Kind, holder: Target) -> bool:
    if holder.kind.id == _DEFINITION:
        return kind.id == holder.name
    return kind.namespaced and {"create", "delete"} <= kind.verbs and kind.resource != "events"


async def _read_kind(cluster: Cluster, holder: Target, kind: Kind) -> Contents:
    path = paths.collection(kind.version, kind.resource, holder.name if holder.kind.id == _NAMESPACE else None)
    try:
        page = await cluster.get(path, [("limit", str(MOST))]) or {}
    except Forbidden:
        return Contents(gaps=(f"its {kind.resource} do not come back: you were not allowed to list them",))
    except Absent:
        return Contents()
    # The items of a built-in kind's list do not name their kind.
    manifests = [{"apiVersion": kind.version, "kind": kind.kind} | item for item in page.get("items") or ()]
    is_cut = field_at(page, ("metadata", "continue"))
    gaps = (f"only the first {MOST} of its {kind.resource} come back",) if is_cut else ()
    return Contents([(_target(holder, kind, manifest["metadata"]), manifest) for manifest in manifests], gaps)


def _target(holder: Target, kind: Kind, metadata: Object) -> Target:
    return replace(
        holder, kind=kind, name=metadata["name"], namespace=metadata.get("namespace", ""), uid=metadata["uid"], row=None
    )


def _without_derived(listed: Sequence[tuple[Target, Object]]) -> list[tuple[Target, Object]]:
    """Leave out what controllers create, and what was being deleted anyway."""
    selecting = (target for target, manifest in listed if field_at(manifest, ("spec", "selector")))
    derived = {_PUBLISHED, *(("Endpoints", target.name) for target in selecting if target.kind.built_in == "Service")}
    return [
        (target, manifest)
        for target, manifest in listed
        if (target.kind.kind, target.name) not in derived
        and not any(map(manifest["metadata"].get, ("ownerReferences", "deletionTimestamp")))
    ]
