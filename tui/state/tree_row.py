"""Measures the environment tree, and formats its lines."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from tui.state.tree import TreeLine
from tui.widgets.cells import cells
from tui.widgets.glyphs import FAULTS, TONE_OF, Glyphs
from tui.widgets.text import Line, Span, Tone, cell, fit, shorten, spread, width_of

_LAST_NOTE_COLUMN = 40


class TreeWidths(NamedTuple):
    """The column of the notes; the cells that names and faults need; and those for addresses and tags, too."""

    notes: int
    needed: int
    full: int


def measure_tree(lines: Sequence[TreeLine]) -> TreeWidths:
    """The widths of these lines."""
    ends = [(line, min(_indent(line) + cells(line.name) + 1, _LAST_NOTE_COLUMN)) for line in lines]
    notes = max((end for line, end in ends if line.note), default=0)
    needed = max((end + (cells(line.note) + 1 if _tells(line) else 0) for line, end in ends), default=0)
    full = ((notes + cells(line.note) if line.note else end) + _tag_width(line) for line, end in ends)
    return TreeWidths(notes, needed, max(full, default=0))


def _tag_width(line: TreeLine) -> int:
    """A tag needs two cells before it, and the scroll bar's after it."""
    return cells(line.tag) + 3 if line.tag else 2


def _indent(line: TreeLine) -> int:
    return 2 * line.depth + 4


def _tells(line: TreeLine) -> bool:
    """Whether a line has a note about its state; those of sound parts are details, such as addresses."""
    return bool(line.note) and (line.shown_state != "ready" or not line.depth)


def tree_row(line: TreeLine, width: int, glyphs: Glyphs, notes: int = _LAST_NOTE_COLUMN) -> Line:
    """Arrow, symbol and name, the note in the column `notes`, and the tag at the right edge if it fits."""
    arrow = (glyphs.opened if line.expanded else glyphs.closed) if line.expandable else " "
    state = line.shown_state
    row: Line = (Span("  " * line.depth + arrow + " ", "dim"), glyphs.mark(state), Span(" "))
    tone: Tone = TONE_OF[state] if state in FAULTS else "strong" if line.depth < 2 else "text"
    if column := _note_column(line, width, notes):
        name = cell(line.name, max(column - width_of(row) - 1, 4), glyphs.ellipsis)
        row += (Span(f"{name} ", tone), Span(glyphs.fold(line.note), "dim" if state == "ready" else TONE_OF[state]))
    else:
        row += (Span(shorten(line.name, max(width - width_of(row), 4), glyphs.ellipsis), tone),)
    tag = (Span(glyphs.fold(line.tag), "dim"),)
    fits = width_of(row) + width_of(tag) + 2 <= width
    return spread(row, tag, width, glyphs.ellipsis) if fits else fit(row, width, glyphs.ellipsis)


def _note_column(line: TreeLine, width: int, notes: int) -> int:
    """Where the note begins, 0 for none. In a narrow tree, details go, and a state moves towards its name."""
    latest = width - cells(line.note)
    if not line.note or (latest < notes and not _tells(line)):
        return 0
    return min(notes, max(latest, min(_indent(line) + cells(line.name) + 1, width // 2)))
