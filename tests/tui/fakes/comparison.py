"""Fake searches and comparisons with results that tests control."""

from __future__ import annotations

from collections.abc import AsyncIterator
from dataclasses import dataclass, field

from core.api.live.comparison import NamespaceProgress, NamespaceRef, ObjectComparison
from core.api.live.search import SearchProgress, SearchQuery
from core.api.objects import Target
from core.support.errors import Trouble


@dataclass
class FakeSearch:
    """Implements `SearchApi`."""

    results: list[SearchProgress] = field(default_factory=list)
    calls: list[tuple[object, ...]] = field(default_factory=list)

    async def find(self, query: SearchQuery) -> AsyncIterator[SearchProgress]:
        self.calls.append(("find", query))
        for progress in self.results:
            yield progress


@dataclass
class FakeComparison:
    """Implements `ComparisonApi`; `failure` is raised by every method."""

    compared: ObjectComparison = field(default_factory=lambda: ObjectComparison("", "", "", "", ()))
    results: list[NamespaceProgress] = field(default_factory=list)
    calls: list[tuple[object, ...]] = field(default_factory=list)
    failure: Trouble | None = None

    async def objects(self, left: Target, right: Target, *, status: bool = False) -> ObjectComparison:
        self._call("compare", left, right, status)
        return self.compared

    async def applied(self, target: Target) -> ObjectComparison:
        self._call("applied", target)
        return self.compared

    async def namespaces(self, left: NamespaceRef, right: NamespaceRef) -> AsyncIterator[NamespaceProgress]:
        self._call("namespaces", left, right)
        for progress in self.results:
            yield progress

    def _call(self, *call: object) -> None:
        self.calls.append(call)
        if self.failure is not None:
            raise self.failure
