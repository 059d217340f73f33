"""The state of a run, live or recorded: its steps, report, progress and estimate."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field

from core.api.home.events import (
    ApplyStarted,
    Event,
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
)
from core.api.home.runs import RunRecord, StepRecord
from core.api.status import DeploymentStatus, ReportLine
from tui.widgets.glyphs import State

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


@dataclass(slots=True)
class StepView:
    """A step with its state (`outcome` in words), start time and messages.

    `estimate` is the usual duration of such steps in seconds, `seconds` the duration of this one.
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


class RunView:
    """Built from a run's events while it is in progress, from its record afterwards.

    `incomplete` is True if events were lost.
    """

    def __init__(self, deployment: DeploymentStatus) -> None:
        self.deployment = deployment
        self.steps: dict[str, StepView] = {}
        self.lines: list[ReportLine] = []
        self.cancelling = False
        self.paused = False
        self.incomplete = False
        self.text = ""

    @classmethod
    def recorded(cls, deployment: DeploymentStatus, record: RunRecord) -> RunView:
        """A finished run, from its record."""
        view = cls(deployment)
        view.steps = {step.id: _recorded(step) for step in record.steps}
        view.lines = list(record.lines)
        return view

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
    def targets(self) -> list[str]:
        """The machines and other targets, in the order of their first steps."""
        return list(dict.fromkeys(step.target for step in self.steps.values()))

    @property
    def phases(self) -> list[str]:
        """The phases, in the order of their first steps."""
        return list(dict.fromkeys(step.phase for step in self.steps.values()))

    def at(self, target: str, phase: str) -> list[StepView]:
        """The steps of one target in one phase."""
        return [step for step in self.steps.values() if step.target == target and step.phase == phase]

    def remaining(self, now: float) -> float | None:
        """Estimated seconds until the end, from former runs: the time of the slowest target; None if unknown."""
        remaining: dict[str, float] = {}
        for step in self.steps.values():
            if step.state in _FINISHED or step.estimate is None:
                continue
            elapsed = now - step.began if step.state == "working" and step.began is not None else 0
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
                self.steps |= {info.id: _planned(info) for info in event.steps if info.id not in self.steps}
            case StepStarted():
                self._begin(event.step, "probing", event.time)
            case ApplyStarted():
                step = self._begin(event.step, "working", event.time)
                step.attempts, step.changes = event.attempt, event.diff or event.changes
            case StepRetried():
                step = self._begin(event.step, "retrying", event.time)
                step.messages.append(f"attempt {event.attempt} failed: {event.error}")
            case StepFinished():
                self._finish(event)
            case RunCancelled():
                self.cancelling = True
            case RunPaused() | RunResumed():
                self.paused = isinstance(event, RunPaused)
            case RunFinished():
                self.text = event.text
            case _:
                self.incomplete = True

    def _begin(self, name: str, outcome: str, now: float) -> StepView:
        step = self._step(name)
        step.state, step.outcome = "working", outcome
        step.began = step.began if step.began is not None else now
        return step

    def _finish(self, event: StepFinished) -> None:
        step = self._step(event.step)
        step.state, step.outcome, step.seconds = _OUTCOMES[event.outcome], event.outcome, event.seconds
        if event.text:
            step.messages.append(event.text)

    def _step(self, name: str) -> StepView:
        """The step with this id; if its stage event was lost, only the id is known."""
        return self.steps.setdefault(name, StepView(name, "", name, "", name))

    def _add_report(self, event: StepReported) -> ReportLine:
        if event.step in self.steps:
            self.steps[event.step].messages.append(event.text)
        return ReportLine(event.number, event.time, event.component, event.level, event.text, event.target)


_NOT_STORED = "the changed lines are only shown during the run; contents are never stored in the database"


def step_text(step: StepView, lines: Sequence[ReportLine]) -> str:
    """All details of a step, followed by the report of its machine."""
    took = f"{step.seconds:.1f} s" if step.seconds is not None else "not finished"
    usual = f", usually {step.estimate:.0f} s" if step.estimate is not None else ""
    header = [
        f"Step:       {step.id}",
        *([f"Title:      {step.title}"] if step.title != step.id else []),
        f"Target:     {step.target}",
        f"Phase:      {step.phase}",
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
    )
