"""Lays aligned lines out side by side, or one below the other where the screen is narrow."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Sequence
from itertools import zip_longest

from rich.cells import chop_cells

from tui.compare.aligned import DiffRow
from tui.widgets.glyphs import Glyphs
from tui.widgets.text import EMPTY, Line, Span, Tone, fit, format_count, width_of

WIDE = 120
"""The minimum width at which both sides fit next to each other."""

_MAX_LINES = 1000
"""The maximum number of displayed lines; the saved file has all of them."""

_CONTEXT_CHARACTERS = 24
"""Characters of context around the changed part of a long line."""

_SIGN = 2


def title_line(left: str, right: str, width: int, glyphs: Glyphs) -> Line:
    """The titles of both sides, above their columns if they are side by side."""
    left_title, right_title = (Span(glyphs.fold(f"- {left}"), "bad"),), (Span(glyphs.fold(f"+ {right}"), "good"),)
    if width < WIDE:
        return (*left_title, Span("   "), *right_title)
    return _beside(fit(left_title, _half(width), glyphs.ellipsis), right_title, width, glyphs)


def difference_lines(rows: Sequence[DiffRow], width: int, glyphs: Glyphs) -> list[Line]:
    """The lines of both sides; only the parts that differ are coloured."""
    lay_out = _side_by_side if width >= WIDE else _stacked
    lines = lay_out(rows[:_MAX_LINES], width, glyphs)
    if len(rows) > _MAX_LINES:
        lines.append((Span(f"{format_count(len(rows) - _MAX_LINES, 'more line')}: S saves all", "warn"),))
    return lines


def _side_by_side(rows: Sequence[DiffRow], width: int, glyphs: Glyphs) -> list[Line]:
    lines: list[Line] = []
    for row in rows:
        pairs = zip_longest(*_cells(row, _half(width), glyphs), fillvalue=EMPTY)
        lines += [_beside(left, right, width, glyphs) for left, right in pairs]
    return lines


def _stacked(rows: Sequence[DiffRow], width: int, glyphs: Glyphs) -> list[Line]:
    """Like a unified diff: consecutive changed lines of the left side, then those of the right one."""
    lines: list[Line] = []
    waiting: list[Line] = []
    for row in rows:
        left, right = _cells(row, width, glyphs)
        if not row.differs:
            lines += waiting
            waiting.clear()
        lines += left
        waiting += right if row.differs else []
    return lines + waiting


def _half(width: int) -> int:
    return (width - 3) // 2


def _beside(left: Line, right: Line, width: int, glyphs: Glyphs) -> Line:
    padding = " " * (_half(width) - width_of(left))
    return (*left, Span(padding), Span(glyphs.fold(" │ "), "dim"), *right)


def _cells(row: DiffRow, width: int, glyphs: Glyphs) -> tuple[list[Line], list[Line]]:
    """The wrapped lines of both sides."""
    left, right = row.left, row.right
    if left is not None and left == right:
        line = fit((Span("  "), Span(glyphs.fold(left[: 2 * width]))), width, glyphs.ellipsis)
        return [line], [line]
    before = _common_prefix_length(left or "", right or "")
    equal = before, _common_prefix_length((left or "")[before:][::-1], (right or "")[before:][::-1])
    return _changed(left, equal, "-", width, glyphs), _changed(right, equal, "+", width, glyphs)


def _changed(text: str | None, equal: tuple[int, int], sign: str, width: int, glyphs: Glyphs) -> list[Line]:
    """A changed line; `equal` characters at its beginning and end are the same, and mostly left out of a long line."""
    if text is None:
        return []
    tone: Tone = "bad" if sign == "-" else "good"
    before, end = equal[0], len(text) - equal[1]
    prefix, part, suffix = text[:before], text[before:end], text[end:]
    if len(text) + _SIGN > width:
        prefix = prefix if len(prefix) < width // 2 else f"{glyphs.ellipsis}{prefix[-_CONTEXT_CHARACTERS:]}"
        suffix = suffix if len(suffix) < width // 2 else f"{suffix[:_CONTEXT_CHARACTERS]}{glyphs.ellipsis}"
        part = part if len(part) < 10 * width else f"{part[: 10 * width]}{glyphs.ellipsis}"
    spans = (Span(glyphs.fold(prefix)), Span(glyphs.fold(part), tone), Span(glyphs.fold(suffix)))
    rows = _wrap(spans, max(width - _SIGN, 1))
    return [(Span(f"{sign} " if not number else "  ", tone), *row) for number, row in enumerate(rows)]


def _common_prefix_length(left: str, right: str) -> int:
    """The number of equal characters at the beginning of both texts."""
    limit = min(len(left), len(right))
    return bisect_left(range(1, limit + 1), True, key=lambda size: left[:size] != right[:size])


def _wrap(line: Line, width: int) -> list[Line]:
    """Break a line after every `width` cells."""
    rows: list[Line] = []
    row: list[Span] = []
    free_cells = width
    for span in line:
        text = span.text
        while text:
            piece = chop_cells(text, free_cells)[0] if free_cells else ""
            if not piece or width_of((Span(piece),)) > free_cells:
                rows.append(tuple(row))
                row, free_cells = [], width
                continue
            row.append(Span(piece, span.tone))
            text, free_cells = text[len(piece) :], free_cells - width_of((Span(piece),))
    return [*rows, tuple(row)]
