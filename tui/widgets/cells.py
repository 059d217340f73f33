"""Measures, cuts and wraps text in terminal cells: for every script, in time that grows with the measured text."""

from __future__ import annotations

import re

from rich.cells import get_character_cell_size


class _Widths(dict[int, str]):
    """The width of each character as a digit, measured once."""

    def __missing__(self, code: int) -> str:
        width = self[code] = str(get_character_cell_size(chr(code)))
        return width


# A variation selector makes some characters wider: counting a cell too many is better than one too few.
_WIDTHS = _Widths({0xFE0F: "1"})

_WIDE = re.compile("[\u3041-\u3096\u30a1-\u30fa\u4e00-\u9fff\uac00-\ud7a3\uff01-\uff5e]+")
"""Kana, Chinese, Hangul and full-width forms: they all take two cells, and are counted faster than one by one."""


def cells(text: str) -> int:
    """The width of a text in terminal cells."""
    if text.isascii():
        return len(text)
    rest = _WIDE.sub("", text)
    wide = len(text) - len(rest)
    if rest.isascii():
        return len(text) + wide
    widths = rest.translate(_WIDTHS)
    return len(text) + wide + widths.count("2") - widths.count("0")


def piece_end(text: str, start: int, free_cells: int) -> int:
    """The end of the longest piece from `start` on that fits into `free_cells`; only this piece is measured."""
    end, size = start, len(text)
    while free_cells > 0 and end < size:
        piece = text[end : end + free_cells]
        if not piece.isascii():
            # No character takes more than two cells.
            piece = piece[: max(free_cells // 2, 1)]
        width = cells(piece)
        if width > free_cells:
            return end
        end += len(piece)
        free_cells -= width
    # Combining characters belong to the character before them.
    while start < end < size and not cells(text[end]):
        end += 1
    return end


def cut(text: str, width: int) -> str:
    """The beginning of a text that fits into `width` cells."""
    return text[: piece_end(text, 0, width)]


def row_breaks(text: str, width: int, later_width: int = 0) -> list[int]:
    """The positions at which to wrap a text: after a space, if there is one in the second half of the row.

    `later_width` is the width of all rows after the first one, 0 if it is the same.
    """
    breaks: list[int] = []
    at, size, width, ascii = 0, len(text), max(width, 1), text.isascii()
    while (end := at + width if ascii else max(piece_end(text, at, width), at + 1)) < size:
        at = text.rfind(" ", (at + end) // 2, end) + 1 or end
        breaks.append(at)
        width = later_width or width
    return breaks


def wrap_words(text: str, width: int) -> list[str]:
    """Wrap a sentence between words; the spaces at which it is wrapped are left out."""
    rows: list[str] = []
    at, size = 0, len(text)
    while (end := max(piece_end(text, at, width), at + 1)) < size:
        blank = end if text[end] == " " else text.rfind(" ", at, end)
        end = blank if text[at : max(blank, at)].strip() else end
        rows.append(text[at:end].rstrip())
        at = end + len(text[end : end + width]) - len(text[end : end + width].lstrip())
    return [*rows, text[at:].rstrip()]


def count_rows(text: str, width: int) -> int:
    """The number of rows that a text takes."""
    if len(text) <= width and text.isascii():
        return 1
    return len(row_breaks(text, width)) + 1
