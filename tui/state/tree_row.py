"""Formats a line of the environment tree."""

from __future__ import annotations

from tui.state.tree import TreeLine
from tui.widgets.glyphs import TONE_OF, Glyphs
from tui.widgets.text import Line, Span, Tone, cell, fit, shorten, spread


def tree_row(line: TreeLine, width: int, glyphs: Glyphs) -> Line:
    """Format a line: arrow, symbol and name, the note in a column, the tag at the right edge."""
    arrow = (glyphs.opened if line.expanded else glyphs.closed) if line.expandable else " "
    state = "stale" if line.branch.stale_since is not None else line.state
    prefix: Line = (Span("  " * line.depth + arrow + " ", "dim"), glyphs.mark(state), Span(" "))
    name_width = _note_column(width) - 2 * line.depth - 5
    tone: Tone = "strong" if line.depth < 2 else "text"
    tag: Line = (Span(glyphs.fold(line.tag), "dim"),)
    if not line.note:
        return spread(
            (*prefix, Span(shorten(line.name, name_width + 8, glyphs.ellipsis), tone)), tag, width, glyphs.ellipsis
        )
    # A long name first moves the note to the right, then it is shortened.
    spare = width - 2 * line.depth - 6 - len(line.note) - len(line.tag)
    name = Span(cell(line.name, max(name_width, min(len(line.name), spare)), glyphs.ellipsis) + " ", tone)
    note = Span(glyphs.fold(line.note), TONE_OF[state] if state != "ready" else "dim")
    return fit(spread((*prefix, name, note), tag, width, glyphs.ellipsis), width, glyphs.ellipsis)


def _note_column(width: int) -> int:
    return max(16, min(36, width // 2))
