"""Measures what a run costs visitors, and lets it end only when they are served."""

from __future__ import annotations

import asyncio
import logging
import time
from collections.abc import AsyncIterator, Awaitable, Collection, Coroutine, Iterator, Sequence
from contextlib import asynccontextmanager, contextmanager
from typing import Any

from core.engine.cost import summarized
from core.engine.plan import describe_error
from core.engine.step import Change, Report, Step
from core.engine.witness import Show, Verdict
from core.environment.context import EnvironmentContext
from core.environment.costs import awaiting
from core.environment.costs.activity import Activity, activity_of
from core.environment.costs.awaiting import Awaited, Wait
from core.environment.costs.lookout import Lookout, Replies
from core.environment.costs.sampling import TIMEOUT, Sampler
from core.environment.costs.way import Port, Way
from core.environment.restricted_deployment import is_warning
from core.support.visitor import TIMEOUT as SHORT_TIMEOUT

_FIRST_LOOK_SECONDS = 40.0
_REFRESH_SECONDS = 2.0
_SHOW_SECONDS = 0.5
_SETTLING_SECONDS = 1.0
_PAUSE, _CHECKS_PER_SECOND = 0.05, 100
_MOST_NAMES = 5

_log = logging.getLogger(__name__)


class Visitors:
    """Implements `Witness`. It looks who answers beside the run's first probes, and measures from the first change on.

    An error of its own ends the measurement with a warning, and the run goes on.
    """

    def __init__(self, context: EnvironmentContext) -> None:
        self._is_restore = context.as_installed is not None and context.as_installed.rebuild
        self._lookout = Lookout(context)
        self._tasks: list[asyncio.Task[None]] = []
        self._error: Exception | None = None
        self._former: list[Way] = []
        self._wanted: list[Way] = []
        self._replies: Replies = {}
        self._left: set[str] = set()
        self._awaited: Sequence[str] = ()
        self._changed = asyncio.Event()
        with self._guarded():
            self._lookout.read_deployed()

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

        self._tasks.append(task := asyncio.create_task(guarded()))
        task.add_done_callback(lambda _: work.close())

    async def _stop(self) -> None:
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)

    @asynccontextmanager
    async def watching(self, report: Report, show: Show) -> AsyncIterator[None]:
        self._report, self._show = report, show
        self._sampler = Sampler(self._lookout, report)
        try:
            yield
        finally:
            self._sampler.drop_requests()
            await self._stop()
            with self._guarded():
                await self._lookout.close()

    def look(self) -> None:
        if not self._tasks:
            self._start(self._look())

    async def _looked(self) -> None:
        if self._tasks and not self._tasks[0].done():
            await asyncio.wait(self._tasks[:1])

    async def _look(self) -> None:
        """Find out what answers before the run."""
        async with asyncio.timeout(_FIRST_LOOK_SECONDS):
            self._wanted = self._former = await self._lookout.former_ways()
            self._replies = await self._include_answering(self._former, beside_steps=False)

    async def _include_answering(self, ways: Collection[Way], *, beside_steps: bool) -> Replies:
        here = await self._lookout.ask_here(ways, SHORT_TIMEOUT, beside_steps=beside_steps)
        reached = {way for way, reply in here.items() if reply.served}
        others = [way for way in ways if way not in reached]
        replies = here | await self._lookout.ask_there(others, SHORT_TIMEOUT, beside_steps=beside_steps)
        self._sampler.from_here |= reached
        self._sampler.include([way for way in ways if way in replies and replies[way].served])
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
        """Measure what a change costs; its times are set here."""
        await self._looked()
        if not self._sampler.activities and self._former:
            for work in (self._sampler.run(), self._follow_changes(), self._show_costs()):
                self._start(work)
        activity.began = time.monotonic()
        self._sampler.activities.append(activity)
        try:
            yield
        finally:
            activity.ended = time.monotonic()
            self._changed.set()

    async def _show_costs(self) -> None:
        shown = None
        while True:
            await asyncio.sleep(_SHOW_SECONDS)
            if shown != (shown := (self._sampler.costs, self._awaited)):
                self._show(*shown)

    async def _follow_changes(self) -> None:
        """Follow the gateways that come and go, and the ports that answer again."""
        ports = {way.port for way in self._former}
        while True:
            self._changed.clear()
            await self._find_wanted()
            measured = {way for tally in self._sampler.tallies.values() for way in tally.ways}
            if missing := [way for way in self._wanted if way.port in ports and way not in measured]:
                await self._include_answering(missing, beside_steps=True)
            self._sampler.keep(self._wanted)
            await asyncio.sleep(max(_REFRESH_SECONDS, len(missing) / 10))
            if not missing:
                await self._changed.wait()

    async def _find_wanted(self) -> None:
        self._wanted = await self._lookout.wanted_ways(self._wanted)
        self._sampler.forget(self._lookout.removed(self._former))

    async def conclude(self, impatient: asyncio.Event) -> Verdict:
        verdict = Verdict()
        with self._guarded():
            await self._looked()
            verdict = await (self._conclude_changes(impatient) if self._sampler.activities else self._tell(impatient))
        if self._error is not None:
            reason = describe_error(self._error)
            self._report(f"what the run has cost visitors is not fully known: {reason}", "warning")
        return verdict

    async def _tell(self, impatient: asyncio.Event) -> Verdict:
        """A run without changes has nothing to wait for, but says what does not answer."""
        wait = Wait({way: Awaited(0.0) for way in self._former})
        for way, awaited in wait.ways.items():
            awaited.note(0.0, None, self._replies.get(way))
        await self._complain(wait, impatient)
        return Verdict()

    async def _conclude_changes(self, impatient: asyncio.Event) -> Verdict:
        await self._find_wanted()
        wait, was_patient = Wait({way: self._expectation(way) for way in self._wanted}), not impatient.is_set()
        self._sampler.forget(self._sampler.tallies.keys() - {way.port for way in wait.ways})
        await _unless(impatient, asyncio.sleep(self._unsettled_seconds()))
        await self._check(wait, list(wait.ways), time.monotonic(), TIMEOUT if was_patient else SHORT_TIMEOUT)
        await _unless(impatient, self._wait(wait))
        cut_short = was_patient and impatient.is_set() and bool(wait.pending)
        await self._end_measurement(wait, 0.0 if impatient.is_set() else TIMEOUT)
        costs = tuple(self._sampler.costs)
        for cost in summarized(costs):
            self._report(cost.text)
        return Verdict(costs, await self._complain(wait, impatient), cut_short)

    def _unsettled_seconds(self) -> float:
        """Gateways follow a change a moment later, and answer as before until then."""
        ends = [activity.ended for activity in self._sampler.activities if activity.stops and self._sampler.tallies]
        return min(max(ends, default=0.0) + _SETTLING_SECONDS - time.monotonic(), _SETTLING_SECONDS)

    def _expectation(self, way: Way) -> Awaited:
        """A gateway that is new or was broken owes an answer only if no other is left that gave one."""
        served = {each.machine for each in self._answered_before(way)}
        remaining = {each.machine for each in self._wanted if each.port == way.port} & served
        if self._is_restore and way.route.component in self._left:
            # The snapshot has another state of the application than the document, or none.
            return Awaited(awaiting.OTHER_SECONDS)
        if way.machine in served or (served and not remaining):
            return Awaited(awaiting.OWED_SECONDS, owed=True, from_here=way in self._sampler.from_here)
        changed = any(activity.component in ("", way.route.component) for activity in self._sampler.activities)
        is_expected = changed or self._is_restore or way not in self._former
        return Awaited(awaiting.CHANGED_SECONDS if is_expected else awaiting.OTHER_SECONDS)

    def _answered_before(self, way: Way) -> list[Way]:
        return [each for each, reply in self._replies.items() if each.port == way.port and reply.served]

    async def _wait(self, wait: Wait) -> None:
        began, rounds = time.monotonic() - wait.elapsed, 0
        while pending := wait.pending:
            failing = [way for way in pending if not wait.ways[way].streak]
            self._announce(wait.names(failing))
            rounds += bool(failing)
            await asyncio.sleep(max(min(_PAUSE * (1 + rounds), 1.0), len(pending) / _CHECKS_PER_SECOND))
            await self._check(wait, pending, began, TIMEOUT)

    def _announce(self, names: Sequence[str]) -> None:
        shown = [*names[:_MOST_NAMES], *([f"{len(names) - _MOST_NAMES} more"] if len(names) > _MOST_NAMES else [])]
        if shown and not self._awaited:
            self._report(f"waiting for an answer from {', '.join(shown)}")
        if shown and shown != self._awaited:
            self._awaited = shown
            self._show(self._sampler.costs, shown)

    async def _check(self, wait: Wait, ways: Sequence[Way], began: float, timeout: float) -> None:
        """Ask from here, and from the machines what is not known to be open to this computer, or fails."""
        open_ways = [way for way in ways if way in self._sampler.from_here]
        here = await self._lookout.ask_here(open_ways, timeout)
        there = await self._lookout.ask_there([way for way in ways if not (way in here and here[way].served)], timeout)
        wait.elapsed = time.monotonic() - began
        for way in ways:
            wait.ways[way].note(wait.elapsed, here.get(way), there.get(way))

    async def _end_measurement(self, wait: Wait, patience: float) -> None:
        await self._stop()
        await self._sampler.finish(patience)
        for way, awaited in wait.ways.items():
            if awaited.streak and (tally := self._sampler.tallies.get(way.port)):
                tally.end_absence(time.monotonic())
        if self._awaited or self._former:
            self._show(self._sampler.costs, ())

    async def _complain(self, wait: Wait, impatient: asyncio.Event) -> str:
        """Warn of what does not answer; returns the sentences about what did before, if the run has waited for it."""
        causes: dict[Port, str] = {}

        async def find_causes() -> None:
            with self._guarded():
                causes.update(await self._lookout.causes(wait.unanswered, has_changed=bool(self._sampler.activities)))

        if wait.unanswered:
            await _unless(impatient, find_causes())
        complaints = wait.complaints(causes)
        lost = [] if impatient.is_set() else [complaint for complaint in complaints if complaint.is_lost]
        for complaint in complaints:
            if complaint not in lost:
                self._report(complaint.text, "warning")
        return "\n".join(complaint.text for complaint in lost)


async def _unless(event: asyncio.Event, work: Awaitable[None]) -> None:
    """Await the work, but only until the event is set."""
    working, waiting = asyncio.ensure_future(work), asyncio.ensure_future(event.wait())
    try:
        await asyncio.wait([working, waiting], return_when=asyncio.FIRST_COMPLETED)
    finally:
        working.cancel()
        waiting.cancel()
    await asyncio.wait([working])
    if not working.cancelled():
        working.result()


class Interlude:
    """The measurement of work that is no run, such as a backup; its `verdict` is there after the block."""

    def __init__(self, context: EnvironmentContext, report: Report) -> None:
        self._visitors, self._report = Visitors(context), report
        self.verdict = Verdict()
        self.impatient = asyncio.Event()

    @asynccontextmanager
    async def during(self, text: str) -> AsyncIterator[None]:
        """Measure the block, which `text` describes, and then wait for answers; after an error, only report."""
        async with self._visitors.watching(self._report, lambda costs, awaited: None):
            self._visitors.look()
            try:
                async with self._visitors.during(Activity(text)):
                    yield
            except Exception:
                self.impatient.set()
                await self._visitors.conclude(self.impatient)
                raise
            self.verdict = await self._visitors.conclude(self.impatient)
