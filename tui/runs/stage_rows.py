"""The lines of a run's stages, and of the steps of those that are open."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass

from core.agent.common.periods import format_duration
from core.progress.run_view import RunView, StepView
from core.progress.stage_progress import StageProgress, stage_progress
from core.progress.stages import STAGES
from tui.widgets.glyphs import TONE_OF, Glyphs
from tui.widgets.table import natural_key
from tui.widgets.text import Line, Span, cell

_STAGE_WIDTH = max(map(len, STAGES))
_MAX_SUBJECT_WIDTH = 24


@dataclass(frozen=True, slots=True)
class RunLine:
    """A line with what it stands for; `key` stays the same while the run changes."""

    line: Line
    key: str = ""
    stage: str = ""
    step: StepView | None = None
    url: str = ""


def stage_rows(run: RunView, opened: Collection[str], now: float, glyphs: Glyphs) -> Iterator[RunLine]:
    """A line for each stage, followed by its steps if it is open; stages that had nothing to do are left out."""
    stages = {stage: steps for stage, steps in run.stages.items() if stage in opened or not all(map(_was_idle, steps))}
    if run.stages and not stages:
        yield RunLine((Span("  "), glyphs.mark("ready"), Span(" nothing had to change")))
    for stage, steps in stages.items():
        arrow = Span(f"{glyphs.opened if stage in opened else glyphs.closed} ", "dim")
        yield RunLine((arrow, *_stage_line(stage_progress(run, stage, now), glyphs)), stage, stage)
        if stage in opened:
            yield from _step_rows(steps, now, glyphs)


def _was_idle(step: StepView) -> bool:
    return step.state == "ready" and not step.has_changed


def _stage_line(stage: StageProgress, glyphs: Glyphs) -> Line:
    return (
        glyphs.mark(stage.state),
        Span(f" {stage.name:<{_STAGE_WIDTH}}", "dim" if stage.state in ("planned", "unknown") else "strong"),
        Span(f"  {stage.count}", "dim"),
        Span(f"  {format_duration(stage.seconds)}" if stage.seconds is not None else ""),
        Span(f"  {stage.remark}".rstrip(), "dim" if stage.state == "ready" else TONE_OF[stage.state]),
    )


def _step_rows(steps: Sequence[StepView], now: float, glyphs: Glyphs) -> Iterator[RunLine]:
    subject_width = min(max(len(step.subject) for step in steps), _MAX_SUBJECT_WIDTH)
    name_width = max(len(step.kind.name) for step in steps)
    for step in sorted(steps, key=lambda step: natural_key(step.subject)):
        line = (
            Span("    "),
            glyphs.mark(step.state),
            Span(f" {cell(step.subject, subject_width, glyphs.ellipsis)}", "strong"),
            Span(f"  {step.kind.name:<{name_width}}"),
            Span(f"  {_result(step, now)}".rstrip(), "dim" if step.state == "ready" else TONE_OF[step.state]),
        )
        yield RunLine(line, step.id, step.kind.stage, step)


def _result(step: StepView, now: float) -> str:
    if step.state == "working":
        return format_duration(step.elapsed(now))
    if step.outcome == "done":
        return format_duration(step.seconds)
    return "" if step.state == "planned" else step.outcome
