"""The live table of a tree: one watch for each kind and namespace, however many workloads there are."""

from __future__ import annotations

import asyncio
import time
from collections.abc import AsyncGenerator, Sequence
from dataclasses import replace
from typing import Any

from core.agent.common.periods import age_text
from core.api.live.derived import CONTAINERS
from core.api.objects import ClusterRef, Kind
from core.api.tables import Column, Health, LiveRow, TableChanged, TableQuery, TableShape
from core.kube.client.decoding import TableRows
from core.kube.client.selector_filter import selector_filter
from core.kube.client.watch import Delta, Lost
from core.kube.listings.listing import FLUSH_SECONDS, ClusterOpener, Listing, RowSource
from core.kube.tables.columns import text
from core.kube.tables.kinds import (
    CLAIM,
    CONFIG_MAP,
    CRON_JOB,
    DAEMON_SET,
    DEPLOYMENT,
    INGRESS,
    JOB,
    POD,
    REPLICA_SET,
    REPLICATION_CONTROLLER,
    SECRET,
    SERVICE,
    STATEFUL_SET,
    typed_kind,
)
from core.kube.tables.server import server_shape
from core.kube.trees import containers
from core.kube.trees.building import TreeBuilder
from core.kube.trees.index import Index, IndexedObject
from core.kube.trees.linked import SERVICE_ACCOUNT, Linked, LinkedRows

WORKLOADS = (DEPLOYMENT, STATEFUL_SET, DAEMON_SET, CRON_JOB, JOB, REPLICA_SET, REPLICATION_CONTROLLER, POD)
"""What a tree of a whole namespace begins with, unless something else in it owns the object."""

_RELATED = (SERVICE, INGRESS, CONFIG_MAP, SECRET, CLAIM, SERVICE_ACCOUNT)
"""The kinds that route to pods or that pods use; a user who may not list one of them sees the rest of the tree."""

_OWNED = {
    DEPLOYMENT: (REPLICA_SET, POD),
    CRON_JOB: (JOB, POD),
    **dict.fromkeys((STATEFUL_SET, DAEMON_SET, JOB, REPLICA_SET, REPLICATION_CONTROLLER, SERVICE, INGRESS), (POD,)),
    POD: (),
}
"""The kinds between an object and its containers; a custom resource may own any workload."""

_SLICE = 200
"""The number of lines built before yielding to the event loop."""

_PAUSE_FACTOR = 5
"""The pause before a tree is rebuilt, as a multiple of the time that building it took."""


class TreeListing(Listing):
    """The trees of all objects of some kinds that match the selectors of the query."""

    def __init__(self, query: TableQuery, roots: Sequence[Kind], open_cluster: ClusterOpener) -> None:
        self._roots = roots
        below = [kind for root in roots for kind in _OWNED.get(root, WORKLOADS)]
        self._kinds = tuple(dict.fromkeys((*roots, *below, *_RELATED)))
        self._matches = selector_filter(query.labels, query.fields)
        self._index = Index()
        self._shapes: dict[str, TableShape] = {}
        self._listed: set[tuple[ClusterRef, str, str]] = set()
        self._builder = TreeBuilder(self._index, self._shape_of, self._is_listed)
        whole = roots[0] if len(roots) == 1 else Kind("Workload", "workloads", "")
        # The selectors choose the roots: what is below them has other names and labels.
        super().__init__(
            replace(query, labels="", fields=""), replace(whole, version="tree/v1", short=()), open_cluster
        )
        self.shape = TableShape(self.kind, _COLUMNS, _health, containers.reserved_by, tree=True)

    def _open_sources(self) -> list[RowSource]:
        places = [(ref, name) for ref in self.query.clusters for name in self._namespaces()]
        return [self._source(kind, ref, name) for ref, name in places for kind in self._kinds]

    def _source(self, kind: Kind, ref: ClusterRef, namespace: str) -> RowSource:
        source = super()._source(kind, ref, namespace)
        typed = typed_kind(kind)
        if typed is not None and kind in _OWNED:
            source.form = LinkedRows(containers.DetailedPodRow if kind is POD else typed.row)
        return source

    async def changes(self) -> AsyncGenerator[TableChanged, None]:
        """The lines that changed, with pauses that grow with the tree."""
        self.rows = {}
        while True:
            self._changed.clear()
            started = time.perf_counter()
            rows = await self._build()
            before, self.rows = self.rows, rows
            new = tuple(row for key, row in rows.items() if before.get(key) != row)
            yield TableChanged(new, tuple(key for key in before if key not in rows), False, True)
            await asyncio.sleep(max(FLUSH_SECONDS, _PAUSE_FACTOR * (time.perf_counter() - started)))
            await self._changed.wait()

    async def _build(self) -> dict[str, LiveRow]:
        if any(not source.state.synced and source.state.since is None for source in self._sources):
            # Half a tree would call objects missing that are only not read yet.
            return {}
        rows: dict[str, LiveRow] = {}
        for row in self._builder.lines(self._roots, self._matches):
            rows[row.key] = row
            if len(rows) % _SLICE == 0:
                await asyncio.sleep(0)
        return rows

    def _keep(self, source: RowSource, key: str, row: Any) -> None:
        linked = row if isinstance(row, Linked) else None
        live = LiveRow(key, source.state.cluster, source.kind, linked.row if linked else row, origin=source.origin)
        live = replace(live, fault=previous.fault) if (previous := self._kept(key)) else live
        self._index.put(IndexedObject(live, linked.references, linked.labels) if linked else IndexedObject(live))

    def _kept(self, key: str) -> LiveRow | None:
        return entry.live if (entry := self._index.get(key)) else None

    def _replace(self, live: LiveRow) -> None:
        if entry := self._index.get(live.key):
            self._index.put(replace(entry, live=live))

    def _remove(self, key: str) -> None:
        self._index.remove(key)

    def _reshape(self, form: TableRows) -> None:
        """The columns are the same for all kinds."""

    def _synced(self, source: RowSource) -> None:
        super()._synced(source)
        self._listed.add(_place(source))
        if isinstance(source.form, TableRows):
            self._shapes[source.kind.id] = server_shape(source.kind, source.form.columns)

    def _apply(self, source: RowSource, delta: Delta[Any]) -> None:
        super()._apply(source, delta)
        if isinstance(delta, Lost) and delta.forbidden and source.kind in _RELATED:
            self._listed.discard(_place(source))
            source.state = replace(source.state, synced=True, since=None, trouble="", retry=None)

    def _is_listed(self, near: LiveRow, kind: Kind) -> bool:
        places = ((near.cluster, kind.id, namespace) for namespace in ("", near.namespace))
        return not self._listed.isdisjoint(places)

    def _shape_of(self, kind: Kind) -> TableShape:
        typed = typed_kind(kind)
        return typed.shape if typed is not None else self._shapes.get(kind.id) or server_shape(kind, ())


def _place(source: RowSource) -> tuple[ClusterRef, str, str]:
    return source.state.cluster, source.kind.id, source.state.namespace


def _health(live: Any) -> Health:
    health: Health = live.health
    return health


def _text(title: str, field: str) -> Column:
    return Column(title, lambda live, now: str(getattr(live, field)), lambda live: (getattr(live, field),))


def _age(live: Any, now: float) -> str:
    return "" if live.began is None else age_text(max(0, int(now - live.began)))


def _seconds(live: Any, now: float) -> float | None:
    return None if live.began is None else now - live.began


_IDENTITY = (_text("NAME", "name"), _text("KIND", "what"), _text("NAMESPACE", "namespace"))
_STATUS = _text("STATUS", "status")
_AGE = Column("AGE", _age, lambda live: (_seconds(live, 0) or 0,), right=True, ages=True, amount=_seconds, seconds=True)
_COLUMNS = (
    *_IDENTITY,
    _STATUS,
    _AGE,
    _text("NOTE", "note"),
    *(replace(column, wide=True) for column in containers.SETTINGS),
)


def containers_shape(*, one_pod: bool) -> TableShape:
    """The shape of the table that lists only containers."""
    pod = () if one_pod else (text("POD", lambda row: str(row.metadata.name)),)
    columns = (*_IDENTITY, *pod, _STATUS, containers.RESTARTS, _AGE, *containers.SETTINGS, containers.IMAGE)
    return TableShape(CONTAINERS, columns, _health, containers.reserved_by)
