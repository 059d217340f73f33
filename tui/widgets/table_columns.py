"""Formats a table's lines: chooses the columns that fit, and fills their cells."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from core.support.cleaning import clean_cell
from core.support.lazy_dataclasses import dataclass
from tui.widgets.glyphs import TONE_OF, Glyphs
from tui.widgets.table import R, Table
from tui.widgets.text import Line, Span, Tone, cell, truncate

_GAP = 2
_MIN_NAME = 24
_SHORT_NAME = 18
"""Minimum width of the first column where it would otherwise displace a column that stays."""

_MIN_TEXT = 16
"""Minimum width of a text column; columns that do not fit then are reached by scrolling."""

_MIN_BESIDE_PROSE = 12
_MIN_NAME_BESIDE_PROSE = 18
_MIN_PROSE = 28
_COMFORTABLE_PROSE = 60
"""Prose wider than this shrinks first, narrower prose only after all other texts."""

_PREFIX_WIDTH = 4
"""Cells before the first column: the row's mark and the symbol of its state."""

_NEUTRAL = ("ready", "unknown", "stale")
_UNITS = ((86400, "d"), (3600, "h"), (60, "m"))


@dataclass(frozen=True, slots=True)
class ColumnFit:
    """The visible columns and their widths; `more` says whether there are others to the right."""

    columns: tuple[int, ...]
    widths: tuple[int, ...]
    more: bool


def fit_columns(table: Table[Any], width: int, left: int = 0) -> ColumnFit:
    """Choose the columns that fit: the first one, then those from number `left` on; long texts shrink first."""
    first, *others = (number for number in table.shown_columns if not table.is_vacant(number))
    # If the second column has to leave an unscrolled table, the first step shows it.
    skipped = left - 1 if left and others and others[0] not in fit_columns(table, width).columns else left
    visible = [first, *others[skipped:]]
    prose = [number for number in visible if table.columns[number].prose]
    min_widths = {number: _min_width(table, number, _MIN_BESIDE_PROSE if prose else _MIN_TEXT) for number in visible}
    while _PREFIX_WIDTH + sum(min_widths[number] + _GAP for number in visible) > width:
        # The column that was scrolled to stays, or one of little worth could never be seen.
        spared = [number for number in visible[2 if left else 1 :] if number not in prose]
        extra = [number for number in spared if not table.columns[number].stays]
        if not extra and min_widths[first] > _SHORT_NAME:
            min_widths[first] = _SHORT_NAME
            continue
        if not spared:
            break
        visible.remove(min(reversed(extra or spared), key=lambda number: table.columns[number].worth))
    widths = {number: table.width(number) for number in visible}
    excess = _PREFIX_WIDTH + sum(widths.values()) + _GAP * len(widths) - width
    briefs = {number: min_widths[number] for number in visible if table.columns[number].brief}
    if excess > 0:
        excess -= sum(widths[number] - least for number, least in briefs.items())
        widths |= briefs
    excess = _shrink(widths, dict.fromkeys(prose, _COMFORTABLE_PROSE), excess)
    names = {number: min_widths[number] for number in visible if table.columns[number].names}
    short = {number: min_widths[number] for number in visible if number not in prose and number not in names}
    excess = _shrink(widths, short, excess)
    excess = _shrink(widths, names | dict.fromkeys(prose, _MIN_PROSE), excess)
    _shrink(widths, dict.fromkeys(prose, _MIN_BESIDE_PROSE), excess)
    return ColumnFit(tuple(visible), tuple(widths.values()), len(visible) - 1 < len(others) - skipped)


def header_line(table: Table[Any], columns: ColumnFit, glyphs: Glyphs, *, left: int = 0) -> Line:
    """The column titles; an arrow and a colour mark the sort column."""
    spans = [Span(f" {glyphs.ellipsis if left else ''}".ljust(_PREFIX_WIDTH), "dim")]
    for number, width in zip(columns.columns, columns.widths, strict=True):
        column = table.columns[number]
        sorted_by = number == table.sort
        arrow = (glyphs.down if table.descending != column.falling else glyphs.up) if sorted_by else ""
        title = f"{column.title.upper()}{arrow}"
        title = cell(f"{title:>{width}}" if column.right else title, width, glyphs.ellipsis)
        spans.append(Span(title + " " * _GAP, "key" if sorted_by else "dim"))
    if columns.more:
        # The key that scrolls to the other columns.
        spans.append(Span(glyphs.fold("→"), "key"))
    return tuple(spans)


def row_line(table: Table[R], row: R, columns: ColumnFit, now: float, glyphs: Glyphs) -> Line:
    """A row: its mark, the symbol of its state, its values.

    Names and states have the colour of the state; a marked, failed or finished row has one colour throughout.
    """
    marked = row.key in table.marked
    state = table.state(row)
    spans = [Span(f" {glyphs.marked}" if marked else "  ", "accent"), glyphs.mark(state), Span(" ")]
    tone: Tone = TONE_OF[state] if state not in _NEUTRAL else "text"
    whole: Tone | None = (
        "accent" if marked else tone if state == "failed" else "dim" if table.is_finished(row) else None
    )
    for number, width in zip(columns.columns, columns.widths, strict=True):
        column = table.columns[number]
        text = glyphs.fold(column.text(row, now))
        own = tone if column.shows_state or number == 0 else column.tone(row) if column.tone else "text"
        if column.brief:
            spans += _brief_cell(text, width, whole or own, complete=width >= table.width(number))
            continue
        shorten = truncate if column.prose else cell
        text = shorten(f"{text:>{width}}" if column.right else text, width, glyphs.ellipsis)
        spans.append(Span(text + " " * _GAP, whole or own))
    return tuple(spans)


def _brief_cell(text: str, width: int, tone: Tone, *, complete: bool) -> Line:
    """The first word, and in a `complete` column the rest, which is dim unless the value needs attention."""
    end = f"{text} ".index(" ", len(text) - len(text.lstrip()))
    rest = text[end:width] if complete else ""
    return Span(text[:end], tone), Span(rest.ljust(width + _GAP - end), "dim" if tone == "text" else tone)


def short_age(seconds: float) -> str:
    """Format a duration for a table: "12s", "3m", "5h", "9d"."""
    seconds = max(seconds, 0)
    for length, unit in _UNITS:
        if seconds >= length:
            return f"{int(seconds // length)}{unit}"
    return f"{int(seconds)}s"


def table_text(table: Table[Any], now: float) -> str:
    """The visible rows and columns as tab-separated text, safe to open in a spreadsheet."""
    columns = [table.columns[number] for number in table.shown_columns]
    rows = [[column.title for column in columns]]
    rows += [[column.value(table[at], now) for column in columns] for at in range(len(table))]
    return "".join("\t".join(map(clean_cell, row)) + "\n" for row in rows)


def _shrink(widths: dict[int, int], floors: Mapping[int, int], excess: int) -> int:
    """Shrink the columns with a minimum width, the one with the most spare cells first; returns the excess left."""
    while excess > 0 and floors:
        widest = max(floors, key=lambda number: widths[number] - floors[number])
        if widths[widest] <= floors[widest]:
            break
        widths[widest] -= 1
        excess -= 1
    return excess


def _min_width(table: Table[Any], number: int, least: int) -> int:
    """A column's minimum width; numbers and ages are never truncated."""
    column = table.columns[number]
    if column.brief:
        return len(column.title) + 1
    if column.right or column.ages:
        return table.width(number)
    if column.prose:
        least = _MIN_PROSE
    elif column.names:
        least = _MIN_NAME_BESIDE_PROSE
    elif number == 0 or column.shows_state:
        least = _MIN_NAME
    return min(table.width(number), least)
