"""Lists of a cluster's objects, shared by the steps of all its pods to avoid requests for single objects."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence
from typing import Any, TypeVar

from core.kube.client.api import Cluster
from core.support.shared_requests import SharedRequest

Row = TypeVar("Row")


class SharedLists:
    """Lists of one cluster's objects; concurrent callers share one request. `cluster` opens the cluster."""

    def __init__(self, cluster: Callable[[], Awaitable[Cluster]]) -> None:
        self._cluster = cluster
        self._requests: dict[tuple[Any, ...], SharedRequest[Any]] = {}

    async def rows(self, path: str, row: type[Row], labels: str = "") -> Sequence[Row]:
        """The rows of a collection that match the selector."""

        async def fetch() -> Sequence[Row]:
            return await (await self._cluster()).list(path, row, labels=labels)

        rows: Sequence[Row] = await self._shared_request((path, row, labels), fetch).answer()
        return rows

    def _shared_request(self, key: tuple[Any, ...], fetch: Callable[[], Awaitable[Any]]) -> SharedRequest[Any]:
        return self._requests.setdefault(key, SharedRequest(fetch))
