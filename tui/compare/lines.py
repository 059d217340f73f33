"""Lays aligned lines out side by side, or one below the other where the screen is narrow."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Sequence
from itertools import zip_longest

from rich.cells import chop_cells

from tui.compare.aligned import Row
from tui.widgets.glyphs import Glyphs
from tui.widgets.text import EMPTY, Line, Span, Tone, fit, format_count, width_of

WIDE = 120
"""From this width on, both sides fit beside each other."""

_MOST = 1000
"""Lines that are shown; the saved file has all of them."""

_AROUND = 24
"""Characters that stay beside the changed part of a long line."""

_SIGN = 2


def title_line(left: str, right: str, width: int, glyphs: Glyphs) -> Line:
    """The titles of both sides, above their columns if they are side by side."""
    mine, theirs = (Span(glyphs.fold(f"- {left}"), "bad"),), (Span(glyphs.fold(f"+ {right}"), "good"),)
    if width < WIDE:
        return (*mine, Span("   "), *theirs)
    return _beside(fit(mine, _half(width), glyphs.ellipsis), theirs, width, glyphs)


def difference_lines(rows: Sequence[Row], width: int, glyphs: Glyphs) -> list[Line]:
    """The lines of both sides; only the parts that differ are coloured."""
    lay_out = _side_by_side if width >= WIDE else _one_below_the_other
    lines = lay_out(rows[:_MOST], width, glyphs)
    if len(rows) > _MOST:
        lines.append((Span(f"{format_count(len(rows) - _MOST, 'more line')}: S saves all", "warn"),))
    return lines


def _side_by_side(rows: Sequence[Row], width: int, glyphs: Glyphs) -> list[Line]:
    lines: list[Line] = []
    for row in rows:
        pairs = zip_longest(*_cells(row, _half(width), glyphs), fillvalue=EMPTY)
        lines += [_beside(left, right, width, glyphs) for left, right in pairs]
    return lines


def _one_below_the_other(rows: Sequence[Row], width: int, glyphs: Glyphs) -> list[Line]:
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
    room = " " * (_half(width) - width_of(left))
    return (*left, Span(room), Span(glyphs.fold(" │ "), "dim"), *right)


def _cells(row: Row, width: int, glyphs: Glyphs) -> tuple[list[Line], list[Line]]:
    """The wrapped lines of both sides."""
    left, right = row.left, row.right
    if left is not None and left == right:
        line = fit((Span("  "), Span(glyphs.fold(left[: 2 * width]))), width, glyphs.ellipsis)
        return [line], [line]
    before = _common(left or "", right or "")
    equal = before, _common((left or "")[before:][::-1], (right or "")[before:][::-1])
    return _changed(left, equal, "-", width, glyphs), _changed(right, equal, "+", width, glyphs)


def _changed(text: str | None, equal: tuple[int, int], sign: str, width: int, glyphs: Glyphs) -> list[Line]:
    """A changed line; `equal` characters at its beginning and end are the same, and mostly left out of a long line."""
    if text is None:
        return []
    tone: Tone = "bad" if sign == "-" else "good"
    before, end = equal[0], len(text) - equal[1]
    head, part, tail = text[:before], text[before:end], text[end:]
    if len(text) + _SIGN > width:
        head = head if len(head) < width // 2 else f"{glyphs.ellipsis}{head[-_AROUND:]}"
        tail = tail if len(tail) < width // 2 else f"{tail[:_AROUND]}{glyphs.ellipsis}"
        part = part if len(part) < 10 * width else f"{part[: 10 * width]}{glyphs.ellipsis}"
    spans = (Span(glyphs.fold(head)), Span(glyphs.fold(part), tone), Span(glyphs.fold(tail)))
    rows = _wrap(spans, max(width - _SIGN, 1))
    return [(Span(f"{sign} " if not number else "  ", tone), *row) for number, row in enumerate(rows)]


def _common(one: str, other: str) -> int:
    """The number of equal characters at the beginning of both texts."""
    most = min(len(one), len(other))
    return bisect_left(range(1, most + 1), True, key=lambda size: one[:size] != other[:size])


def _wrap(line: Line, width: int) -> list[Line]:
    """Break a line after every `width` cells."""
    rows: list[Line] = []
    row: list[Span] = []
    room = width
    for span in line:
        text = span.text
        while text:
            piece = chop_cells(text, room)[0] if room else ""
            if not piece or width_of((Span(piece),)) > room:
                rows.append(tuple(row))
                row, room = [], width
                continue
            row.append(Span(piece, span.tone))
            text, room = text[len(piece) :], room - width_of((Span(piece),))
    return [*rows, tuple(row)]
