"""Notes what an operation changes, so that it can be undone."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from contextlib import nullcontext

from core.api.objects import Target
from core.kube.client.api import Cluster, Object
from core.kube.objects.editing import path_of
from core.kube.writes.changes import Change
from core.kube.writes.content import Path, with_fields_of
from core.operations.performing.operation import Handler, Operation
from core.operations.undo.keeping import Keeper, Kept
from core.support.errors import Trouble

_SCALINGS = ("scale", "scale-up", "scale-down")

FIELDS: Mapping[str, Path] = {
    **dict.fromkeys(_SCALINGS, ("spec", "replicas")),
    **dict.fromkeys(("cordon", "uncordon", "drain"), ("spec", "unschedulable")),
    **dict.fromkeys(("set-image", "undo", "hold", "suspend"), ("spec",)),
    "label": ("metadata", "labels"),
}
"""What each operation changes; anything else that differs afterwards is somebody else's work."""


async def noting(keeper: Keeper, kept: Kept, action: str, handler: Handler, operation: Operation) -> str:
    """Run an operation on one object, and note its change if it is one that can be undone."""
    if action == "delete":
        return await _delete(kept, handler, operation)
    if action not in FIELDS:
        return await handler(operation)
    # Each press of `+` is an operation, which must see the number that the one before has left.
    key = f"{operation.target.cluster} {operation.target}"
    async with keeper.scalings.setdefault(key, asyncio.Lock()) if action in _SCALINGS else nullcontext():
        return await _change(kept, action, handler, operation)


async def _delete(kept: Kept, handler: Handler, operation: Operation) -> str:
    cluster, target = operation.cluster, operation.target
    before, changes = await _read(kept, cluster, target), []
    try:
        changes = await kept.deletion_of(cluster, target, before) if before else []
    except Trouble as trouble:
        kept.problem = trouble.what
    text = await handler(operation)
    for change in changes:
        kept.add(cluster, change)
    return text


async def _change(kept: Kept, action: str, handler: Handler, operation: Operation) -> str:
    cluster, target = operation.cluster, operation.target
    before = await _read(kept, cluster, target)
    text = await handler(operation)
    if before is not None and (after := await _read(kept, cluster, target)) is not None:
        kept.add(cluster, Change(action, target, with_fields_of(after, before, [FIELDS[action]]), after))
    return text


async def _read(kept: Kept, cluster: Cluster, target: Target) -> Object | None:
    """The object; a role may allow an operation without `get`, which is then performed without an undo."""
    try:
        return await cluster.get(path_of(target))
    except Trouble as trouble:
        kept.problem = trouble.what
        return None
