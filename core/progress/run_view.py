"""The state of a run, live or recorded: its steps, report, progress and estimate."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Literal

from core.api.home.events import (
    ApplyStarted,
    Downtime,
    DowntimeMeasured,
    Event,
    EventsMissed,
    RunCancelled,
    RunFinished,
    RunPaused,
    RunResumed,
    StageStarted,
    StepFinished,
    StepInfo,
    StepReported,
    StepRetried,
    StepStarted,
    summarized,
)
from core.api.home.runs import RunRecord, StepRecord
from core.api.status import DeploymentStatus, ReportLine
from core.progress.request_strips import RequestStrips
from core.progress.stages import OTHER, STAGES, StepKind, is_cluster, kind_of, subject_of

State = Literal["ready", "working", "planned", "degraded", "failed", "unknown"]

_OUTCOMES: Mapping[str, State] = {
    "done": "ready",
    "unchanged": "ready",
    "failed": "failed",
    "skipped": "unknown",
    "cancelled": "degraded",
    "running": "working",
}
_TRIED: frozenset[State] = frozenset({"ready", "failed", "degraded"})
_FINISHED: frozenset[State] = _TRIED | {"unknown"}
_UNKNOWN_KIND = StepKind(OTHER, "unknown step")
_REMINDER = ": still running after "
"""Part of the engine's line about a slow step, which does not say what the step waits for."""
_UNFINISHED, _RETRIED = re.compile(r": (skipped|failed): "), re.compile(r"; retrying in [\d.]+ s$")
"""Patterns for the engine's lines about a step that failed, was skipped or is retried.

The line of a cancelled step is not matched, because it says what is incomplete.
"""


@dataclass(slots=True)
class StepView:
    """A step with its state (`outcome` in words), start time and messages.

    `estimate` is the usual duration of such steps in seconds, `seconds` the duration of this one. `reason` is its
    latest message: what it does or waits for, or why it failed. `began` is its start in the current part of the run,
    `first_began` that in the first one.
    """

    id: str
    component: str
    target: str
    phase: str
    title: str
    estimate: float | None = None
    state: State = "planned"
    outcome: str = "not started"
    began: float | None = None
    seconds: float | None = None
    attempts: int = 0
    changes: str = ""
    messages: list[str] = field(default_factory=list)
    reason: str = ""
    first_began: float | None = None
    ended: float | None = None
    kind: StepKind = _UNKNOWN_KIND

    @property
    def subject(self) -> str:
        """The machine, component or application that the step is about."""
        return subject_of(self.id, self.component, self.target, self.phase)

    @property
    def has_changed(self) -> bool:
        """Whether the step has applied anything, in this or an earlier part of the run."""
        return self.attempts > 0 or self.outcome == "done"

    def elapsed(self, now: float) -> float:
        """The seconds since the step began."""
        return now - self.began if self.began is not None else 0.0


class RunView:
    """Built from a run's events while it is in progress, from its record afterwards.

    `incomplete` is True if events were lost, `saw_end` if the last one came. `part` is the number of the current part
    and that of all: a rotation, for example, deploys several times. `downtimes` are those to show, the worst first.
    """

    def __init__(self, deployment: DeploymentStatus) -> None:
        self.deployment = deployment
        self.steps: dict[str, StepView] = {}
        self.lines: list[ReportLine] = []
        self.cancelling = False
        self.paused = False
        self.incomplete = False
        self.saw_end = False
        self.text = ""
        self.part = (1, 1)
        self.stages: dict[str, list[StepView]] = {}
        self.clusters: list[str] = []
        self.downtimes: Sequence[Downtime] = ()
        self.strips = RequestStrips()
        self._awaited_ports: Sequence[str] = ()

    @classmethod
    def recorded(cls, deployment: DeploymentStatus, record: RunRecord) -> RunView:
        """A finished run, from its record."""
        view = cls(deployment)
        view.steps = {step.id: _recorded(step) for step in record.steps}
        view.lines = list(record.lines)
        view.downtimes = summarized(record.costs)
        view._sort_into_stages()
        view.end(deployment)
        return view

    def end(self, deployment: DeploymentStatus) -> None:
        """Take the run's result; steps that were still running when it ended were interrupted."""
        self.deployment = deployment
        for step in self.steps.values():
            if step.state == "working" and not self.running:
                step.state, step.outcome = "degraded", "interrupted"

    # Progress

    @property
    def running(self) -> bool:
        """Whether the run is still in progress."""
        return self.deployment.ended is None

    @property
    def state(self) -> str:
        """The state in a word."""
        if not self.running:
            return self.deployment.state
        return "cancelling" if self.cancelling else "paused" if self.paused else self.deployment.state

    @property
    def done(self) -> int:
        """The number of steps that were tried, successful or not; skipped ones do not count."""
        return sum(step.state in _TRIED for step in self.steps.values())

    @property
    def failed(self) -> list[StepView]:
        """The failed steps, in the order of the run."""
        return [step for step in self.steps.values() if step.state == "failed"]

    @property
    def trouble(self) -> str:
        """Why the run failed, if not in a step; a record has that in the line before its last."""
        errors = [line.text for line in self.lines if line.level == "error" and not line.about]
        return self.text or (errors[-2] if len(errors) > 1 and not self.running else "")

    def awaited(self, now: float) -> list[StepView]:
        """The running steps, the oldest first; those that are only probed for a moment change too fast to read."""
        working = (step for step in self.steps.values() if step.state == "working")
        lasting = (step for step in working if step.attempts or step.elapsed(now) >= 1)
        return sorted(lasting, key=lambda step: -step.elapsed(now))

    @property
    def idle_reason(self) -> str:
        """What a run without a running step waits for."""
        if self.paused and not any(step.state == "working" for step in self.steps.values()):
            return "the run to be resumed"
        if self._awaited_ports:
            return f"an answer from {', '.join(self._awaited_ports)}"
        if self.steps:
            return ""
        return f"the plan: {self.lines[-1].text}" if self.lines else "the plan"

    def remaining(self, now: float) -> float | None:
        """Estimated seconds until the end, from former runs: the time of the slowest target; None if unknown."""
        remaining: dict[str, float] = {}
        for step in self.steps.values():
            if step.state in _FINISHED or step.estimate is None:
                continue
            elapsed = step.elapsed(now) if step.state == "working" else 0
            remaining[step.target] = remaining.get(step.target, 0) + max(step.estimate - elapsed, 0)
        return max(remaining.values(), default=None)

    # Events

    def apply(self, events: Iterable[Event]) -> list[ReportLine]:
        """Process events; returns the new report lines."""
        new_lines: list[ReportLine] = []
        for event in events:
            if isinstance(event, StepReported):
                new_lines.append(self._add_report(event))
            else:
                self._apply_event(event)
        self.lines += new_lines
        return new_lines

    def _apply_event(self, event: Event) -> None:
        match event:
            case StageStarted():
                self._plan(event)
            case StepStarted():
                self._begin(event.step, "probing", event.time)
            case ApplyStarted():
                step = self._begin(event.step, "working", event.time)
                step.attempts, step.changes = event.attempt, event.diff or event.changes
            case StepRetried():
                step = self._begin(event.step, "retrying", event.time)
                step.messages.append(f"attempt {event.attempt} failed: {event.error}")
                step.reason = event.error
            case StepFinished():
                self._finish(event)
            case RunCancelled():
                self.cancelling = True
            case RunPaused() | RunResumed():
                self.paused = isinstance(event, RunPaused)
            case RunFinished():
                self.text, self.saw_end = event.text, True
            case DowntimeMeasured():
                self.downtimes, self._awaited_ports = summarized(event.downtimes), event.awaited
                self.strips.add(event.downtimes)
            case EventsMissed():
                self.incomplete = True

    def _plan(self, event: StageStarted) -> None:
        """Add the steps of a part; those that an earlier part had are to be done again."""
        self.part = (event.stage, event.stages)
        for info in event.steps:
            step = self.steps.setdefault(info.id, _planned(info))
            step.state, step.outcome, step.reason, step.began = "planned", "not started", "", None
        self._sort_into_stages()

    def _sort_into_stages(self) -> None:
        phases: dict[str, set[str]] = {}
        for step in self.steps.values():
            phases.setdefault(step.component, set()).add(step.phase)
        self.clusters = [component for component in phases if is_cluster(phases[component])]
        stages: dict[str, list[StepView]] = {stage: [] for stage in STAGES}
        for step in self.steps.values():
            step.kind = kind_of(step.id, step.phase, in_cluster=step.component in self.clusters)
            stages[step.kind.stage].append(step)
        self.stages = {stage: steps for stage, steps in stages.items() if steps}

    def _begin(self, name: str, outcome: str, now: float) -> StepView:
        step = self._step(name)
        step.state, step.outcome = "working", outcome
        step.began = step.began if step.began is not None else now
        step.first_began = step.first_began if step.first_began is not None else now
        return step

    def _finish(self, event: StepFinished) -> None:
        step = self._step(event.step)
        step.state, step.outcome, step.seconds = _OUTCOMES[event.outcome], event.outcome, event.seconds
        step.ended, step.reason = event.time, event.text
        if event.text:
            step.messages.append(event.text)

    def _step(self, name: str) -> StepView:
        """The step with this id; if its stage event was lost, only the id is known."""
        if name not in self.steps:
            self.steps[name] = StepView(name, "", name, "", name)
            self.stages.setdefault(OTHER, []).append(self.steps[name])
        return self.steps[name]

    def _add_report(self, event: StepReported) -> ReportLine:
        if step := self.steps.get(event.step):
            step.messages.append(event.text)
            if step.state == "working" and _REMINDER not in event.text:
                step.reason = event.text
        return ReportLine(event.number, event.time, event.component, event.level, event.text, event.target)


def downtime_state(downtime: Downtime) -> State:
    """The state with whose mark a cost is shown."""
    return "failed" if not downtime.answers else "degraded" if downtime.is_harmed else "ready"


def is_notable(line: ReportLine) -> bool:
    """Whether a line is a warning or an error that neither the stages nor the run's outcome already show."""
    if not line.about:
        return line.level == "warning"
    is_outcome = line.text.startswith(f"{line.target}: ") and _UNFINISHED.search(line.text)
    return line.level != "info" and not is_outcome and not _RETRIED.search(line.text)


_NOT_STORED = "the changed lines are only shown during the run; contents are never stored in the database"


def step_text(step: StepView, lines: Sequence[ReportLine]) -> str:
    """All details of a step, followed by the report of its machine."""
    took = f"{step.seconds:.1f} s" if step.seconds is not None else "not finished"
    usual = f", usually {step.estimate:.0f} s" if step.estimate is not None else ""
    header = [
        f"Step:       {step.id}",
        *([f"Title:      {step.title}"] if step.title != step.id else []),
        f"Target:     {step.target}",
        f"Stage:      {step.kind.stage}",
        f"Outcome:    {step.outcome}",
        f"Duration:   {took}{usual}",
        *([f"Attempts:   {step.attempts}"] if step.attempts else []),
    ]
    diff = step.changes or _NOT_STORED
    changes = ["", "Changes:", *(f"  {line}" for line in diff.splitlines())] if step.attempts else []
    messages = [f"  {line}" for text in step.messages for line in text.splitlines()]
    report = [f"  {line.text}" for line in lines if line.about in (step.target, step.component)]
    sections = [*(["", "Messages:", *messages] if messages else []), *(["", "Report:", *report] if report else [])]
    return "\n".join([*header, *changes, *sections])


def _planned(info: StepInfo) -> StepView:
    return StepView(info.id, info.component, info.target, info.phase, info.title, info.estimate)


def _recorded(step: StepRecord) -> StepView:
    return StepView(
        step.id,
        step.component,
        step.target,
        step.phase,
        step.id,
        state=_OUTCOMES[step.outcome],
        outcome=step.outcome,
        began=step.began,
        seconds=step.seconds,
        attempts=step.attempts,
        changes=f"{step.changes}\n{_NOT_STORED}" if step.changes else "",
        messages=[step.text] if step.text else [],
        reason=step.text.rpartition("\n")[2],
        first_began=step.began,
        ended=step.ended,
    )
