"""The protocol that the steps of workloads implement, and a way to apply a few steps outside a run."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Protocol

from core.engine.changes import summarise
from core.engine.step import Change, Report, Step
from core.support.errors import Unsettled


class Reconciler(Protocol):
    """The probe and the apply of one step."""

    async def probe(self) -> Sequence[Change]: ...

    async def apply(self, changes: Sequence[Change], report: Report, /) -> None: ...


async def apply_steps(steps: Iterable[Step], report: Report) -> None:
    """Apply the steps that have changes, in the given order.

    Raises:
        Unsettled: a step still has changes after it was applied. Trouble: raised by a step.
    """
    for step in steps:
        if changes := await step.probe():
            await step.apply(changes, report)
            if remaining := await step.probe():
                raise Unsettled(f"still has changes: {summarise(remaining)}", where=step.target)
