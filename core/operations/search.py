"""The implementation of the search over all kinds."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncGenerator, Sequence
from dataclasses import dataclass, field

from core.api.live.declared_kinds import importance, is_record
from core.api.live.search import SearchHit, SearchProgress, SearchQuery, Unread
from core.api.objects import ClusterRef, Kind
from core.kube.authorization.namespace_scope import restricted_namespace
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.client.decoding import TableRows
from core.kube.client.errors import Forbidden
from core.kube.search import search_rows
from core.operations.connections import ClusterConnections
from core.support.errors import Trouble

_CLUSTERS = 4
"""The number of clusters that are searched at once; each answers several requests at once."""


class Search:
    """Implements `SearchApi`: lists every kind as a table, which has no values of Secrets."""

    def __init__(self, connections: ClusterConnections) -> None:
        self._connections = connections

    async def find(self, query: SearchQuery) -> AsyncGenerator[SearchProgress, None]:
        running = _RunningSearch(self._connections, query)
        task = asyncio.create_task(running.search_clusters())
        try:
            while (progress := await running.results.get()) is not None:
                yield progress
            await task
        finally:
            task.cancel()
            await asyncio.gather(task, return_exceptions=True)


@dataclass(slots=True)
class _RunningSearch:
    """A search in progress; its results end with None."""

    connections: ClusterConnections
    query: SearchQuery
    results: asyncio.Queue[SearchProgress | None] = field(default_factory=asyncio.Queue)
    asked: int = 0
    answered: int = 0

    async def search_clusters(self) -> None:
        """Search every cluster, a few at a time."""
        gate = asyncio.Semaphore(_CLUSTERS)

        async def search(ref: ClusterRef) -> None:
            async with gate:
                await self._search_cluster(ref)

        try:
            async with asyncio.TaskGroup() as group:
                for ref in self.query.clusters:
                    group.create_task(search(ref))
        finally:
            self.results.put_nowait(None)

    async def _search_cluster(self, ref: ClusterRef) -> None:
        try:
            client = await self.connections.client(ref)
            only = "" if self.query.namespaces else await restricted_namespace(client.cluster)
            namespaces = (only,) if only else self.query.namespaces
            kinds = [kind for kind in await client.kinds.all() if _is_searched(kind, namespaces)]
        except Trouble as trouble:
            self._report((), Unread(ref, "", str(trouble)))
            return
        places = [(kind, name) for kind in sorted(kinds, key=importance) for name in namespaces or ("",)]
        self.asked += len(places)
        async with asyncio.TaskGroup() as group:
            searches = [group.create_task(self._search_kind(client.cluster, ref, *place)) for place in places]
        refusals = [task.result() for task in searches]
        if refusals and all(refusals):
            self._report((), Unread(ref, "", str(refusals[0])))

    async def _search_kind(self, cluster: Cluster, ref: ClusterRef, kind: Kind, namespace: str) -> Forbidden | None:
        """Search one list; returns the refusal if the user may not read it, which is normal for some kinds."""
        form, path = TableRows(), paths.collection(kind.version, kind.resource, namespace or None)
        try:
            async for rows, _ in cluster.pages(path, form):
                if hits := search_rows(self.query.text, rows, form.columns, kind, ref):
                    self._report(hits)
        except Forbidden as refusal:
            self.answered += 1
            self._report(())
            return refusal
        except Trouble as trouble:
            self.answered += 1
            self._report((), Unread(ref, kind.id, str(trouble)))
        else:
            self.answered += 1
            self._report(())
        return None

    def _report(self, hits: Sequence[SearchHit], *unread: Unread) -> None:
        self.results.put_nowait(SearchProgress(tuple(hits), self.answered, self.asked, unread))


def _is_searched(kind: Kind, namespaces: Sequence[str]) -> bool:
    return not is_record(kind) and (kind.namespaced or not namespaces)
