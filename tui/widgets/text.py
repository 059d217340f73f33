"""Lines of text with semantic colours ("tones"), as view models create and line widgets paint them."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from typing import Literal, get_args

from rich.style import Style

from core.support import columns
from core.support.lazy_dataclasses import dataclass
from tui.widgets.cells import cells, cut, wrap_words

_GENERATED_END = re.compile("-[bcdfghjklmnpqrstvwxz2456789]{5}")
"""The random suffix that Kubernetes appends to a generated name (apimachinery, pkg/util/rand)."""

Tone = Literal[
    "text",
    "dim",
    "strong",
    "title",
    "good",
    "working",
    "warn",
    "bad",
    "stale",
    "accent",
    "key",
    "badge",
    "match",
    "term-a",
    "term-b",
    "term-c",
]
"""The meaning of a piece of text; the theme chooses its colour, and adjacent words say the same."""

TONES: tuple[Tone, ...] = get_args(Tone)


_UNSTYLED = Style.null()


@dataclass(frozen=True, slots=True)
class Span:
    """A piece of a line in one tone."""

    text: str
    tone: Tone = "text"

    def part(self, start: int, end: int | None = None) -> Span:
        """A piece of this piece."""
        return Span(self.text[start:end], self.tone)


@dataclass(frozen=True, slots=True)
class Link(Span):
    """A piece of text that is a URL, which terminals can open."""


@dataclass(frozen=True, slots=True)
class Continuation(Span):
    """The indentation of a row that continues the one above; a selection joins the two without it."""


@dataclass(frozen=True, slots=True)
class Coloured(Span):
    """A piece of a program's output in the colours that the program chose; the theme keeps them readable."""

    style: Style = _UNSTYLED

    def part(self, start: int, end: int | None = None) -> Span:
        return Coloured(self.text[start:end], self.tone, self.style)


Line = tuple[Span, ...]

EMPTY: Line = ()


def format_count(number: int, noun: str) -> str:
    """Format a number with its noun: "1 line", "2,000 lines"."""
    return f"{number:,} {noun}" + ("" if number == 1 else "s")


def plain(line: Line) -> str:
    """The line's text."""
    return "".join(span.text for span in line)


def width_of(line: Line) -> int:
    """The line's width in terminal cells."""
    return sum(len(span.text) if span.text.isascii() else cells(span.text) for span in line)


def shorten(text: str, width: int, ellipsis: str) -> str:
    """Shorten a text to at most `width` cells, with an ellipsis in its middle or before a generated suffix."""
    if cells(text) <= width:
        return text
    free_cells = width - cells(ellipsis)
    if free_cells <= 0:
        return cut(text, width).rstrip()
    end_cells = min(free_cells // 2, 5) if _GENERATED_END.fullmatch(text[-6:]) else free_cells // 2
    end = text[len(text) - end_cells :]
    while cells(end) > end_cells:
        end = end[1:]
    return cut(text, free_cells - end_cells) + ellipsis + end


def cell(text: str, width: int, ellipsis: str) -> str:
    """Shorten or pad a text to exactly `width` cells."""
    if text.isascii() and len(text) <= width:
        return text.ljust(width)
    return _pad(shorten(text, width, ellipsis), width)


def truncate(text: str, width: int, ellipsis: str) -> str:
    """Truncate or pad a text to exactly `width` cells, with an ellipsis at the end: for sentences."""
    if cells(text) <= width:
        return _pad(text, width)
    return _pad(cut(text, width - cells(ellipsis)) + ellipsis[: max(width, 0)], width)


def fit(line: Line, width: int, ellipsis: str) -> Line:
    """Truncate a line to at most `width` cells, with an ellipsis at the end."""
    if width_of(line) <= width:
        return line
    spans: list[Span] = []
    free_cells = max(width - cells(ellipsis), 0)
    for span in line:
        spans.append(span.part(0, len(cut(span.text, free_cells))))
        free_cells -= cells(spans[-1].text)
        if free_cells <= 0 or len(spans[-1].text) < len(span.text):
            break
    return (*spans, Span(ellipsis[: max(width, 0)], "dim"))


def split_line(line: Line, positions: Iterable[int]) -> list[Line]:
    """Split a line at these positions, which ascend, in one pass."""
    parts: list[list[Span]] = [[]]
    ahead = iter(positions)
    position = next(ahead, None)
    at = 0
    for span in line:
        start, size = 0, len(span.text)
        while position is not None and position < at + size:
            parts[-1].append(span.part(start, position - at))
            parts.append([])
            start, position = position - at, next(ahead, None)
        parts[-1].append(span.part(start) if start else span)
        at += size
    return [tuple(part) for part in parts]


def spread(left: Line, right: Line, width: int, ellipsis: str) -> Line:
    """Put `left` at the left edge and `right` at the right edge; `left` is truncated if both do not fit."""
    left_width = width - width_of(right)
    if left_width < 4:
        return fit(left, width, ellipsis)
    left = fit(left, left_width - 1, ellipsis)
    return (*left, Span(" " * (left_width - width_of(left))), *right)


def wrap_text(prefix: Line, text: str, width: int, tone: Tone = "text") -> list[Line]:
    """Wrap `text` after `prefix`; continuation lines are indented to its start."""
    indent = width_of(prefix)
    first, *later = wrap_words(text, max(width - indent, 16))
    return [(*prefix, Span(first, tone)), *((Span(" " * indent), Span(row, tone)) for row in later)]


def _pad(text: str, width: int) -> str:
    return text + " " * (width - cells(text))


def aligned(rows: Sequence[Sequence[str]]) -> list[str]:
    """Rows of short texts as lines whose columns line up."""
    return columns.aligned(rows, cells)
