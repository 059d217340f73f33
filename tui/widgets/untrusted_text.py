"""Sanitizes untrusted text in what Textual draws itself: titles, the palette, input fields."""

from __future__ import annotations

from rich.segment import Segment
from textual.color import Color
from textual.content import Content
from textual.filter import LineFilter

from core.support.cleaning import clean_line, without_controls


class ControlFilter(LineFilter):
    """Removes control characters from every painted line; they take no cell, so nothing moves."""

    def apply(self, segments: list[Segment], background: Color) -> list[Segment]:
        return [
            segment if segment.text.isprintable() else segment._replace(text=without_controls(segment.text))
            for segment in segments
        ]


def plain_title(text: str) -> Content:
    """A title for a border, which would read a `str` as markup."""
    return Content(clean_line(text))
