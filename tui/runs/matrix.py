"""The matrix of a run, with a line for each machine and a column for each phase."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from tui.runs.run_view import RunView, StepView
from tui.widgets.glyphs import TONE_OF, Glyphs, State
from tui.widgets.health import worst
from tui.widgets.text import Line, Span, cell

_NAME_WIDTH = 16
_MIN_WIDTH = 4
_GAP = 2


@dataclass(frozen=True, slots=True)
class Columns:
    """The visible phases, the width of each column, and the width for all columns.

    `more` is True if there are further phases to the right, `before` if there are some to the left.
    """

    phases: tuple[str, ...]
    width: int
    total_width: int
    more: bool
    before: bool

    @property
    def two_lines(self) -> bool:
        """Whether a title is longer than the column width, so that titles need two lines."""
        return any(len(phase) > self.width for phase in self.phases)


def columns_of(run: RunView, width: int, left: int = 0) -> Columns:
    """All phases from number `left` on that fit; names are shortened if necessary."""
    phases = run.phases[left:]
    total_width = max(width - _NAME_WIDTH - 4, _MIN_WIDTH + _GAP)
    longest = max((len(phase) for phase in phases), default=_MIN_WIDTH)
    column = min(longest, max(total_width // max(len(phases), 1) - _GAP, _MIN_WIDTH))
    # Titles on two alternating lines are up to two columns wide, including the last one.
    fit = max(total_width // (column + _GAP) - (longest > column), 1)
    return Columns(tuple(phases[:fit]), column, total_width, len(phases) > fit, left > 0)


def columns_with(run: RunView, phase: int, width: int, left: int = 0) -> tuple[Columns, int]:
    """Columns that include phase number `phase`, and the number of the first: `left`, or the nearest possible."""
    left = min(left, phase)
    columns = columns_of(run, width, left)
    while phase >= left + max(len(columns.phases), 1):
        left += 1
        columns = columns_of(run, width, left)
    return columns, left


def matrix_header(columns: Columns, chosen: str, glyphs: Glyphs) -> list[Line]:
    """The names of the phases: on one line if they fit, else alternating between two lines."""
    start = Span((glyphs.ellipsis if columns.before else "").rjust(_NAME_WIDTH + 1) + " ", "dim")
    overflow_mark = Span(glyphs.ellipsis if columns.more else "", "dim")
    step = columns.width + _GAP
    names: list[Span] = []
    for at, phase in enumerate(columns.phases):
        title_width = min(2 * step, columns.total_width - at * step) if columns.two_lines else step
        names.append(
            Span(
                cell(phase, title_width - _GAP, glyphs.ellipsis).ljust(title_width), "key" if phase == chosen else "dim"
            )
        )
    if not columns.two_lines:
        return [(start, *names, overflow_mark)]
    return [(start, *names[::2], overflow_mark), (Span(" " * (_NAME_WIDTH + 2 + step)), *names[1::2])]


def find_focus(run: RunView) -> tuple[str, str]:
    """The most relevant machine and phase: the first failure, else the latest phase in progress."""
    if run.failed:
        return run.failed[0].target, run.failed[0].phase
    # Steps that are only being probed change too fast to follow.
    working = {step.phase for step in run.steps.values() if step.state == "working" and step.attempts}
    return "", next((phase for phase in reversed(run.phases) if phase in working), "")


def matrix_line(run: RunView, target: str, columns: Columns, chosen: str, glyphs: Glyphs) -> Line:
    """The line of a machine: a glyph for each phase, with a word if it fits; `chosen` is the phase with the cursor."""
    name = cell(target or "environment", _NAME_WIDTH, glyphs.ellipsis)
    state = worst(step.state for step in run.steps.values() if step.target == target)
    spans = [glyphs.mark(state), Span(f" {name}", "strong" if state != "ready" else "text")]
    for phase in columns.phases:
        spans += _field(run.at(target, phase), columns.width, phase == chosen, glyphs)
    return tuple(spans)


def _field(steps: Sequence[StepView], width: int, chosen: bool, glyphs: Glyphs) -> list[Span]:
    if not steps:
        return [Span(("[ ]" if chosen else "").ljust(width + _GAP), "key" if chosen else "dim")]
    state = worst(step.state for step in steps)
    word = _word(steps, state) if width >= 8 else ""
    text = cell(f"{glyphs.states[state]} {word}" if word else glyphs.states[state], width, glyphs.ellipsis)
    if chosen:
        text = f"[{text.rstrip()}]".ljust(width + _GAP)[: width + _GAP]
    return [Span(text.ljust(width + _GAP), TONE_OF[state])]


def _word(steps: Sequence[StepView], state: State) -> str:
    """A word for the outcome; none for a step that is finished or has not started."""
    if state in ("ready", "planned"):
        return ""
    return next(step.outcome for step in steps if step.state == state).split(" ")[0]
