"""Executes one step: probe, record the intent, apply, probe again, and retry if that may help."""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, field

from core.engine.changes import describe_count, diff_text, list_changes, summarise
from core.engine.consent import NOTHING_ACCEPTED, Consent, NotAccepted, accepting_options, fate, losses_of
from core.engine.early_probes import EarlyProbe
from core.engine.events import ApplyStarted, Outcome, StepFinished, StepRetried, StepStarted
from core.engine.journal import Journal
from core.engine.plan import describe_error
from core.engine.policy import Policy, Retry
from core.engine.report_context import reporting_to
from core.engine.step import Change, Level, Loss, Report, Step
from core.engine.tracebacks import log_step_traceback
from core.engine.witness import NO_WITNESS, Witness
from core.support.deadlines import Deadline
from core.support.errors import Transient, Trouble, Unsettled
from core.support.redact import redact

REMINDER_INTERVAL = 120.0
"""Seconds between two lines that say that a step is still running; one that moves may be silent for very long."""


@dataclass(frozen=True, slots=True)
class StepResult:
    """How a step ended; `text` describes the changes, the error, or what may be partly applied."""

    outcome: Outcome
    text: str = ""
    seconds: float = 0.0
    attempts: int = 0


class CancelledCleanly(Exception):
    """The run was cancelled between two actions of the step, so nothing is partly applied."""


@dataclass(slots=True)
class Execution:
    """Executes one step; `cancelled` is set when the run should not start anything new.

    `early_probe` is the step's early probe, if there is one. Nothing is applied that loses more than `consent` allows.
    """

    step: Step
    journal: Journal
    policy: Policy
    cancelled: asyncio.Event
    early_probe: EarlyProbe | None = None
    consent: Consent = NOTHING_ACCEPTED
    witness: Witness = NO_WITNESS
    _announced: set[Loss] = field(default_factory=set)
    _started: float = 0.0
    _attempt: int = 0
    _failures: Counter[Retry] = field(default_factory=Counter)
    _activity: str = ""
    _last_error: str = ""
    _changes: tuple[Change, ...] = ()
    _stalled: float = 0.0
    _failed_at: float = 0.0
    _deadline: Deadline = field(init=False)
    _reminder: asyncio.TimerHandle = field(init=False)

    async def run(self) -> StepResult:
        """Execute the step and record how it ended.

        Cancelling the calling task stops the step immediately; the caller itself continues.
        """
        self._started = self._failed_at = self.policy.clock()
        self.journal.bus.publish(StepStarted(time=self.journal.clock(), step=self.step.id))
        self._remind_later()
        try:
            with reporting_to(self._report()):
                result = await self._run_to_end()
        finally:
            self._reminder.cancel()
        return await conclude(self.journal, self.step, result)

    def _remind_later(self) -> None:
        self._reminder = asyncio.get_running_loop().call_later(REMINDER_INTERVAL, self._remind)

    def _remind(self) -> None:
        minutes = (self.policy.clock() - self._started) / 60
        self._report()(f"{self.step.target}: {self.step.title}: still running after {minutes:.0f} min")
        self._remind_later()

    async def _run_to_end(self) -> StepResult:
        self._deadline = Deadline(self.step.deadline, self.policy.clock)
        try:
            async with self._deadline:
                outcome = await self._apply_with_retries()
            return self._result(outcome, summarise(self._changes))
        except asyncio.CancelledError:
            return self._cancelled_result()
        except CancelledCleanly:
            return self._result("cancelled", self._describe_progress())
        except Exception as error:
            if self._deadline.expired():
                return self._result("failed", self._describe_timeout())
            return self._result("failed", self._describe_failure(error))

    def _cancelled_result(self) -> StepResult:
        task = asyncio.current_task()
        if task is not None and not task.cancelling():
            # The step itself was not cancelled, but something that it waited for.
            return self._result("failed", f"an operation that it waited for was cancelled: {self._describe_progress()}")
        return self._result("cancelled", self._describe_progress())

    def _result(self, outcome: Outcome, text: str) -> StepResult:
        return StepResult(outcome, text, self.policy.clock() - self._started, self._attempt)

    async def _apply_with_retries(self) -> Outcome:
        while True:
            try:
                return await self._try_once()
            except CancelledCleanly:
                raise
            except Exception as error:
                await self._wait_to_retry(self.policy.deciding_error(error))

    async def _try_once(self) -> Outcome:
        self._activity = ""
        changes = tuple(await self._probe())
        if not changes:
            return "done" if self._attempt else "unchanged"
        losses = await self._allowed_losses()
        async with self.witness.applying(self.step, changes):
            if self.cancelled.is_set():
                raise CancelledCleanly
            self._announce(losses)
            await self._apply(changes)
        self._deadline.restart()
        self._activity = "had applied, but not yet verified,"
        remaining = await self.step.probe()
        self._activity = ""
        if remaining:
            raise Unsettled(f"still different after applying: {summarise(remaining)}", where=self.step.target)
        return "done"

    async def _probe(self) -> Sequence[Change]:
        early_probe, self.early_probe = self.early_probe, None
        changes = await early_probe if early_probe is not None else None
        return await self.step.probe() if changes is None else changes

    async def _allowed_losses(self) -> Sequence[Loss]:
        """What the step is about to lose; checked before each attempt, because it may differ from the plan."""
        losses = await losses_of(self.step)
        if missing := self.consent.missing(losses):
            what = "; ".join(loss.text for loss in missing)
            if all(loss.kind == "unknown" for loss in missing):
                raise Transient(what, fix=f"`{accepting_options(missing)}` applies it nevertheless")
            raise NotAccepted(f"this loss was not accepted: {what}", fix=f"deploy with `{accepting_options(missing)}`")
        return losses

    def _announce(self, losses: Sequence[Loss]) -> None:
        for loss in losses:
            if loss not in self._announced:
                label = "possible loss" if loss.kind == "unknown" else fate([loss])
                self._report()(f"{label}: {loss.name}: {loss.text}", "warning")
        self._announced.update(losses)

    async def _apply(self, changes: Sequence[Change]) -> None:
        step, text, diff = self.step, summarise(changes), diff_text(changes)
        self._attempt += 1
        self._changes = tuple(changes)
        intent = f"{describe_count(changes)}: {text}"
        await self.journal.record(step, "intent", intent, attempt=self._attempt, changes=list_changes(changes))
        started = ApplyStarted(
            time=self.journal.clock(),
            step=step.id,
            attempt=self._attempt,
            count=len(changes),
            changes=text,
            diff=redact(diff),
        )
        self.journal.bus.publish(started)
        self._activity = "was applying"
        await step.apply(changes, self._report())

    def _report(self) -> Report:
        return self.journal.report(self.step.component, self.step.id, self.step.target)

    async def _wait_to_retry(self, error: Exception) -> None:
        """Wait before the next attempt, or raise the error if there is none."""
        if self.cancelled.is_set():
            raise error
        retry = self.policy.retry(error)
        self._failures[retry] += 1
        requested_delay = error.after if isinstance(error, Transient) else 0.0
        wait = max(requested_delay, retry.wait(self._failures[retry], self.policy.jitter()))
        if self._failures[retry] >= retry.attempts or self._count_standstill() + wait > self.step.deadline:
            raise error
        await self._write_failure(error, wait)
        await self._pause(wait)

    def _count_standstill(self) -> float:
        """The seconds that all failed attempts have stood still at their ends.

        A step that gets a little way and then hangs, again and again, thus has one deadline and not one per attempt.
        """
        now = self.policy.clock()
        self._stalled += min(self.step.deadline - self._deadline.remaining, now - self._failed_at)
        self._failed_at = now
        return self._stalled

    async def _write_failure(self, error: Exception, wait: float) -> None:
        step, text = self.step, describe_error(error)
        self._last_error = text
        if self._attempt:
            seconds = self.policy.clock() - self._started
            await self.journal.record(step, "failed", text, attempt=self._attempt, seconds=seconds)
        now = self.journal.clock()
        self.journal.bus.publish(StepRetried(time=now, step=step.id, attempt=self._attempt, wait=wait, error=text))
        message = f"{step.title}: {text}; retrying in {wait:.1f} s"
        self.journal.line(step.component, message, "warning", step.id, step.target)

    async def _pause(self, seconds: float) -> None:
        self._activity = ""
        sleep = asyncio.ensure_future(self.policy.sleep(seconds))
        stop = asyncio.ensure_future(self.cancelled.wait())
        try:
            await asyncio.wait({sleep, stop}, return_when=asyncio.FIRST_COMPLETED)
        finally:
            sleep.cancel()
            stop.cancel()
        if self.cancelled.is_set():
            raise CancelledCleanly

    def _describe_progress(self) -> str:
        subject = f"{self.step.target} {self.step.phase}"
        if self._activity:
            return f"{subject}: {self._activity} {describe_count(self._changes)}: {summarise(self._changes)}"
        if self._attempt:
            return f"{subject}: failed to apply {describe_count(self._changes)}: {summarise(self._changes)}"
        return f"{subject}: nothing was changed"

    def _describe_timeout(self) -> str:
        last_error = f"; the last error was: {self._last_error}" if self._last_error else ""
        return f"nothing moved for {self.step.deadline:.0f} s: {self._describe_progress()}{last_error}"

    def _describe_failure(self, error: Exception) -> str:
        tries = self._failures.total()
        text = describe_error(error) + (f" (after {tries} attempts)" if tries > 1 else "")
        if isinstance(error, Trouble):
            return text
        return f"{text} – {log_step_traceback(self.journal.store.home, self.journal.deployment, self.step.id, error)}"


async def conclude(journal: Journal, step: Step, result: StepResult) -> StepResult:
    """Record and report how a step ended; if it cannot be recorded, the step counts as failed."""
    try:
        if result.outcome in ("unchanged", "skipped"):
            journal.note(step, result.outcome, result.text, seconds=result.seconds)
        else:
            await _record(journal, step, result)
    except Trouble as error:
        result = StepResult("failed", describe_error(error), result.seconds, result.attempts)
    _publish(journal, step, result)
    return result


async def _record(journal: Journal, step: Step, result: StepResult) -> None:
    writing = journal.record(step, result.outcome, result.text, attempt=result.attempts, seconds=result.seconds)
    try:
        await writing
    except asyncio.CancelledError:
        # The step has finished, and its entry is still being written.
        await journal.flush()


def _publish(journal: Journal, step: Step, result: StepResult) -> None:
    if result.outcome != "unchanged":
        journal.line(step.component, _line(step, result), _LEVELS[result.outcome], step.id, step.target)
    journal.bus.publish(
        StepFinished(
            time=journal.clock(), step=step.id, outcome=result.outcome, seconds=result.seconds, text=result.text
        )
    )


def _line(step: Step, result: StepResult) -> str:
    if result.outcome == "done":
        return f"{step.target}: {step.title}: finished in {result.seconds:.1f} s"
    return f"{step.target}: {step.title}: {result.outcome}: {result.text}"


_LEVELS: dict[Outcome, Level] = {
    "done": "info",
    "unchanged": "info",
    "skipped": "warning",
    "cancelled": "warning",
    "failed": "error",
}
