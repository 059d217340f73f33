"""The interface of what watches a run from outside, and may hold back its end."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from contextlib import AbstractAsyncContextManager, nullcontext
from dataclasses import dataclass
from typing import Protocol

from core.engine.downtime import Downtime
from core.engine.step import Change, Report, Step

Show = Callable[[Sequence[Downtime], Sequence[str]], None]
"""Takes the downtimes so far, and the names of what the run's end is waiting for."""


@dataclass(frozen=True, slots=True)
class Verdict:
    """What a run has cost. With a `trouble` it has failed; it is `cut_short` if a cancellation ended the wait."""

    downtimes: tuple[Downtime, ...] = ()
    trouble: str = ""
    cut_short: bool = False


class Witness(Protocol):
    """No method raises an error of its own, and each ends in a bounded time."""

    def watching(self, report: Report, show: Show) -> AbstractAsyncContextManager[object]:
        """Entered under the lock, before the first graph is built."""
        ...

    def look(self) -> None:
        """Called whenever a graph has been built, before any of its steps begins."""
        ...

    def applying(self, step: Step, changes: Sequence[Change]) -> AbstractAsyncContextManager[object]:
        """Entered before a step changes anything, and left when it has."""
        ...

    async def conclude(self, impatient: asyncio.Event) -> Verdict:
        """Called after the last step; once `impatient` is set, it waits for nothing."""
        ...


class NoWitness:
    """The witness of a run that nobody watches."""

    def watching(self, report: Report, show: Show) -> AbstractAsyncContextManager[object]:
        return nullcontext()

    def look(self) -> None:
        pass

    def applying(self, step: Step, changes: Sequence[Change]) -> AbstractAsyncContextManager[object]:
        return nullcontext()

    async def conclude(self, impatient: asyncio.Event) -> Verdict:
        return Verdict()


NO_WITNESS: Witness = NoWitness()
