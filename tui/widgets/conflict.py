"""Shows a text that two people changed at the same time, as two diffs against their common base."""

from __future__ import annotations

import difflib
from dataclasses import dataclass

from tui.widgets.glyphs import Glyphs
from tui.widgets.highlighting import reader_lines
from tui.widgets.text import EMPTY, Line, Span, wrap_text


@dataclass(frozen=True, slots=True)
class Conflict:
    """Two changed versions of a text: `mine` and `theirs`, and the `base` of both.

    `collisions` describe the places that both sides changed differently.
    """

    title: str
    message: str
    base: str
    mine: str
    theirs: str
    mine_title: str = "Your changes"
    theirs_title: str = "Changes made in the meantime"
    collisions: tuple[str, ...] = ()


def conflict_lines(sides: Conflict, width: int, glyphs: Glyphs) -> list[Line]:
    """The message and the collisions, followed by both diffs."""
    lines = wrap_text((glyphs.mark("degraded"), Span(" ")), glyphs.fold(sides.message), width, "warn")
    if sides.collisions:
        lines += [EMPTY, (Span("Changed differently by both; a merge keeps your version", "title"),)]
    for collision in sides.collisions:
        lines += wrap_text((glyphs.mark("failed"), Span(" ")), glyphs.fold(collision), width, "bad")
    for title, text in ((sides.theirs_title, sides.theirs), (sides.mine_title, sides.mine)):
        lines += [EMPTY, (Span(title, "title"),), EMPTY]
        lines += reader_lines(difference(sides.base, text), "diff", width, glyphs) or [(Span("none", "dim"),)]
    return lines


def difference(before: str, after: str, context: int = 3) -> str:
    """The unified diff of two texts, without file names."""
    diff_lines = difflib.unified_diff(before.splitlines(), after.splitlines(), n=context, lineterm="")
    return "\n".join(line for number, line in enumerate(diff_lines) if number > 1)
