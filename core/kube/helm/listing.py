"""The live table of Helm releases, from the labels of the objects in which Helm keeps them."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import replace
from datetime import UTC, datetime
from typing import Any

import msgspec

from core.api.live.releases import RELEASE
from core.api.objects import Kind
from core.api.tables import LiveRow, TableQuery
from core.kube.client import paths
from core.kube.client.decoding import TableRows
from core.kube.helm.storage import OWNER_SELECTOR, STORAGE_KINDS, Head, parse_time, read_head, storage_name
from core.kube.helm.table import SHAPE, ReleaseRow
from core.kube.listings.listing import ClusterOpener, Listing, RowSource
from core.kube.rows import Metadata
from core.support.errors import Trouble

_READERS = 4
"""How many charts are read at once; each takes a connection of its own."""


class ReleaseListing(Listing):
    """Reads only the metadata of all revisions, and the beginning of each latest one for its chart."""

    def __init__(self, query: TableQuery, open_cluster: ClusterOpener) -> None:
        labels = ",".join(filter(None, (OWNER_SELECTOR, query.labels)))
        super().__init__(replace(query, labels=labels), RELEASE, open_cluster)
        self.shape = SHAPE
        self._revisions: dict[str, dict[str, LiveRow]] = {}
        self._releases: dict[str, str] = {}
        self._heads: dict[str, Head] = {}
        self._unread: asyncio.Queue[str] = asyncio.Queue()

    @asynccontextmanager
    async def running(self) -> AsyncIterator[Listing]:
        """Keep the rows current inside the block."""
        readers = [asyncio.create_task(self._read_charts()) for _ in range(_READERS)]
        try:
            async with super().running():
                yield self
        finally:
            for reader in readers:
                reader.cancel()
            await asyncio.gather(*readers, return_exceptions=True)

    def _open_sources(self) -> list[RowSource]:
        places = [(ref, name) for ref in self.query.clusters for name in self._namespaces()]
        return [self._source(kind, ref, name) for ref, name in places for kind in STORAGE_KINDS]

    def _reshape(self, form: TableRows) -> None:
        """The columns are Helm's, not those of Secrets."""

    def _keep(self, source: RowSource, key: str, row: Any) -> None:
        release_row = _release_row(source.kind, row.metadata)
        if release_row is None:
            return
        release = f"{source.state.cluster}/{release_row.metadata.namespace}/{release_row.metadata.name}"
        live = LiveRow(release, source.state.cluster, RELEASE, release_row, origin=source.origin)
        self._releases[key] = release
        self._revisions.setdefault(release, {})[key] = live
        shown = self.rows.get(release)
        if shown is None or release_row.revision >= shown.row.revision:
            self._show(live)

    def _remove(self, key: str) -> None:
        release = self._releases.pop(key, "")
        revisions = self._revisions.get(release, {})
        removed = revisions.pop(key, None)
        if removed is None or self.rows[release].row.revision != removed.row.revision:
            return
        if revisions:
            self._show(max(revisions.values(), key=lambda live: int(live.row.revision)))
        else:
            del self._revisions[release]
            super()._remove(release)

    def _show(self, live: LiveRow) -> None:
        """Show a release in this revision, with its chart as soon as that is known."""
        head = self._heads.get(live.row.metadata.uid)
        if head is None:
            self._unread.put_nowait(live.key)
        else:
            live = replace(live, row=_with_head(live.row, head))
        self.rows[live.key] = self._pending[live.key] = live
        self._changed.set()

    async def _read_charts(self) -> None:
        while True:
            live = self.rows.get(await self._unread.get())
            if live is None or live.row.metadata.uid in self._heads:
                continue
            row: ReleaseRow = live.row
            name = storage_name(row.metadata.name, row.revision)
            path = paths.item(row.stored.version, row.stored.resource, row.metadata.namespace, name)
            try:
                head = await read_head(await self._opened(live.cluster), row.stored, path)
            except Trouble:
                # The release stays without a chart until it changes; if the cluster is lost, its source says so.
                continue
            self._heads[row.metadata.uid] = head
            if (current := self.rows.get(live.key)) is not None:
                self._show(current)


def _release_row(stored: Kind, metadata: Metadata) -> ReleaseRow | None:
    """The release in the labels of a Secret or ConfigMap; None if somebody else uses the label `owner`.

    Helm sets the time of the last change as `modifiedAt`, and before that `createdAt` (pkg/storage/driver/secrets.go).
    """
    labels = metadata.labels
    name, version = labels.get("name", ""), labels.get("version", "")
    if not name or not version.isdecimal():
        return None
    seconds = labels.get("modifiedAt") or labels.get("createdAt") or ""
    updated = datetime.fromtimestamp(int(seconds), UTC) if seconds.isdecimal() else metadata.creation_timestamp
    renamed = msgspec.structs.replace(metadata, name=name)
    return ReleaseRow(renamed, int(version), labels.get("status", "unknown"), updated, stored)


def _with_head(row: ReleaseRow, head: Head) -> ReleaseRow:
    updated = parse_time(head.info.last_deployed) or row.updated
    return msgspec.structs.replace(
        row, updated=updated, chart=head.chart.title, app_version=head.chart.app_version or "-"
    )
