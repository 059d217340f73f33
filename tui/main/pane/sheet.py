"""The layout of an overview: a verdict, then titled sections whose values all start in one column."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from itertools import chain
from typing import NamedTuple

from tui.widgets.cells import wrap_words
from tui.widgets.glyphs import FAULTS, TONE_OF, Glyphs, State
from tui.widgets.text import EMPTY, Line, Span, Tone, cell, fit, spread, width_of, wrap_text

ADDRESSES = "Addresses"

_GLANCE_LINES = 5
_INDENT = Span("  ")
_MIN_LABEL = 17


class SheetRow(NamedTuple):
    """A label with a text, which wraps, or with spans; `hint` follows them, on the next line if need be.

    Without a `tone`, the text of what is ready is dim.
    """

    label: str
    value: str | Line
    state: State | None = None
    hint: Line = EMPTY
    tone: Tone | None = None


class Sheet(NamedTuple):
    """An overview: the state of a line, the `causes` of its faults, the `keys` that help, and its sections."""

    state: State
    headline: str
    summary: str = ""
    causes: Sequence[str] = ()
    keys: Sequence[Line] = ()
    sections: Mapping[str, Sequence[SheetRow]] = {}
    section_keys: Mapping[str, Sequence[Line]] = {}


def sheet_lines(sheet: Sheet, width: int, glyphs: Glyphs) -> list[Line]:
    """The whole overview, without rows that have no value and sections that have no rows."""
    sections = {title: [row for row in rows if row.value] for title, rows in sheet.sections.items()}
    labels = [len(row.label) for rows in sections.values() for row in rows]
    label_width = min(max([_MIN_LABEL, *labels]), width // 3)
    lines = [EMPTY, _headline(sheet, glyphs)]
    for cause in sheet.causes:
        lines += wrap_text((_INDENT,), glyphs.fold(cause), width)
    lines += _flow([(_INDENT,)], sheet.keys, _INDENT, width)
    for title, rows in sections.items():
        if rows:
            lines += [EMPTY, _title(title, sheet.section_keys.get(title, ()), width, glyphs)]
            lines += chain.from_iterable(_row_lines(row, label_width, width, glyphs) for row in rows)
    return [fit(_folded(line, glyphs), width, glyphs.ellipsis) for line in lines if line != (_INDENT,)]


def glance_lines(sheet: Sheet, width: int, glyphs: Glyphs) -> list[Line]:
    """A rule and the gist of an overview: state and keys, the first cause, the first addresses."""
    keys = _flow([(_INDENT,)], sheet.keys, _INDENT, width - len(sheet.headline) - 3)[0]
    headline = spread(_headline(sheet._replace(summary=""), glyphs), keys, width, glyphs.ellipsis)
    lines = [(Span(glyphs.rule * width, "dim"),), headline if sheet.keys else _headline(sheet, glyphs)]
    if sheet.causes:
        first, *rest = wrap_words(glyphs.fold(sheet.causes[0]), max(width - len(_INDENT.text), 1))
        lines += [(_INDENT, Span(text)) for text in (first, " ".join(rest)) if text]
    rows = [row for row in sheet.sections.get(ADDRESSES, ()) if row.label]
    rows = sorted(rows, key=lambda row: row.state not in FAULTS)[: _GLANCE_LINES - len(lines)]
    label_width = min(max((len(row.label) for row in rows), default=0), width // 3)
    lines += [_row_lines(row, label_width, width, glyphs)[0] for row in rows]
    return [fit(_folded(line, glyphs), width, glyphs.ellipsis) for line in lines]


def _headline(sheet: Sheet, glyphs: Glyphs) -> Line:
    tone: Tone = TONE_OF[sheet.state] if sheet.state in FAULTS else "strong"
    return (glyphs.mark(sheet.state), Span(f" {sheet.headline}", tone), Span(f"   {sheet.summary}", "dim"))


def _title(title: str, keys: Sequence[Line], width: int, glyphs: Glyphs) -> Line:
    ending = tuple(span for key in keys if key for span in (_INDENT, *key))
    return (Span(f"{title} ", "title"), Span(glyphs.rule * (width - len(title) - 1 - width_of(ending)), "dim"), *ending)


def _row_lines(row: SheetRow, label_width: int, width: int, glyphs: Glyphs) -> list[Line]:
    tone: Tone = "dim" if row.state is None else TONE_OF[row.state] if row.state in FAULTS else "text"
    label = Span(f" {cell(glyphs.fold(row.label), label_width, glyphs.ellipsis)}  ", tone)
    prefix: Line = (glyphs.mark(row.state) if row.state else Span(" "), label)
    if isinstance(row.value, str):
        usual: Tone = "dim" if row.state == "ready" else "text"
        lines = wrap_text(prefix, glyphs.fold(row.value), width, row.tone or usual)
    else:
        lines = [(*prefix, *row.value)]
    return _flow(lines, [row.hint], Span(" " * width_of(prefix)), width)


def _flow(lines: list[Line], pieces: Sequence[Line], indent: Span, width: int) -> list[Line]:
    """Continue the last line with pieces; one that does not fit begins a new line."""
    *done, last = lines
    for piece in filter(None, pieces):
        longer = (indent, *piece) if last == (indent,) else (*last, Span("   "), *piece)
        done, last = (done, longer) if width_of(longer) <= width else ([*done, last], (indent, *piece))
    return [*done, last]


def _folded(line: Line, glyphs: Glyphs) -> Line:
    return tuple(replace(span, text=glyphs.fold(span.text)) for span in line)
