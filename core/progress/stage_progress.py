"""Computes the progress of each stage of a run."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass

from core.progress.run_view import RunView, State, StepView
from core.support.spelling import counted


@dataclass(frozen=True, slots=True)
class StageProgress:
    """A stage at one moment; `count` has the same width in all stages, and `seconds` is None if nothing has changed."""

    name: str
    state: State
    count: str
    seconds: float | None
    remark: str


def stage_progress(run: RunView, stage: str, now: float) -> StageProgress:
    """The progress of one of the run's stages."""
    steps, digits = run.stages[stage], len(str(len(run.steps)))
    state = _state(steps, running=run.running)
    total = counted(len(steps), "step").ljust(digits + len(" steps"))
    count = f"{sum(step.state == 'ready' for step in steps):>{digits}} of {total}"
    return StageProgress(
        stage, state, count, _duration(steps, now if state == "working" else None), _remark(steps, state)
    )


def _state(steps: Sequence[StepView], *, running: bool) -> State:
    """The state of a stage; it is in progress from its first change until its last step ends."""
    states = {step.state for step in steps}
    if "failed" in states or states == {"ready"}:
        return "failed" if "failed" in states else "ready"
    has_begun = "working" in states or any(step.attempts for step in steps)
    if running and states & {"working", "planned"}:
        return "working" if has_begun else "planned"
    return "degraded" if has_begun or "degraded" in states else "unknown"


def _duration(steps: Sequence[StepView], now: float | None) -> float | None:
    """The time from a stage's first change to its last one, or until `now`; None if it has changed nothing."""
    changing = [step for step in steps if step.attempts]
    starts = [step.first_began for step in changing if step.first_began is not None]
    ends = [now] if now is not None else [step.ended for step in changing if step.ended is not None]
    return max(ends) - min(starts) if starts and ends else None


def _remark(steps: Sequence[StepView], state: State) -> str:
    if state == "ready":
        return "" if any(step.has_changed for step in steps) else "unchanged"
    if state == "working":
        return ", ".join(dict.fromkeys(step.subject for step in steps if step.state == "working"))
    if state == "unknown":
        return "not started"
    counts = Counter(step.outcome for step in steps if step.state in ("failed", "degraded", "unknown"))
    return ", ".join(f"{count} {outcome}" for outcome, count in sorted(counts.items()))
