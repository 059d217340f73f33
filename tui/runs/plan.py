"""The text of a plan: its summary, losses, warnings and etcd voters, then each machine's steps with their diffs."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from core.agent.common.periods import format_duration
from core.api.home.losses import loss_lines
from core.api.home.runs import PlanChange, PlanStep, Preview, Quorum
from core.progress.opened_ports import opening_lines
from core.progress.plan_summary import for_reading, machines_first, plan_summary
from tui.dialogs.summary_lines import summary_lines
from tui.widgets.glyphs import Glyphs
from tui.widgets.text import EMPTY, Line, Span, Tone, format_count, width_of, wrap_text

KEYS = (("enter", "Expand or collapse a step"), ("a", "All steps"), ("D", "Deploy"), ("esc", "Back"))
"""The keys of the plan."""

_MARKS: Mapping[str, tuple[str, Tone]] = {
    "create": ("+", "good"),
    "update": ("~", "warn"),
    "delete": ("-", "bad"),
    "start": ("▸", "working"),
    "restart": ("↻", "warn"),
    "stop": ("■", "warn"),
    "run": ("▸", "working"),
    "wait": ("…", "dim"),
}
_DIFF: Mapping[str, Tone] = {"+": "good", "-": "bad", "@": "working"}
_PHASE_WIDTH = 12
_COLLAPSED_LINES = 6
"""The number of diff lines that a collapsed step shows."""


@dataclass(frozen=True, slots=True)
class PlanRow:
    """A line of the plan with the id of its step, "" if it belongs to none."""

    line: Line
    step: str = ""


def plan_heading(environment: str, preview: Preview | None, width: int) -> Line:
    """The number of steps, the estimated time, and a note that nothing was changed, as far as they fit whole."""
    line: Line = (Span(f" Plan of {environment}", "title"),)
    if preview is None or not preview.steps:
        return line
    parts = (
        Span(" SIMULATED " if preview.simulated else "", "badge"),
        Span(format_count(len(preview.steps), "step"), "strong"),
        Span(f"about {format_duration(preview.seconds)}" if preview.seconds else "", "strong"),
        Span("nothing has been changed yet", "dim"),
    )
    for part in parts:
        longer = (*line, Span("   "), part)
        line = longer if part.text and width_of(longer) <= width else line
    return line


def plan_rows(preview: Preview | None, error: str, opened: frozenset[str], width: int, glyphs: Glyphs) -> list[PlanRow]:
    """The lines of the plan; collapsed steps show only the first lines of their diffs."""
    if error:
        lines = wrap_text((glyphs.mark("failed"), Span(" ")), glyphs.fold(error), width, "bad")
        return [PlanRow(line) for line in lines]
    if preview is None:
        return [PlanRow((Span("comparing the machines with the document", "dim"),))]
    if not preview.steps:
        nothing: Line = (glyphs.mark("ready"), Span(" nothing to do: everything matches the document"))
        return [PlanRow(line) for line in (*_warnings(preview, width, glyphs), nothing)]
    summary = summary_lines(plan_summary(preview.steps), width, glyphs)
    rows = [PlanRow(line) for line in (*summary, EMPTY, *_warnings(preview, width, glyphs))]
    for target in dict.fromkeys(step.target for step in machines_first(preview.steps)):
        steps = [for_reading(step) for step in preview.steps if step.target == target]
        rows += [PlanRow(_target(target, steps)), *_steps(steps, opened, width, glyphs), PlanRow(EMPTY)]
    return rows


def _warnings(preview: Preview, width: int, glyphs: Glyphs) -> list[Line]:
    lines: list[Line] = []
    for loss in loss_lines(preview.losses):
        lines += wrap_text((glyphs.mark("failed"), Span(" ")), glyphs.fold(f"lost for good: {loss}"), width, "bad")
    for risk in (*preview.notes, *preview.risks):
        lines += wrap_text((glyphs.mark("degraded"), Span(" ")), glyphs.fold(risk), width, "warn")
    for quorum in preview.quorums:
        lines += _quorum(quorum, width, glyphs)
    return [*lines, EMPTY] if lines else []


def _quorum(quorum: Quorum, width: int, glyphs: Glyphs) -> list[Line]:
    worse = quorum.tolerates_after < quorum.tolerates_before
    text = (
        f"etcd of {quorum.cluster}: voters {quorum.voters_before} → {quorum.voters_after}, "
        f"tolerates the loss of {quorum.tolerates_before} → {quorum.tolerates_after}"
    )
    text += f"   joining {', '.join(quorum.joining)}" if quorum.joining else ""
    text += f"   leaving {', '.join(quorum.leaving)}" if quorum.leaving else ""
    mark = glyphs.mark("degraded" if worse else "ready")
    return wrap_text((mark, Span(" ")), glyphs.fold(text), width, "warn" if worse else "text")


def _target(target: str, steps: Sequence[PlanStep]) -> Line:
    estimates = [step.seconds for step in steps if step.seconds]
    about = f"   about {format_duration(sum(estimates))}" if estimates else ""
    return (Span(target, "title"), Span(f"   {format_count(len(steps), 'step')}{about}", "dim"))


def _steps(steps: Sequence[PlanStep], opened: frozenset[str], width: int, glyphs: Glyphs) -> Iterator[PlanRow]:
    phase_width = max([_PHASE_WIDTH, *(len(step.phase) + 1 for step in steps)])
    for step in steps:
        arrow = glyphs.opened if step.id in opened else glyphs.closed
        seconds = f"   {step.seconds:.0f} s" if step.seconds else ""
        step_line = (
            Span(f"  {arrow} "),
            Span(f"{step.phase:<{phase_width}}", "dim"),
            Span(glyphs.fold(step.title), "strong"),
        )
        yield PlanRow((*step_line, Span(seconds, "dim")), step.id)
        if step.trouble:
            lead = Span("      "), glyphs.mark("failed" if step.refused else "unknown"), Span(" ")
            lines = wrap_text(lead, glyphs.fold(step.trouble), width, "bad" if step.refused else "warn")
            yield from (PlanRow(line, step.id) for line in lines)
        for text in opening_lines(step.opens or (), step.closes):
            lines = wrap_text((Span("      > ", "warn"),), glyphs.fold(text), width, "warn")
            yield from (PlanRow(line, step.id) for line in lines)
        yield from _changes(step, step.id in opened, width, glyphs)


def _changes(step: PlanStep, opened: bool, width: int, glyphs: Glyphs) -> Iterator[PlanRow]:
    lines = [line for change in step.changes for line in _change(change, width, glyphs)]
    # A list of new certificates would push the machines off the screen.
    most = _COLLAPSED_LINES if not all(change.secret for change in step.changes) else 1
    visible_lines = lines if opened or len(lines) <= most + 1 else lines[:most]
    yield from (PlanRow(line, step.id) for line in visible_lines)
    if len(visible_lines) < len(lines):
        yield PlanRow(
            (Span(f"        {glyphs.ellipsis} {format_count(len(lines) - len(visible_lines), 'more line')}", "dim"),),
            step.id,
        )


def _change(change: PlanChange, width: int, glyphs: Glyphs) -> list[Line]:
    mark, tone = _MARKS.get(change.action, ("~", "text"))
    hidden = "   (content hidden)" if change.secret else ""
    lines: list[Line] = [
        (Span(f"      {glyphs.fold(mark)} ", tone), Span(glyphs.fold(change.subject), tone), Span(hidden, "dim"))
    ]
    for text in change.diff:
        lines += wrap_text((Span("          "),), glyphs.fold(text), width, _DIFF.get(text[:1], "dim"))
    return lines
