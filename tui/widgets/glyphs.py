"""Symbols for states and screen elements, with an ASCII set for terminals without Unicode."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Literal

from core.support.cleaning import printable, without_escapes
from tui.widgets.text import Span, Tone

State = Literal["ready", "working", "planned", "degraded", "failed", "stale", "unknown"]

TONE_OF: Mapping[State, Tone] = {
    "ready": "good",
    "working": "working",
    "planned": "dim",
    "degraded": "warn",
    "failed": "bad",
    "stale": "stale",
    "unknown": "dim",
}

_ASCII_FORMS = str.maketrans(
    {
        "–": "-",
        "—": "-",
        "…": "...",
        "·": ".",
        "→": "->",
        "×": "x",
        "≤": "<=",
        "≥": ">=",
        "“": '"',
        "”": '"',
        "‘": "'",
        "’": "'",
        "▸": ">",
        "▾": "v",
        "↻": "r",
        "─": "-",
        "│": "|",
        "●": "*",
        "◐": "~",
        "○": "o",
        "▲": "!",
        "✖": "x",
        "◌": "?",
        "▼": "v",
        "◆": "+",
        "↑": "^",
        "↓": "v",
        "█": "#",
        "░": "-",
    }
)


@dataclass(frozen=True, slots=True)
class Glyphs:
    """One set of symbols; each state's symbol is one cell wide."""

    states: Mapping[State, str]
    opened: str
    closed: str
    crumb: str
    ellipsis: str
    rule: str
    more: str
    restarts: str
    dash: str
    marked: str
    up: str
    down: str
    bar: str
    groove: str
    sparks: str
    ascii: bool

    def mark(self, state: State) -> Span:
        """The state's symbol in its tone."""
        return Span(self.states[state], TONE_OF[state])

    def gauge(self, filled: int, width: int, tone: Tone) -> tuple[Span, Span]:
        """A bar of `width` cells with the first `filled` ones filled."""
        return Span(self.bar * filled, tone), Span(self.groove * (width - filled), "dim")

    def fold(self, text: str) -> str:
        """Convert the text to characters that the terminal can show; control characters become spaces."""
        if not text.isprintable():
            text = printable(without_escapes(text))
        if not self.ascii or text.isascii():
            return text
        return text.translate(_ASCII_FORMS).encode("ascii", "replace").decode("ascii")


UNICODE = Glyphs(
    states={
        "ready": "●",
        "working": "◐",
        "planned": "○",
        "degraded": "▲",
        "failed": "✖",
        "stale": "◌",
        "unknown": "·",
    },
    opened="▾",
    closed="▸",
    crumb="▸",
    ellipsis="…",
    rule="─",
    more="▼",
    restarts="↻",
    dash="–",
    marked="◆",
    up="↑",
    down="↓",
    bar="█",
    groove="░",
    sparks="▁▂▃▄▅▆▇█",
    ascii=False,
)

ASCII = Glyphs(
    states={
        "ready": "*",
        "working": "~",
        "planned": "o",
        "degraded": "!",
        "failed": "x",
        "stale": "?",
        "unknown": ".",
    },
    opened="v",
    closed=">",
    crumb=">",
    ellipsis="~",
    rule="-",
    more="v",
    restarts="r",
    dash="-",
    marked="+",
    up="^",
    down="v",
    bar="#",
    groove="-",
    sparks="_.-=+*#@",
    ascii=True,
)


_ASCII_TERMINALS = ("dumb", "linux", "vt1", "vt2", "vt52", "ansi")
"""Prefixes of the names of terminals that show only ASCII."""


def glyphs_for(environ: Mapping[str, str], encoding: str) -> Glyphs:
    """Choose ASCII if `GONDOLIER_ASCII` asks for it, for terminals limited to it, and for encodings besides UTF-8."""
    requested = environ.get("GONDOLIER_ASCII", "") not in ("", "0")
    ascii_terminal = environ.get("TERM", "").startswith(_ASCII_TERMINALS)
    # Python uses UTF-8 in the C locale, whatever the terminal supports.
    locale = next((environ[name] for name in ("LC_ALL", "LC_CTYPE", "LANG") if environ.get(name)), "")
    unicode = encoding.lower().replace("-", "").replace("_", "") == "utf8" and locale not in ("C", "POSIX")
    return ASCII if requested or ascii_terminal or not unicode else UNICODE
