"""Compares screens with snapshots in text files.

`GONDOLIER_SNAPSHOTS=write python -m pytest tests/tui` updates them; review the differences.
"""

from __future__ import annotations

import os
from pathlib import Path

from rich.style import Style
from textual.app import App

DIRECTORY = Path(__file__).parent / "snapshots"

_LETTERS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"


def screen_text(app: App[None]) -> str:
    """The text on the screen, without trailing spaces."""
    strips = app.screen._compositor.render_strips()
    return "".join("".join(segment.text for segment in strip).rstrip() + "\n" for strip in strips)


def screen_styles(app: App[None]) -> str:
    """The styles on the screen: a letter for each cell, followed by a legend."""
    letters: dict[str, str] = {}
    lines: list[str] = []
    for strip in app.screen._compositor.render_strips():
        line = ""
        for segment in strip:
            description = _words(segment.style or Style.null())
            letter = letters.setdefault(description, _LETTERS[len(letters) % len(_LETTERS)])
            line += letter * segment.cell_length
        lines.append(line)
    legend = [f"{letter} {description}" for description, letter in letters.items()]
    return "\n".join([*lines, "", *legend, ""])


def difference(name: str, drawn: str) -> str:
    """Return the name and the first line that differs from the snapshot; empty without a difference."""
    path = DIRECTORY / f"{name}.txt"
    if os.environ.get("GONDOLIER_SNAPSHOTS") == "write":
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(drawn, encoding="utf-8")
        return ""
    expected = path.read_text(encoding="utf-8") if path.is_file() else ""
    if expected == drawn:
        return ""
    pairs = zip(expected.splitlines() + [""] * 200, drawn.splitlines(), strict=False)
    number, (before, now) = next((at, pair) for at, pair in enumerate(pairs, 1) if pair[0] != pair[1])
    return f"{path.name}:{number}\n  was {before!r}\n  is  {now!r}"


def _words(style: Style) -> str:
    """Describe a style without links and metadata."""
    colours = f"{style.color.name if style.color else 'none'} on {style.bgcolor.name if style.bgcolor else 'none'}"
    marks = [name for name in ("bold", "dim", "italic", "underline", "reverse") if getattr(style, name)]
    return " ".join([colours, *marks])
