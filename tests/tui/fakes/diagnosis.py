"""Fake diagnoses."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from dataclasses import dataclass, field

from core.api.live.diagnosis import Diagnosis
from core.api.objects import Target
from core.support.errors import Trouble


@dataclass
class FakeDiagnosis:
    """Implements `DiagnosisApi`; `found` is by name, and `coming` the queue of later ones."""

    found: dict[str, Diagnosis] = field(default_factory=dict)
    coming: asyncio.Queue[Diagnosis | Trouble] = field(default_factory=asyncio.Queue)
    calls: list[tuple[object, ...]] = field(default_factory=list)

    async def explain(self, target: Target) -> Diagnosis:
        self.calls.append(("explain", target))
        return self.found.get(target.name) or Diagnosis(target, "good", f"{target.name} is healthy")

    async def follow(self, target: Target) -> AsyncIterator[Diagnosis]:
        yield await self.explain(target)
        while True:
            update = await self.coming.get()
            if isinstance(update, Trouble):
                raise update
            yield update
