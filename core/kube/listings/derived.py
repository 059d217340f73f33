"""Live tables whose rows are computed from the watched objects."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any

from core.api.objects import Kind
from core.api.tables import LiveRow, TableChanged
from core.kube.listings.listing import Listing, RowSource
from core.kube.tables.kinds import REPLICA_SET


class DerivedListing(Listing):
    """Watches several kinds, and derives all rows anew for each batch of changes."""

    def _watched_kinds(self) -> Sequence[Kind]:
        raise NotImplementedError

    def _derive(self) -> Iterable[LiveRow]:
        raise NotImplementedError

    def _open_sources(self) -> list[RowSource]:
        self._objects: dict[str, LiveRow] = {}
        places = [(ref, name) for ref in self.query.clusters for name in self._namespaces()]
        return [self._source(kind, ref, name) for ref, name in places for kind in self._watched_kinds()]

    def _of_kind(self, kind: Kind) -> list[LiveRow]:
        return [live for live in self._objects.values() if live.kind.resource == kind.resource]

    def _keep(self, source: RowSource, key: str, row: Any) -> None:
        fault = previous.fault if (previous := self._objects.get(key)) else None
        self._replace(LiveRow(key, source.state.cluster, source.kind, row, origin=source.origin, fault=fault))

    def _kept(self, key: str) -> LiveRow | None:
        return self._objects.get(key)

    def _replace(self, live: LiveRow) -> None:
        self._objects[live.key] = live

    def _remove(self, key: str) -> None:
        self._objects.pop(key, None)

    def _batch(self) -> TableChanged:
        # Rows from half of a cluster's lists would be wrong, not only incomplete.
        loading = {state.cluster for state in self.sources if not state.synced and state.since is None}
        before, self.rows = self.rows, {row.key: row for row in self._derive() if row.cluster not in loading}
        self._pending |= dict.fromkeys(before.keys() - self.rows.keys())
        self._pending |= {
            key: row for key, row in self.rows.items() if (old := before.get(key)) is not row and old != row
        }
        return super()._batch()


class RelatedListing(DerivedListing):
    """Lists the objects that match the query's owner and names, which no API server can select by."""

    def _watched_kinds(self) -> Sequence[Kind]:
        return (self.kind, REPLICA_SET) if self.query.through_replica_sets else (self.kind,)

    def _derive(self) -> Iterable[LiveRow]:
        names, owners = self.query.names, {self.query.owner}
        rows = [live for live in self._of_kind(self.kind) if not names or live.name in names]
        if not self.query.owner or self._lacks_replica_sets:
            return rows
        if self.query.through_replica_sets:
            owners = {live.row.metadata.uid for live in self._of_kind(REPLICA_SET) if is_owned(live, owners)}
        return [live for live in rows if is_owned(live, owners)]

    @property
    def _lacks_replica_sets(self) -> bool:
        """Whether the ReplicaSets could not be listed.

        A user who may not list them sees all pods that match the selector, below the error from that source.
        """
        return any(source.kind is REPLICA_SET and not source.state.synced for source in self._sources)


def is_owned(live: LiveRow, uids: set[str]) -> bool:
    """Whether an object has an owner with one of these uids."""
    return any(owner.uid in uids for owner in live.row.metadata.owner_references)
