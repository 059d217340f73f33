"""Determines what a run would change, by probing only."""

from __future__ import annotations

import asyncio
from dataclasses import dataclass, replace

from core.engine.consent import LOSS_PROBE_TIMEOUT, losses_of, unknown_loss
from core.engine.step import Change, Graph, Loss, Step
from core.support.errors import Refusal, Trouble
from core.support.redact import redact


@dataclass(frozen=True, slots=True)
class PlannedStep:
    """A step with the changes found by its probe, its advice and its losses.

    `trouble` says why one of these could not be determined; `refused` is true if the cause was a `Refusal`.
    """

    step: Step
    changes: tuple[Change, ...] = ()
    trouble: str = ""
    advice: tuple[str, ...] = ()
    losses: tuple[Loss, ...] = ()
    refused: bool = False


MAX_PARALLEL_PROBES = 256
"""Maximum number of parallel probes. Connections to machines and APIs have their own limits, and simultaneous probes of
one machine share one request.
"""


async def plan(graph: Graph, limit: int = MAX_PARALLEL_PROBES) -> list[PlannedStep]:
    """Probe all steps, at most `limit` in parallel, without changing anything; returns them in the graph's order."""
    slots = asyncio.Semaphore(limit)
    async with asyncio.TaskGroup() as group:
        tasks = [group.create_task(_plan_step(step, slots)) for step in graph.steps]
    return [task.result() for task in tasks]


async def plan_losses(graph: Graph) -> list[PlannedStep]:
    """The plan of only those steps that can lose something.

    A hanging probe times out early: the run may be what repairs its API, and it checks the step's losses again.
    """
    destructive = (step for step in graph.steps if step.losses)
    with_short_deadline = tuple(
        replace(step, advice=None, deadline=min(step.deadline, LOSS_PROBE_TIMEOUT)) for step in destructive
    )
    return await plan(Graph(with_short_deadline))


async def _plan_step(step: Step, slots: asyncio.Semaphore) -> PlannedStep:
    changes: tuple[Change, ...] = ()
    async with slots:
        try:
            async with asyncio.timeout(step.deadline) as deadline:
                changes = tuple(await step.probe())
                advice = tuple(await step.advice()) if changes and step.advice else ()
                losses = await losses_of(step) if changes else ()
                return PlannedStep(step, changes, advice=advice, losses=losses)
        except Exception as error:
            timeout_text = f"the probe did not finish within {step.deadline:.0f} s"
            trouble = timeout_text if deadline.expired() else describe_error(error)
            losses = (unknown_loss(step, trouble),) if step.removes else ()
            return PlannedStep(step, changes, trouble, losses=losses, refused=isinstance(error, Refusal))


def describe_error(error: BaseException) -> str:
    """The message of an error, preceded by its type unless it is `Trouble`."""
    if isinstance(error, Trouble):
        return redact(str(error))
    return redact(f"{type(error).__name__}: {error}" if str(error) else type(error).__name__)
