"""Rows of text as lines with aligned columns."""

from __future__ import annotations

from collections.abc import Callable, Sequence


def aligned(rows: Sequence[Sequence[str]], width: Callable[[str], int] = len) -> list[str]:
    """`width` measures a text; the console counts the cells of wide characters."""
    widths = [max(map(width, column)) for column in zip(*rows, strict=False)]
    padded = ((cell + " " * (most - width(cell)) for cell, most in zip(row, widths, strict=True)) for row in rows)
    return ["  ".join(cells).rstrip() for cells in padded]
