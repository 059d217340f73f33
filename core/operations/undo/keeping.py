"""Keeps objects as they were before an action."""

from __future__ import annotations

import asyncio
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass, field, replace
from weakref import WeakValueDictionary

from core.api.objects import Target
from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.client.errors import Forbidden
from core.kube.writes.changes import Change
from core.kube.writes.contents import read_contents
from core.operations.home import NewEntry, UndoStore
from core.operations.journaling import OpenEntry
from core.operations.undo.records import Record, Summary
from core.support.errors import Trouble


@dataclass(slots=True)
class Kept:
    """The changes of a running action. Afterwards `id` is that of their record, or `problem` says why there is none."""

    changes: list[Change] = field(default_factory=list)
    clusters: dict[str, str] = field(default_factory=dict)
    renewed: dict[str, str] = field(default_factory=dict)
    undoes: str = ""
    id: str = ""
    problem: str = ""

    def add(self, cluster: Cluster, change: Change) -> None:
        if change.verb != "keep":
            self.changes.append(replace(change, target=replace(change.target, origin=cluster.origin)))

    def add_edit(self, cluster: Cluster, target: Target, before: Object, after: Object) -> None:
        self.add(cluster, Change("edit", target, before, after))

    async def deletion_of(self, cluster: Cluster, target: Target, manifest: Object) -> list[Change]:
        """What the deletion of an object is about to change; nothing if its controller will create another one."""
        metadata = manifest["metadata"]
        owners = metadata.get("ownerReferences") or ()
        if "deletionTimestamp" in metadata or any(owner.get("controller") for owner in owners):
            return []
        self.clusters[str(target.cluster)] = await identity_of(cluster)
        contents = await read_contents(cluster, target)
        inner = (Change("delete", *pair, None) for pair in contents.objects)
        return [Change("delete", target, manifest, None, contents.gaps), *inner]

    def described(self, text: str) -> str:
        """The result of the action, with the reason if it unexpectedly cannot be undone."""
        return f"{text}; it cannot be undone: {self.problem}" if self.problem else text


class Keeper:
    """Writes the records; `own` are the ids of those that it has written."""

    def __init__(self, store: UndoStore) -> None:
        self.store = store
        self.own: set[str] = set()
        self.scalings: WeakValueDictionary[str, asyncio.Lock] = WeakValueDictionary()

    @asynccontextmanager
    async def keeping(self, new: NewEntry, entry: OpenEntry) -> AsyncIterator[Kept]:
        """Store what a block has changed, also if it fails or is cancelled on the way."""
        kept, started = Kept(), time.time()
        try:
            yield kept
        finally:
            place = new.environment, new.cluster, new.subject
            summary = Summary(started, new.action, *place, entry.id, kept.undoes, kept.renewed)
            await asyncio.shield(self._store(summary, kept))

    async def _store(self, summary: Summary, kept: Kept) -> None:
        if not kept.changes:
            return
        try:
            kept.id = await self.store.add(summary.encode(), Record(kept.changes, kept.clusters).encode())
            self.own.add(kept.id)
        except Trouble as trouble:
            kept.problem = str(trouble)


async def identity_of(cluster: Cluster) -> str:
    """The uid of `kube-system`, which tells a cluster from a later one of its name; "" if the user may not read it."""
    with suppress(Forbidden):
        namespace = await cluster.get(paths.item("v1", "namespaces", None, "kube-system"))
        return namespace["metadata"]["uid"] if namespace else ""
    return ""
