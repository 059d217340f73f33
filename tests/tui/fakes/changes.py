"""A fake timeline with changes that tests control."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Sequence
from dataclasses import dataclass, field

from core.api.live.changes import ChangesQuery, Timeline, Version
from core.api.objects import Target


@dataclass
class FakeChanges:
    """Implements `ChangesApi`; `coming` is the queue of later timelines."""

    found: Timeline = field(default_factory=Timeline)
    coming: asyncio.Queue[Timeline] = field(default_factory=asyncio.Queue)
    known: list[Version] = field(default_factory=list)
    difference: str = ""
    calls: list[tuple[object, ...]] = field(default_factory=list)

    async def timeline(self, query: ChangesQuery) -> AsyncIterator[Timeline]:
        self.calls.append(("timeline", query))
        yield self.found
        while True:
            yield await self.coming.get()

    async def read(self, query: ChangesQuery) -> Timeline:
        return self.found

    async def versions(self, target: Target) -> Sequence[Version]:
        self.calls.append(("versions", target))
        return self.known

    async def compare(self, target: Target, version: str) -> str:
        self.calls.append(("compare", target, version))
        return self.difference
