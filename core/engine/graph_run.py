"""Runs a graph: each step starts as soon as its requirements are met."""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from types import MappingProxyType

from core.engine.consent import NOTHING_ACCEPTED, Consent
from core.engine.downtime import Downtime
from core.engine.early_probes import EarlyProbe, EarlyProbes
from core.engine.events import Outcome, RunState
from core.engine.execution import Execution, StepResult, conclude
from core.engine.journal import Journal
from core.engine.plan import describe_error
from core.engine.policy import Policy
from core.engine.step import Graph, Step
from core.engine.tracebacks import log_step_traceback
from core.engine.witness import NO_WITNESS, Witness

SUCCESSFUL: frozenset[Outcome] = frozenset(("done", "unchanged"))
NOT_STARTED = "not started: the run was cancelled"


@dataclass(frozen=True, slots=True)
class Failure:
    """A failed step; `text` is the error message."""

    step: str
    target: str
    title: str
    text: str


@dataclass(frozen=True, slots=True)
class Result:
    """The result of a run; `step_results` covers all graphs that ran, `trouble` is an error outside of steps."""

    state: RunState
    step_results: Mapping[str, StepResult] = field(default_factory=lambda: MappingProxyType({}))
    failed: tuple[Failure, ...] = ()
    trouble: str = ""
    downtimes: tuple[Downtime, ...] = ()

    @property
    def counts(self) -> dict[str, int]:
        """The number of steps by outcome."""
        return dict(Counter(step_result.outcome for step_result in self.step_results.values()))


class Runner:
    """Runs one graph once.

    All steps are probed at the beginning. A step is probed again before it runs if one of its dependencies has changed
    anything since. A failed step only blocks the steps that depend on it or are queued behind it. After `cancel` no
    step starts; running steps may finish within the policy's grace period and are then stopped, and the journal records
    what is partly applied. After `pause` no step starts until `resume`.
    """

    def __init__(
        self,
        journal: Journal,
        graph: Graph,
        policy: Policy | None = None,
        consent: Consent = NOTHING_ACCEPTED,
        witness: Witness = NO_WITNESS,
    ) -> None:
        self._journal = journal
        self._graph = graph
        self._consent = consent
        self._witness = witness
        self._policy = policy or Policy()
        self._cancelled = asyncio.Event()
        self._immediately = asyncio.Event()
        self._unpaused = asyncio.Event()
        self._unpaused.set()
        self._slots = asyncio.Semaphore(self._policy.concurrency)
        self._steps = {step.id: step for step in graph.steps}
        self._ended = {step.id: asyncio.Event() for step in graph.steps}
        self._step_results: dict[str, StepResult] = {}
        self._unchanged: set[str] = set()

    def cancel(self, immediately: bool = False) -> None:
        """Start no further steps; `immediately` ends the grace period of running steps, also in a second call."""
        self._cancelled.set()
        self._unpaused.set()
        if immediately:
            self._immediately.set()

    def pause(self) -> None:
        """Start no further steps until `resume`; running ones finish."""
        if not self._cancelled.is_set():
            self._unpaused.clear()

    def resume(self) -> None:
        self._unpaused.set()

    async def run(self) -> Result:
        """Run the graph to its end; errors in steps are never raised.

        If the calling task is cancelled, running steps are stopped immediately and recorded, and the cancellation is
        passed on.
        """
        early_probes = EarlyProbes(self._graph)
        tasks = {
            asyncio.create_task(self._run_step(step, early_probes), name=step.id): step for step in self._graph.steps
        }
        try:
            await self._wait_for_steps(set(tasks))
        except asyncio.CancelledError:
            self.cancel(immediately=True)
            await self._stop(set(tasks))
            raise
        finally:
            await early_probes.cancel(self._policy.abort)
            await self._abandon(tasks)
        return self._result()

    async def _wait_for_steps(self, tasks: set[asyncio.Task[None]]) -> None:
        if not tasks:
            return
        finished = asyncio.ensure_future(asyncio.wait(tasks))
        stop = asyncio.ensure_future(self._stop_when_cancelled(tasks))
        try:
            await asyncio.wait({finished, stop}, return_when=asyncio.FIRST_COMPLETED)
        finally:
            finished.cancel()
            stop.cancel()

    async def _stop_when_cancelled(self, tasks: set[asyncio.Task[None]]) -> None:
        await self._cancelled.wait()
        immediately = asyncio.ensure_future(self._immediately.wait())
        finished = asyncio.ensure_future(asyncio.wait(tasks))
        try:
            await asyncio.wait({immediately, finished}, timeout=self._policy.grace, return_when=asyncio.FIRST_COMPLETED)
        finally:
            immediately.cancel()
            finished.cancel()
        await self._stop(tasks)

    async def _stop(self, tasks: set[asyncio.Task[None]]) -> None:
        for task in tasks:
            task.cancel()
        if tasks:
            await asyncio.wait(tasks, timeout=self._policy.abort)

    async def _abandon(self, tasks: Mapping[asyncio.Task[None], Step]) -> None:
        """Record the steps that did not stop when they were cancelled."""
        for task, step in tasks.items():
            if not task.done():
                text = f"{step.target} {step.phase}: did not stop within {self._policy.abort:.0f} s after the cancel"
                self._step_results[step.id] = await conclude(self._journal, step, StepResult("cancelled", text))

    async def _run_step(self, step: Step, early_probes: EarlyProbes) -> None:
        try:
            self._step_results[step.id] = await self._outcome(step, early_probes)
        except asyncio.CancelledError:
            self._step_results[step.id] = await conclude(self._journal, step, StepResult("skipped", NOT_STARTED))
        except Exception as error:
            # The step could not be recorded. Finish it anyway, because others wait for it.
            where = log_step_traceback(self._journal.store.home, self._journal.deployment, step.id, error)
            self._step_results[step.id] = StepResult("failed", f"{describe_error(error)} – {where}")
        finally:
            self._ended[step.id].set()

    async def _outcome(self, step: Step, early_probes: EarlyProbes) -> StepResult:
        for dependency in sorted(step.dependencies):
            await self._ended[dependency].wait()
        is_early_probe_valid = step.dependencies <= self._unchanged
        early_probe = early_probes.probe_of(step) if is_early_probe_valid else None
        reason = self._reason_to_skip(step.requires)
        if step.behind and not reason:
            early_probe = early_probe or asyncio.ensure_future(step.probe())
            if await self._has_changes(step, early_probe):
                early_probe, reason = None, await self._wait_in_queue(step)
        if reason:
            return await conclude(self._journal, step, StepResult("skipped", reason))
        async with self._slots:
            await self._unpaused.wait()
            if self._cancelled.is_set():
                return await conclude(self._journal, step, StepResult("skipped", NOT_STARTED))
            step_result = await Execution(
                step, self._journal, self._policy, self._cancelled, early_probe, self._consent, self._witness
            ).run()
            if is_early_probe_valid and step_result.outcome == "unchanged":
                self._unchanged.add(step.id)
            return step_result

    async def _has_changes(self, step: Step, probe: EarlyProbe) -> bool:
        """Whether a step has changes and so must wait in the queue; True if its probe fails."""
        try:
            async with asyncio.timeout(step.deadline):
                changes = await probe
                return bool(await step.probe() if changes is None else changes)
        except Exception:
            return True

    async def _wait_in_queue(self, step: Step) -> str:
        """Wait for all steps queued ahead of this one; returns why it must not start, or "" if it may."""
        pending, seen = list(step.behind), set(step.behind)
        while pending:
            predecessor = pending.pop()
            await self._ended[predecessor].wait()
            if reason := self._reason_to_skip({predecessor}):
                return reason
            predecessors = self._steps[predecessor].behind - seen
            pending += predecessors
            seen |= predecessors
        return ""

    def _reason_to_skip(self, dependencies: Collection[str]) -> str:
        """Why a step that needs others must not start: those that failed, or the cancellation; "" if it may start."""
        step_results = [(dependency, self._step_results[dependency]) for dependency in sorted(dependencies)]
        failed = [dependency for dependency, step_result in step_results if step_result.outcome == "failed"]
        if failed:
            return f"not started: {', '.join(failed)} failed"
        inherited = [step_result.text for _, step_result in step_results if step_result.outcome == "skipped"]
        if inherited:
            return inherited[0]
        return "" if all(step_result.outcome in SUCCESSFUL for _, step_result in step_results) else NOT_STARTED

    def _result(self) -> Result:
        step_results = {step.id: self._step_results[step.id] for step in self._graph.steps}
        failed = tuple(
            Failure(step.id, step.target, step.title, step_results[step.id].text)
            for step in self._graph.steps
            if step_results[step.id].outcome == "failed"
        )
        return Result(self._state(step_results), MappingProxyType(step_results), failed)

    def _state(self, step_results: Mapping[str, StepResult]) -> RunState:
        was_cancelled = any(
            step_result.outcome == "cancelled" or step_result.text == NOT_STARTED
            for step_result in step_results.values()
        )
        if was_cancelled:
            return "cancelled"
        return (
            "failed" if any(step_result.outcome == "failed" for step_result in step_results.values()) else "succeeded"
        )
