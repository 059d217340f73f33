"""Writes a change to the API server, on condition that the object is still as the change expects it."""

from __future__ import annotations

import asyncio
import copy
from collections.abc import Awaitable, Callable
from dataclasses import replace

from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.client.errors import Absent, Forbidden
from core.kube.objects.editing import merge_patch, path_of
from core.kube.writes.changes import Change
from core.kube.writes.content import content, remove_field
from core.kube.writes.losses import ADDRESSES
from core.support.errors import Refusal

_SERVED_SECONDS = 30
"""How long a kind may take to be served after its definition was created."""

_TAKEN = "already allocated"
"""Source: k8s.io/kubernetes, pkg/registry/core/service, `ErrAllocated` of ipallocator and portallocator."""


async def send(cluster: Cluster, change: Change) -> Change:
    """Make a change; returns it with the object as the server has stored it, and only with warnings that are new.

    Raises:
        Conflict: the object is no longer `before`.
    """
    change = replace(change, warnings=())
    if change.before is None:
        return await _create(cluster, change)
    metadata = change.before["metadata"]
    if change.after is None:
        await cluster.delete(path_of(change.target), uid=metadata["uid"], version=metadata["resourceVersion"])
        return change
    patch = merge_patch(content(change.before), content(change.after))
    patch.setdefault("metadata", {})["resourceVersion"] = metadata["resourceVersion"]
    if change.action == "scale":
        # A role may allow this subresource alone.
        await cluster.patch(path_of(change.target, "scale"), patch)
        return replace(change, after=change.after | {"metadata": metadata})
    return replace(change, after=await _patch(cluster, change, patch))


async def once_served(write: Callable[[], Awaitable[Object]]) -> Object:
    """Write an object whose kind may have been defined a moment ago."""
    for _ in range(2 * _SERVED_SECONDS):
        try:
            return await write()
        except Absent as absent:
            if 'namespaces "' in absent.what:
                raise
            await asyncio.sleep(0.5)
    return await write()


async def _patch(cluster: Cluster, change: Change, patch: Object) -> Object:
    """Patch an object; a user who may not, replaces it."""
    assert change.before is not None and change.after is not None
    try:
        return await cluster.patch(path_of(change.target), patch)
    except Forbidden as refusal:
        if "cannot patch resource" not in refusal.what:
            raise
    whole = change.after | {"metadata": change.after["metadata"] | {"resourceVersion": _version(change.before)}}
    return await cluster.replace(path_of(change.target), whole)


def _version(manifest: Object) -> str:
    return str(manifest["metadata"]["resourceVersion"])


async def _create(cluster: Cluster, change: Change) -> Change:
    kind, manifest = change.target.kind, change.after or {}
    path = paths.collection(kind.version, kind.resource, change.target.namespace or None)
    try:
        return replace(change, after=await once_served(lambda: cluster.create(path, manifest)))
    except Refusal as refusal:
        if kind.built_in != "Service" or _TAKEN not in refusal.what:
            raise
    created = await cluster.create(path, _without_addresses(manifest))
    return replace(change, after=created, warnings=("its address or a node port was taken, so it has new ones",))


def _without_addresses(service: Object) -> Object:
    service = copy.deepcopy(service)
    for path in (*ADDRESSES, ("spec", "healthCheckNodePort")):
        remove_field(service, path)
    for port in service["spec"].get("ports") or ():
        port.pop("nodePort", None)
    return service
