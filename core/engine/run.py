"""Runs one deployment: locks the environment and runs its stages, each with a graph built after the previous stage."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress
from dataclasses import asdict, dataclass, replace
from types import MappingProxyType

from core.engine.bus import Bus
from core.engine.consent import NOTHING_ACCEPTED, Consent
from core.engine.downtime import Downtime
from core.engine.events import (
    DowntimeMeasured,
    RunCancelled,
    RunFinished,
    RunPaused,
    RunResumed,
    RunStarted,
    StageStarted,
    StepInfo,
)
from core.engine.graph_run import Result, Runner
from core.engine.journal import Journal
from core.engine.lock import BEAT_SECONDS, Lock, acquire
from core.engine.plan import describe_error
from core.engine.policy import Policy
from core.engine.report_context import reporting_to
from core.engine.run_socket import RunSocket
from core.engine.step import Graph, Level, Report
from core.engine.tracebacks import log_step_traceback
from core.engine.witness import NO_WITNESS, Witness
from core.store import Deployment, Draft, Store
from core.store.downtime import save_downtime
from core.support.errors import Trouble

Stage = Callable[[Report], Awaitable[Graph]]


@dataclass(frozen=True, slots=True)
class RunRequest:
    """What to run: the name of the action, the document to deploy, and its origin.

    `base` is the environment's version that the document is based on, or None to deploy without a check; a `draft` has
    its own. `deleting` marks a run that destroys the environment. `owner` defaults to the store's caller.

    `prepare` makes the last checks and the first writes of a command. It is called under the lock, just before the run
    is recorded and in the same transaction: if either is refused, the database stays as it was.
    """

    environment: str
    action: str
    document: str
    base: int | None = None
    draft: Draft | None = None
    deleting: bool = False
    owner: str | None = None
    prepare: Callable[[], None] = lambda: None


class Run:
    """A run that can be paused and cancelled; `execute` may only be called once."""

    def __init__(
        self,
        store: Store,
        request: RunRequest,
        stages: Sequence[Stage],
        bus: Bus | None = None,
        policy: Policy | None = None,
    ) -> None:
        self._store = store
        self._request = request
        self._stages = tuple(stages)
        self._policy = policy or Policy()
        self.bus = bus or Bus()
        self._consent = NOTHING_ACCEPTED
        self._witness = NO_WITNESS
        self._impatient = asyncio.Event()
        self._reason = ""
        self._immediately = False
        self._paused = False
        self._journal: Journal | None = None
        self._runner: Runner | None = None
        self._building: asyncio.Future[Graph] | None = None

    def cancel(self, reason: str = "cancelled by the operator", immediately: bool = False) -> None:
        """Start no further steps; running steps get the policy's grace period, which a second call ends.

        Must be called in the run's event loop, for example from one of its signal handlers.
        """
        self._immediately = self._immediately or immediately or bool(self._reason)
        self._impatient.set()
        if not self._reason:
            self._reason = reason
            grace = 0.0 if self._immediately else self._policy.grace
            self.bus.publish(RunCancelled(time=self._policy.now(), reason=reason, grace=grace))
        if self._building is not None:
            self._building.cancel()  # building a graph changes nothing
        if self._runner is not None:
            self._runner.cancel(self._immediately)

    def pause(self, reason: str = "paused by the operator") -> None:
        """Start no further steps until `resume`; must be called in the run's event loop, as `cancel`."""
        if not self._paused and not self._reason:
            self._set_paused(True, f"{reason}: running steps end, no other one starts until the run is resumed")
        self.bus.publish(RunPaused(time=self._policy.now(), reason=reason))

    def resume(self, reason: str = "resumed by the operator") -> None:
        """Continue after a pause."""
        if self._paused:
            self._set_paused(False, reason)
        self.bus.publish(RunResumed(time=self._policy.now(), reason=reason))

    def _set_paused(self, paused: bool, text: str) -> None:
        self._paused = paused
        self._store.environments.mark_paused(self._request.environment, paused)
        if self._journal is not None:
            self._journal.line("", text, "warning" if paused else "info")
        if self._runner is not None:
            (self._runner.pause if paused else self._runner.resume)()

    async def execute(self, consent: Consent = NOTHING_ACCEPTED, witness: Witness = NO_WITNESS) -> Result:
        """Run all stages; when this returns or raises, the result is stored and the lock is released.

        A step fails before it loses more than `consent` allows. The run succeeds only if the `witness` agrees.

        Raises:
            Refusal: another run is active, or the document is outdated. Nothing is recorded in that case.
            Trouble: the database or the run's socket is not usable.
        """
        request, self._consent, self._witness = self._request, consent, witness
        lock = acquire(self._store, request.environment, request.owner)
        try:
            with self._store.transaction():
                request.prepare()
                deployment = self._begin()
            return await self._run_locked(lock, deployment)
        finally:
            lock.release()
            await self.bus.close()

    def _begin(self) -> Deployment:
        request = self._request
        return self._store.deployments.begin(
            request.environment,
            request.action,
            request.document,
            request.owner or self._store.caller,
            base=request.base,
            draft=request.draft,
            deleting=request.deleting,
        )

    async def _run_locked(self, lock: Lock, deployment: Deployment) -> Result:
        journal = Journal(self._store, deployment, self.bus, self._policy.now)
        self._journal = journal
        if self._store.environments.require(deployment.environment).paused:
            # Left by a run that was killed during its pause.
            self._store.environments.mark_paused(deployment.environment, False)
        run_socket = RunSocket(self._store.home, deployment.environment, self.bus, self)
        heartbeat_task = asyncio.create_task(self._beat(lock))
        result = Result("cancelled", trouble="the process was stopped")
        try:
            await run_socket.open()
            result = await self._run_with_report(lock, journal)
            return result
        except Exception as error:
            result = Result("failed", trouble=describe_error(error))
            raise
        finally:
            heartbeat_task.cancel()
            await self._finish(journal, run_socket, lock, result)

    async def _run_with_report(self, lock: Lock, journal: Journal) -> Result:
        """Run the stages, and write the first and last lines of the report."""
        self._announce(lock, journal)
        with reporting_to(journal.report()):
            async with self._witness.watching(journal.report(), self._show_downtime):
                result = await self._with_verdict(await self._run_stages(journal))
        if result.trouble:
            journal.line("", result.trouble, "error")
        outcome = {"succeeded": "finished", "failed": "failed", "cancelled": "was cancelled"}[result.state]
        level: Level = "info" if result.state == "succeeded" else "error"
        journal.line("", f"{self._request.action} {outcome}", level)
        return result

    async def _with_verdict(self, result: Result) -> Result:
        """Add what the witness says; a run that has not succeeded does not wait for it, and keeps its own reason."""
        if result.state != "succeeded":
            self._impatient.set()
        verdict = await self._witness.conclude(self._impatient)
        if result.state == "succeeded" and (verdict.cut_short or verdict.trouble):
            result = replace(result, state="cancelled" if verdict.cut_short else "failed", trouble=verdict.trouble)
        return replace(result, downtimes=verdict.downtimes)

    def _show_downtime(self, downtimes: Sequence[Downtime], awaited: Sequence[str]) -> None:
        self.bus.publish(DowntimeMeasured(time=self._policy.now(), downtimes=tuple(downtimes), awaited=tuple(awaited)))

    def _announce(self, lock: Lock, journal: Journal) -> None:
        deployment, record = journal.deployment, lock.record
        self.bus.publish(
            RunStarted(
                time=deployment.started,
                environment=deployment.environment,
                deployment=deployment.number,
                action=deployment.action,
                owner=deployment.owner,
                host=record.host,
                pid=record.pid,
            )
        )
        journal.line("", f"{deployment.action} started by {deployment.owner}")
        for earlier in lock.interrupted:
            self._report_interrupted(earlier, journal)

    def _report_interrupted(self, earlier: Deployment, journal: Journal) -> None:
        journal.line(
            "", f"deployment {earlier.number} ({earlier.action}) was interrupted: continuing from there", "warning"
        )
        for entry in self._store.journal.unfinished(earlier.id):
            text = f"{entry.target} {entry.phase}: was applying {entry.text}; checking the result"
            journal.line(entry.component, text, "warning", entry.step, entry.target)

    async def _run_stages(self, journal: Journal) -> Result:
        total = Result("succeeded")
        for number, stage in enumerate(self._stages, start=1):
            result = await self._run_stage(journal, stage, number)
            total = _combine(total, result)
            if total.state != "succeeded":
                break
        return total

    async def _run_stage(self, journal: Journal, stage: Stage, number: int) -> Result:
        if self._reason:
            return Result("cancelled")
        try:
            graph = await self._build(stage, journal)
        except asyncio.CancelledError:
            if not self._reason:
                raise
            return Result("cancelled")
        except Exception as error:
            return Result("failed", trouble=self._describe_failure(journal, number, error))
        self._publish_stage(graph, number)
        self._witness.look()
        self._runner = Runner(journal, graph, self._policy, self._consent, self._witness)
        if self._paused:
            self._runner.pause()
        try:
            return await self._runner.run()
        finally:
            self._runner = None

    async def _build(self, stage: Stage, journal: Journal) -> Graph:
        self._building = asyncio.ensure_future(stage(journal.report()))
        try:
            return await self._building
        finally:
            self._building.cancel()
            self._building = None

    def _describe_failure(self, journal: Journal, number: int, error: Exception) -> str:
        if isinstance(error, Trouble):
            return describe_error(error)
        where = log_step_traceback(self._store.home, journal.deployment, f"stage {number}", error)
        return f"{describe_error(error)} – {where}"

    def _publish_stage(self, graph: Graph, number: int) -> None:
        seconds = self._store.journal.durations(self._request.environment)
        steps = tuple(
            StepInfo(
                id=step.id,
                component=step.component,
                target=step.target,
                phase=step.phase.stored,
                title=step.title,
                requires=tuple(sorted(step.requires)),
                estimate=seconds.get(step.phase.stored),
            )
            for step in graph.steps
        )
        self.bus.publish(StageStarted(time=self._policy.now(), stage=number, stages=len(self._stages), steps=steps))

    async def _beat(self, lock: Lock) -> None:
        while True:
            await asyncio.sleep(BEAT_SECONDS)
            # Ignore a database that is busy for a moment: the next heartbeat follows soon.
            with suppress(Trouble):
                if not await asyncio.to_thread(lock.beat):
                    self.cancel("another run has taken over", immediately=True)
                    return

    async def _finish(self, journal: Journal, run_socket: RunSocket, lock: Lock, result: Result) -> None:
        """Store the result, release the lock, and only then notify the listeners."""
        trouble = result.trouble
        try:
            await self._store_end(journal, result)
        except Trouble as error:
            trouble = f"cannot store the result of the run: {describe_error(error)}"
            raise
        finally:
            run_socket.stop_listening()
            lock.release()
            self._publish_end(journal.deployment, result, trouble)
            await self.bus.close()
            await run_socket.close()

    async def _store_end(self, journal: Journal, result: Result) -> None:
        try:
            await journal.close()
            save_downtime(self._store, journal.deployment, [asdict(downtime) for downtime in result.downtimes])
        finally:
            self._store.deployments.end(journal.deployment.id, result.state)

    def _publish_end(self, deployment: Deployment, result: Result, trouble: str) -> None:
        self.bus.publish(
            RunFinished(
                time=self._policy.now(),
                deployment=deployment.number,
                state=result.state,
                counts=result.counts,
                text=trouble,
            )
        )


def _combine(first: Result, second: Result) -> Result:
    step_results = MappingProxyType({**first.step_results, **second.step_results})
    return replace(second, step_results=step_results, failed=first.failed + second.failed)
