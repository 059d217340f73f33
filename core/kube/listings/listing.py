"""Live tables: lists and watches of several clusters and namespaces, merged into one set of rows."""

from __future__ import annotations

import asyncio
import time
from collections.abc import AsyncGenerator, AsyncIterator, Awaitable, Callable, Mapping, Sequence
from contextlib import aclosing, asynccontextmanager
from dataclasses import dataclass, field, replace
from typing import Any

from core.api.objects import ClusterRef, Kind
from core.api.tables import Health, LiveRow, PathColumn, SourceState, TableChanged, TableQuery, TableShape
from core.kube.authorization.namespace_scope import restricted_namespace
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.client.decoding import RowFormat, TableRows, TypedRows
from core.kube.client.watch import Added, Deleted, Delta, Lost, Modified, poll_rows, watch_rows
from core.kube.rows import identity
from core.kube.tables.kinds import typed_kind
from core.kube.tables.path_columns import with_path_columns
from core.kube.tables.server import merged_columns, server_shape
from core.support.errors import Refusal, Trouble

ClusterOpener = Callable[[ClusterRef], Awaitable[Cluster]]
"""Returns the API of a cluster; a different object than before if its connection settings have changed."""

RowObserver = Callable[[ClusterRef, Kind, Any, Any], None]
"""Receives the old and the new version of each changed object, None if it was deleted; must be quick."""

KindResolver = Callable[[ClusterRef], Awaitable[Kind]]
"""Returns the kind as a cluster serves it, perhaps in another version than others; `Refusal` if it does not."""

FLUSH_SECONDS = 0.1
_RETRY_SECONDS = 5.0
_KIND_SECONDS = 60.0
"""The pause until a cluster is asked again whether it serves a kind."""

_INSPECTED = {"Pod": 1.0, "Service": 0.0, "Ingress": 0.0}
"""The kinds with faults that their rows do not show, and the seconds that a new table is left in peace."""


@dataclass(slots=True)
class RowSource:
    """The rows of one kind from one cluster and namespace (or all): where they are read, and their keys."""

    kind: Kind
    state: SourceState
    form: RowFormat[Any]
    path: str
    origin: str = ""
    keys: set[str] = field(default_factory=set)
    unseen: set[str] = field(default_factory=set)
    listed: asyncio.Event = field(default_factory=asyncio.Event)


class Listing:
    """A live table, updated by one task for each source; `changes` returns the collected changes.

    `kind_of` looks up a custom kind in each cluster; without it, all serve the same version. Of `columns`,
    those for this kind are added.
    """

    def __init__(
        self,
        query: TableQuery,
        kind: Kind,
        open_cluster: ClusterOpener,
        witness: RowObserver | None = None,
        *,
        kind_of: KindResolver | None = None,
        columns: Sequence[PathColumn] = (),
    ) -> None:
        self.query = query
        self.kind = kind
        self.rows: dict[str, LiveRow] = {}
        self._opened = open_cluster
        self._observer = witness
        self._kind_of = kind_of
        typed = typed_kind(kind)
        self._paths = [column for column in columns if column.kind in kind.names]
        self.shape: TableShape = with_path_columns(typed.shape if typed else server_shape(kind, ()), self._paths)
        self._sources = self._open_sources()
        self._pending: dict[str, LiveRow | None] = {}
        self._reshaped = False
        self._sources_changed = True
        self._changed = asyncio.Event()
        self._retry_now = asyncio.Event()

    @property
    def sources(self) -> Sequence[SourceState]:
        """The state of each source."""
        return [source.state for source in self._sources]

    def retry(self) -> None:
        """Retry disconnected sources now."""
        self._retry_now.set()

    async def changes(self) -> AsyncGenerator[TableChanged, None]:
        """Endless changes; rows change at most ten times a second, and the first ones come at once."""
        self._pending |= self.rows
        self._sources_changed = True
        while True:
            batch = self._batch()
            yield batch
            await asyncio.sleep(FLUSH_SECONDS if batch.rows or batch.gone else 0)
            await self._changed.wait()

    @asynccontextmanager
    async def running(self) -> AsyncIterator[Listing]:
        """Keep the rows current inside the block."""
        tasks = [asyncio.create_task(self._feed(source)) for source in self._sources]
        tasks += [
            asyncio.create_task(self._inspect(source)) for source in self._sources if source.kind.built_in in _INSPECTED
        ]
        try:
            yield self
        finally:
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)

    def _namespaces(self) -> Sequence[str]:
        return self.query.namespaces if self.kind.namespaced and self.query.namespaces else ("",)

    def _open_sources(self) -> list[RowSource]:
        """The sources of the rows."""
        return [self._source(self.kind, ref, name) for ref in self.query.clusters for name in self._namespaces()]

    def _source(self, kind: Kind, ref: ClusterRef, namespace: str) -> RowSource:
        return RowSource(kind, SourceState(ref, namespace), self._row_format(kind), _path(kind, namespace))

    def _row_format(self, kind: Kind) -> RowFormat[Any]:
        if self._paths:
            from core.kube.listings.path_rows import path_format

            return path_format(kind, self._paths)
        typed = typed_kind(kind)
        return TypedRows(typed.row) if typed else TableRows()

    def _batch(self) -> TableChanged:
        pending, self._pending = self._pending, {}
        rows = tuple(row for row in pending.values() if row is not None)
        removed_keys = tuple(key for key, row in pending.items() if row is None)
        batch = TableChanged(rows, removed_keys, self._reshaped, self._sources_changed)
        self._reshaped = self._sources_changed = False
        self._changed.clear()
        return batch

    async def _feed(self, source: RowSource) -> None:
        while True:
            try:
                cluster = await self._opened(source.state.cluster)
                self._adopt_origin(source, cluster)
                served = await self._adopt_kind(source)
            except Trouble as error:
                self._mark_lost(source, str(error), _RETRY_SECONDS)
                await self._pause(_RETRY_SECONDS)
                continue
            if not served:
                await self._pause(_KIND_SECONDS)
                continue
            source.unseen = set(source.keys)
            async with aclosing(self._deltas(cluster, source)) as deltas:
                async for delta in deltas:
                    if (
                        isinstance(delta, Lost)
                        and delta.forbidden
                        and await self._restrict_to_namespace(source, cluster)
                    ):
                        break
                    self._apply(source, delta)
                    if isinstance(delta, Lost) and await self._has_new_connection(source, cluster):
                        break

    async def _inspect(self, source: RowSource) -> None:
        await source.listed.wait()
        await asyncio.sleep(_INSPECTED[source.kind.built_in])
        from core.kube.listings.inspection import inspections

        def rows() -> list[Any]:
            return [live.row for key in source.keys if (live := self._kept(key))]

        async for faults in inspections(source.kind, lambda: source.state, self._opened, rows):
            self._show_faults(source, faults)

    def _show_faults(self, source: RowSource, faults: Mapping[str, Health]) -> None:
        for key in source.keys:
            if (live := self._kept(key)) and live.fault != (fault := faults.get(live.row.metadata.uid)):
                self._replace(replace(live, fault=fault))
                self._changed.set()

    def _kept(self, key: str) -> LiveRow | None:
        """The row of a watched object."""
        return self.rows.get(key)

    def _replace(self, live: LiveRow) -> None:
        self.rows[live.key] = self._pending[live.key] = live

    def _adopt_origin(self, source: RowSource, cluster: Cluster) -> None:
        """Start over if the context now points to another cluster; the previous one's rows were not deleted there."""
        if source.origin not in ("", cluster.origin):
            for key in source.keys:
                self._remove(key)
            source.keys, source.state = set(), SourceState(source.state.cluster, source.state.namespace)
            self._sources_changed = True
            self._changed.set()
        source.origin = cluster.origin

    async def _adopt_kind(self, source: RowSource) -> bool:
        """Read the kind in the version that the cluster serves; returns False if it does not serve the kind."""
        if self._kind_of is None:
            return True
        try:
            source.kind = await self._kind_of(source.state.cluster)
        except Refusal as refusal:
            for key in set(source.keys):
                self._drop(source, key)
            source.state = SourceState(source.state.cluster, source.state.namespace, synced=True, trouble=str(refusal))
            self._sources_changed = True
            self._changed.set()
            return False
        source.path = _path(source.kind, source.state.namespace)
        return True

    def _deltas(self, cluster: Cluster, source: RowSource) -> AsyncGenerator[Delta[Any], None]:
        follow = watch_rows if "watch" in source.kind.verbs else poll_rows
        labels, fields = self.query.labels, self.query.fields
        return follow(cluster, source.path, source.form, labels=labels, fields=fields, retry_now=self._retry_now)

    async def _restrict_to_namespace(self, source: RowSource, cluster: Cluster) -> bool:
        """Read only the user's own namespace from now on, if the user may not read all of them."""
        if source.state.namespace or source.state.synced:
            return False
        try:
            namespace = await restricted_namespace(cluster, source.kind)
        except Trouble:
            return False
        if namespace:
            source.state = replace(source.state, namespace=namespace)
            source.path = _path(source.kind, namespace)
        return bool(namespace)

    async def _has_new_connection(self, source: RowSource, cluster: Cluster) -> bool:
        """Whether the connection settings have changed since the cluster was lost; False if unknown."""
        try:
            return await self._opened(source.state.cluster) is not cluster
        except Trouble:
            return False

    def _apply(self, source: RowSource, delta: Delta[Any]) -> None:
        if isinstance(delta, Added | Modified):
            self._put(source, delta.row)
        elif isinstance(delta, Deleted):
            self._drop(source, self._key(source, delta.row))
        elif isinstance(delta, Lost):
            self._mark_lost(source, delta.reason, delta.retry)
        else:
            self._synced(source)
        self._changed.set()

    def _put(self, source: RowSource, row: Any) -> None:
        key = self._key(source, row)
        source.keys.add(key)
        source.unseen.discard(key)
        if self._observer is not None and (previous := self.rows.get(key)) is not None:
            self._observer(source.state.cluster, source.kind, previous.row, row)
        self._keep(source, key, row)

    def _drop(self, source: RowSource, key: str) -> None:
        source.keys.discard(key)
        # With a selector, the object may only have ceased to match.
        unfiltered = not (self.query.labels or self.query.fields)
        if self._observer is not None and unfiltered and (previous := self.rows.get(key)) is not None:
            self._observer(source.state.cluster, source.kind, previous.row, None)
        self._remove(key)

    def _keep(self, source: RowSource, key: str, row: Any) -> None:
        """Show a new or changed object."""
        previous = self.rows.get(key)
        if previous is None or previous.row.metadata.resource_version != row.metadata.resource_version:
            fault = previous.fault if previous else None
            self._replace(LiveRow(key, source.state.cluster, source.kind, row, origin=source.origin, fault=fault))

    def _remove(self, key: str) -> None:
        """Remove an object that no longer exists."""
        if self.rows.pop(key, None) is not None:
            self._pending[key] = None

    def _synced(self, source: RowSource) -> None:
        """Remove the rows that the new list did not contain."""
        for key in source.unseen:
            self._drop(source, key)
        source.unseen = set()
        if isinstance(source.form, TableRows):
            self._reshape(source.form)
        source.state = SourceState(source.state.cluster, source.state.namespace, synced=True)
        self._sources_changed = True
        source.listed.set()

    def _reshape(self, form: TableRows) -> None:
        """Show the columns of all clusters, which may serve different versions."""
        forms = [form, *(source.form for source in self._sources if isinstance(source.form, TableRows))]
        shape = server_shape(self.kind, merged_columns([table.columns for table in forms]), self.rows.values())
        shape = with_path_columns(shape, self._paths)
        if [column.title for column in shape.columns] != [column.title for column in self.shape.columns]:
            self.shape, self._reshaped = shape, True

    def _mark_lost(self, source: RowSource, reason: str, pause: float) -> None:
        now = time.time()
        since = source.state.since or now
        source.state = replace(source.state, since=since, trouble=reason, retry=now + pause)
        self._sources_changed = True
        self._changed.set()

    async def _pause(self, seconds: float) -> None:
        self._retry_now.clear()
        try:
            async with asyncio.timeout(seconds):
                await self._retry_now.wait()
        except TimeoutError:
            return

    def _key(self, source: RowSource, row: Any) -> str:
        return f"{source.state.cluster}/{identity(row)}"


def _path(kind: Kind, namespace: str) -> str:
    return paths.collection(kind.version, kind.resource, namespace or None)
