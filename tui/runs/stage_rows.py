"""The lines of a run's stages, and of the steps of those that are open."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass

from tui.runs.plan import format_duration
from tui.runs.run_view import RunView, StepView
from tui.runs.stages import STAGES
from tui.widgets.glyphs import TONE_OF, Glyphs, State
from tui.widgets.table import natural_key
from tui.widgets.text import Line, Span, cell

_STAGE_WIDTH = max(map(len, STAGES))
_MAX_SUBJECT_WIDTH = 24


@dataclass(frozen=True, slots=True)
class Row:
    """A line with what it stands for; `key` stays the same while the run changes."""

    line: Line
    key: str = ""
    stage: str = ""
    step: StepView | None = None
    url: str = ""


def stage_rows(run: RunView, opened: Collection[str], now: float, glyphs: Glyphs) -> Iterator[Row]:
    """A line for each stage, followed by its steps if it is open."""
    digits = len(str(len(run.steps)))
    for stage, steps in run.stages.items():
        arrow = Span(f"{glyphs.opened if stage in opened else glyphs.closed} ", "dim")
        yield Row((arrow, *_stage_line(run, stage, digits, now, glyphs)), stage, stage)
        if stage in opened:
            yield from _step_rows(steps, now, glyphs)


def stage_state(steps: Sequence[StepView], *, running: bool) -> State:
    """The state of a stage; it is in progress from its first change until its last step ends."""
    states = {step.state for step in steps}
    if "failed" in states or states == {"ready"}:
        return "failed" if "failed" in states else "ready"
    has_begun = "working" in states or any(step.attempts for step in steps)
    if running and states & {"working", "planned"}:
        return "working" if has_begun else "planned"
    return "degraded" if has_begun or "degraded" in states else "unknown"


def _stage_line(run: RunView, stage: str, digits: int, now: float, glyphs: Glyphs) -> Line:
    steps = run.stages[stage]
    state = stage_state(steps, running=run.running)
    count = f"{sum(step.state == 'ready' for step in steps):>{digits}} of {len(steps):<{digits}}"
    seconds = _duration(steps, now if state == "working" else None)
    return (
        glyphs.mark(state),
        Span(f" {stage:<{_STAGE_WIDTH}}", "dim" if state in ("planned", "unknown") else "strong"),
        Span(f"  {count}", "dim"),
        Span(f"  {format_duration(seconds)}" if seconds is not None else ""),
        Span(f"  {_remark(steps, state)}".rstrip(), "dim" if state == "ready" else TONE_OF[state]),
    )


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


def _step_rows(steps: Sequence[StepView], now: float, glyphs: Glyphs) -> Iterator[Row]:
    subject_width = min(max(len(step.subject) for step in steps), _MAX_SUBJECT_WIDTH)
    name_width = max(len(step.kind.name) for step in steps)
    for step in sorted(steps, key=lambda step: natural_key(step.subject)):
        line = (
            Span("    "),
            glyphs.mark(step.state),
            Span(f" {cell(step.subject, subject_width, glyphs.ellipsis)}", "accent"),
            Span(f"  {step.kind.name:<{name_width}}"),
            Span(f"  {_result(step, now)}".rstrip(), "dim" if step.state == "ready" else TONE_OF[step.state]),
        )
        yield Row(line, step.id, step.kind.stage, step)


def _result(step: StepView, now: float) -> str:
    if step.state == "working":
        return format_duration(step.elapsed(now))
    if step.outcome == "done":
        return format_duration(step.seconds)
    return "" if step.state == "planned" else step.outcome
