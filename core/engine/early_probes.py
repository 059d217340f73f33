"""Probes that all start in parallel at the beginning, so that a run without changes is as fast as a plan."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence

from core.engine.step import Change, Graph, Step
from core.support.shared_requests import ignore_error

EarlyProbe = asyncio.Task[Sequence[Change] | None]


class EarlyProbes:
    """One early probe per step, except for steps that depend on a step with differences.

    Its result may replace the step's own first probe if none of the step's dependencies, direct or indirect, has
    changed since. The caller has to check that.
    """

    def __init__(self, graph: Graph) -> None:
        self._differing: set[str] = set()
        self._probes: dict[str, EarlyProbe] = {step.id: asyncio.create_task(self._probe(step)) for step in graph.steps}
        for probe in self._probes.values():
            probe.add_done_callback(ignore_error)

    def probe_of(self, step: Step) -> EarlyProbe:
        """The step's early probe; its result is None if it was skipped."""
        return self._probes[step.id]

    async def cancel(self, timeout: float) -> None:
        """Cancel the running probes and wait at most `timeout` seconds for them."""
        running = [probe for probe in self._probes.values() if probe.cancel()]
        if running:
            await asyncio.wait(running, timeout=timeout)

    async def _probe(self, step: Step) -> Sequence[Change] | None:
        if step.dependencies & self._differing:
            self._differing.add(step.id)
            return None
        try:
            changes = () if step.settled else await step.probe()
        except Exception:
            self._differing.add(step.id)
            raise
        if changes:
            self._differing.add(step.id)
        return changes
