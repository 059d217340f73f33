"""Measures a run's downtime, and lets it end only when visitors are served."""

from __future__ import annotations

import asyncio
import logging
import time
from collections.abc import AsyncIterator, Collection, Coroutine, Iterator, Sequence
from contextlib import asynccontextmanager, contextmanager
from contextvars import copy_context
from typing import Any

from core.agent.common.probe import TIMEOUT as SHORT_TIMEOUT
from core.engine.downtime import summarized
from core.engine.plan import describe_error
from core.engine.step import Change, Report, Step
from core.engine.witness import Show, Verdict
from core.environment.alerts.marks import marking_run
from core.environment.context import EnvironmentContext
from core.environment.downtime import awaiting
from core.environment.downtime.activity import Activity, activity_of
from core.environment.downtime.awaiting import FinalWait, PortProblem, TargetState
from core.environment.downtime.probing import Prober, Replies
from core.environment.downtime.sampling import TIMEOUT, Sampler
from core.environment.downtime.targets import PublishedPort, Target
from core.environment.restricted_deployment import is_warning

_FIRST_LOOK_SECONDS = 40.0
_REFRESH_SECONDS = 2.0
_SHOW_SECONDS = 0.5
_SETTLING_SECONDS = 1.0
_PAUSE, _CHECKS_PER_SECOND = 0.05, 100
_GRACE_SECONDS = 3.0
_MOST_NAMED = 10

_log = logging.getLogger(__name__)


class DowntimeMeter:
    """Implements `Witness`. It looks who answers beside the run's first probes, and measures from the first change on.

    An error of its own ends the measurement with a warning, and the run goes on.
    """

    def __init__(self, context: EnvironmentContext) -> None:
        self._is_restore = context.as_installed is not None and context.as_installed.rebuild
        self._prober = Prober(context)
        self._tasks: list[asyncio.Task[None]] = []
        self._error: Exception | None = None
        self._former: list[Target] = []
        self._wanted: list[Target] = []
        self._replies: Replies = {}
        self._left: set[str] = set()
        self._awaited: Sequence[str] = ()
        self._changed = asyncio.Event()
        with self._guarded():
            self._prober.read_deployed()

    @contextmanager
    def _guarded(self) -> Iterator[None]:
        try:
            yield
        except Exception as error:
            _log.debug("the measurement failed", exc_info=True)
            self._error = self._error or error

    def _start(self, work: Coroutine[Any, Any, None]) -> None:
        async def guarded() -> None:
            with self._guarded():
                await work

        self._tasks.append(task := asyncio.create_task(guarded(), context=self._variables.copy()))
        task.add_done_callback(lambda _: work.close())

    async def _stop(self) -> None:
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)

    @asynccontextmanager
    async def watching(self, report: Report, show: Show) -> AsyncIterator[None]:
        self._report, self._show = report, show
        # Requests that begin inside a step must not count as its progress.
        self._variables = copy_context()
        self._sampler = Sampler(self._prober, report)
        try:
            yield
        finally:
            self._sampler.drop_requests()
            await self._stop()
            with self._guarded():
                await self._prober.close()

    def look(self) -> None:
        if not self._tasks:
            self._start(self._look())

    async def _looked(self) -> None:
        if self._tasks and not self._tasks[0].done():
            await asyncio.wait(self._tasks[:1])

    async def _look(self) -> None:
        """Find out what answers before the run."""
        async with asyncio.timeout(_FIRST_LOOK_SECONDS):
            machines = self._prober.answering_machines
            self._wanted = self._former = await self._prober.former_ways()
            targets = [target for target in self._former if target.machine in machines]
            self._replies = await self._include_answering(targets, beside_steps=False)

    async def _include_answering(self, targets: Collection[Target], *, beside_steps: bool) -> Replies:
        from_outside = await self._prober.ask_outside(targets, SHORT_TIMEOUT, beside_steps=beside_steps)
        reached = {target for target, reply in from_outside.items() if reply.served}
        others = [target for target in targets if target not in reached]
        replies = from_outside | await self._prober.ask_machines(others, SHORT_TIMEOUT, beside_steps=beside_steps)
        self._sampler.seen_outside |= reached
        self._sampler.include([target for target in targets if target in replies and replies[target].served])
        return replies

    @asynccontextmanager
    async def applying(self, step: Step, changes: Sequence[Change]) -> AsyncIterator[None]:
        if is_warning(changes):
            self._left.add(step.component)
            yield
            return
        async with self.during(activity_of(step, changes)):
            yield

    @asynccontextmanager
    async def during(self, activity: Activity) -> AsyncIterator[None]:
        """Measure the downtime of a change; its times are set here."""
        await self._looked()
        if not self._sampler.activities and self._former:
            for work in (self._sampler.run(), self._follow_changes(), self._show_downtime()):
                self._start(work)
        activity.began = time.monotonic()
        self._sampler.activities.append(activity)
        try:
            yield
        finally:
            activity.ended = time.monotonic()
            self._changed.set()

    async def _show_downtime(self) -> None:
        shown = None
        while True:
            await asyncio.sleep(_SHOW_SECONDS)
            if shown != (shown := (self._sampler.downtimes, self._awaited)):
                self._show(*shown)

    async def _follow_changes(self) -> None:
        """Follow the gateways that come and go, and the ports that answer again."""
        ports = {target.port for target in self._former}
        while True:
            self._changed.clear()
            await self._find_wanted()
            measured = {target for tally in self._sampler.tallies.values() for target in tally.targets}
            if missing := [target for target in self._wanted if target.port in ports and target not in measured]:
                await self._include_answering(missing, beside_steps=True)
            self._sampler.keep(self._wanted)
            await asyncio.sleep(max(_REFRESH_SECONDS, len(missing) / 10))
            if not missing:
                await self._changed.wait()

    async def _find_wanted(self) -> None:
        self._wanted = await self._prober.wanted_ways(self._wanted)
        self._sampler.forget(self._prober.removed(self._former))

    async def conclude(self, impatient: asyncio.Event) -> Verdict:
        verdict = Verdict()
        with self._guarded():
            await _unless(impatient, self._looked(), _GRACE_SECONDS)
            verdict = await (self._conclude_changes(impatient) if self._sampler.activities else self._tell(impatient))
        if self._error is not None:
            reason = describe_error(self._error)
            self._report(f"the downtime of this run is not fully known: {reason}", "warning")
        return verdict

    async def _tell(self, impatient: asyncio.Event) -> Verdict:
        """A run without changes has nothing to wait for, but says what does not answer."""
        wait = FinalWait({target: TargetState(0.0) for target in self._replies})
        for target, awaited in wait.targets.items():
            awaited.note(0.0, None, self._replies[target])
        self._warn(await self._complaints(wait, impatient))
        return Verdict()

    async def _conclude_changes(self, impatient: asyncio.Event) -> Verdict:
        was_patient = not impatient.is_set()
        wait = await self._awaited_ways(impatient)
        has_waited = was_patient and not (impatient.is_set() and wait.pending)
        await self._end_measurement(wait, 0.0 if impatient.is_set() else TIMEOUT)
        for downtime in summarized(downtimes := tuple(self._sampler.downtimes)):
            self._report(downtime.text)
        problems = await self._complaints(wait, impatient)
        lost = [problem for problem in problems if problem.is_lost and has_waited]
        self._warn([problem for problem in problems if problem not in lost])
        return Verdict(downtimes, "\n".join(_first([problem.text for problem in lost])), was_patient and not has_waited)

    async def _awaited_ways(self, impatient: asyncio.Event) -> FinalWait:
        """Wait for all targets. A run that has not succeeded asks once, and only where it was answered before."""
        await _unless(impatient, self._find_wanted(), _GRACE_SECONDS)
        self._sampler.forget(self._sampler.tallies.keys() - {target.port for target in self._wanted})
        targets = {target: self._expectation(target) for target in self._wanted}
        wait = FinalWait(
            {target: awaited for target, awaited in targets.items() if awaited.served_before or not impatient.is_set()}
        )
        await _unless(impatient, asyncio.sleep(self._unsettled_seconds()))
        timeout = SHORT_TIMEOUT if impatient.is_set() else TIMEOUT
        await _unless(impatient, self._check(wait, [*wait.targets], time.monotonic(), timeout), _GRACE_SECONDS)
        await _unless(impatient, self._wait(wait))
        return wait

    def _unsettled_seconds(self) -> float:
        """Gateways follow a change a moment later, and answer as before until then."""
        ends = [activity.ended for activity in self._sampler.activities if activity.stops and self._sampler.tallies]
        return min(max(ends, default=0.0) + _SETTLING_SECONDS - time.monotonic(), _SETTLING_SECONDS)

    def _expectation(self, target: Target) -> TargetState:
        """A gateway that is new or was broken owes an answer only if no other is left that gave one."""
        served = {each.machine for each in self._answered_before(target)}
        remaining = {each.machine for each in self._wanted if each.port == target.port} & served
        if self._is_restore and target.route.component in self._left:
            # The snapshot has another state of the application than the document, or none.
            return TargetState(awaiting.OTHER_SECONDS)
        if any(activity.ends for activity in self._sampler.activities):
            # Other applications may need the stopped one, so they owe no answer either.
            return TargetState(0.0)
        if target.machine in served or (served and not remaining):
            return TargetState(
                awaiting.RECOVERY_SECONDS, served_before=True, seen_outside=target in self._sampler.seen_outside
            )
        changed = {activity.component for activity in self._sampler.activities if activity.mends}
        if changed & {"", target.route.component} or self._is_restore or target not in self._former:
            return TargetState(awaiting.CHANGED_SECONDS)
        return TargetState(awaiting.OTHER_SECONDS if target.route.site in changed else 0.0)

    def _answered_before(self, target: Target) -> list[Target]:
        return [each for each, reply in self._replies.items() if each.port == target.port and reply.served]

    async def _wait(self, wait: FinalWait) -> None:
        """What has answered early is asked again after a long wait for the others."""
        began, confirmed = time.monotonic() - wait.elapsed, 0.0
        while pending := wait.pending:
            self._announce(wait.names([target for target in pending if not wait.targets[target].streak]))
            await asyncio.sleep(max(min(_PAUSE + wait.elapsed / 10, 1.0), len(pending) / _CHECKS_PER_SECOND))
            await self._check(wait, pending, began, TIMEOUT)
            if not wait.pending and self._awaited and confirmed + TIMEOUT < wait.elapsed < awaiting.RECOVERY_SECONDS:
                await self._check(wait, wait.settled, began, TIMEOUT)
                confirmed = wait.elapsed

    def _announce(self, names: Sequence[str]) -> None:
        shown = _first(names)
        if shown and not self._awaited:
            self._report(f"waiting for an answer from {', '.join(shown)}")
        if shown and shown != self._awaited:
            self._awaited = shown
            self._show(self._sampler.downtimes, shown)

    async def _check(self, wait: FinalWait, targets: Sequence[Target], began: float, timeout: float) -> None:
        """Ask from here, and from the machines what is not known to be open to this computer, or fails."""
        open_targets = [target for target in targets if target in self._sampler.seen_outside]
        from_outside = await self._prober.ask_outside(open_targets, timeout)
        from_machine = await self._prober.ask_machines(
            [target for target in targets if not (target in from_outside and from_outside[target].served)], timeout
        )
        wait.elapsed = time.monotonic() - began
        for target in targets:
            wait.targets[target].note(wait.elapsed, from_outside.get(target), from_machine.get(target))

    async def _end_measurement(self, wait: FinalWait, patience: float) -> None:
        await self._stop()
        with self._guarded():
            await self._sampler.finish(patience)
        for target, awaited in wait.targets.items():
            if awaited.streak and (tally := self._sampler.tallies.get(target.port)):
                tally.end_absence(time.monotonic())
        if self._awaited or self._former:
            self._show(self._sampler.downtimes, ())

    async def _complaints(self, wait: FinalWait, impatient: asyncio.Event) -> list[PortProblem]:
        causes: dict[PublishedPort, str] = {}

        async def find_causes() -> None:
            with self._guarded():
                causes.update(await self._prober.causes(wait.unanswered, has_changed=bool(self._sampler.activities)))

        if wait.unanswered:
            await _unless(impatient, find_causes())
        return wait.problems(causes)

    def _warn(self, problems: Sequence[PortProblem]) -> None:
        for text in _first([problem.text for problem in problems]):
            self._report(text, "warning")


def _first(texts: Sequence[str]) -> list[str]:
    """The first texts about ports, and how many follow."""
    rest = len(texts) - _MOST_NAMED
    return [*texts[:_MOST_NAMED], f"and {rest} more ports"] if rest > 1 else [*texts]


async def _unless(event: asyncio.Event, work: Coroutine[Any, Any, None], grace: float = 0.0) -> None:
    """Await the work, but only until `grace` seconds after the event is set."""
    if event.is_set() and not grace:
        return work.close()
    working, waiting = asyncio.ensure_future(work), asyncio.ensure_future(event.wait())
    try:
        await asyncio.wait([working, waiting], return_when=asyncio.FIRST_COMPLETED)
        await asyncio.wait([working], timeout=grace)
    finally:
        working.cancel()
        waiting.cancel()
    await asyncio.wait([working])
    if not working.cancelled():
        working.result()


class Measurement:
    """The measurement of work that is no run, such as a backup; its `verdict` is there after the block."""

    def __init__(self, context: EnvironmentContext, report: Report) -> None:
        self._context, self._meter, self._report = context, DowntimeMeter(context), report
        self.verdict = Verdict()
        self.impatient = asyncio.Event()

    @asynccontextmanager
    async def during(self, text: str, *, mends: bool = True) -> AsyncIterator[None]:
        """Measure the block, which `text` describes, and then wait for answers; after an error, only report."""
        async with marking_run(self._context), self._meter.watching(self._report, lambda downtimes, awaited: None):
            self._meter.look()
            try:
                async with self._meter.during(Activity(text, mends=mends)):
                    yield
            except Exception:
                self.impatient.set()
                await self._meter.conclude(self.impatient)
                raise
            self.verdict = await self._meter.conclude(self.impatient)
