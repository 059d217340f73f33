"""Converts text that a program wrote for a terminal to what a terminal shows: text without escapes, and its colours."""

from __future__ import annotations

import re
from collections.abc import Sequence
from functools import lru_cache
from itertools import accumulate
from unicodedata import normalize

from rich.style import Style

from core.support.cleaning import ESCAPES, printable

_ERASE = re.compile(r"\x1b\[[0-3]?[JK]")
# Codes may also be separated by colons, with an empty one for the colour space: 38:2::255:0:0.
_CODES = re.compile(r":+")
_ACCENT = re.compile(r"[\u0300-\u036f]")
_ACCENTED = re.compile(r"\w[\u0300-\u036f]{1,8}")

Colours = str
"""Where a text changes its colours, as "POSITION:CODES POSITION:CODES", "" for nowhere: short, as a log has many."""


def clean(raw: str) -> tuple[str, Colours]:
    """One line as a terminal shows it, in printable characters only, with its colours.

    Carriage returns leave the last state, accents are part of their letters, and control characters become spaces.
    """
    if raw.isascii() and raw.isprintable():
        return raw, ""
    *before, last = raw.rstrip("\r").split("\r")
    text, colours = _without_escapes(last)
    if before and not _ERASE.search(last):
        rest, rest_colours = _uncovered(before, len(text))
        if rest:
            colours = f"{colours} {rest_colours}".lstrip()
            text += rest
    return text, colours


@lru_cache(maxsize=64)
def colour_runs(colours: Colours) -> Sequence[tuple[int, Style]]:
    """The positions at which a text changes its colours, each with the style from there on."""
    style, runs = Style.null(), []
    for change in colours.split():
        position, _, codes = change.partition(":")
        style = _style_after(style, codes)
        runs.append((int(position), style))
    return runs


@lru_cache(maxsize=1024)
def _style_after(style: Style, codes: str) -> Style:
    from rich.ansi import AnsiDecoder

    decoder = AnsiDecoder()
    decoder.style = style
    decoder.decode_line(f"\x1b[{codes}m")
    return decoder.style


def _uncovered(states: Sequence[str], covered: int) -> tuple[str, Colours]:
    """What stays visible of the earlier states of a line behind the first `covered` characters."""
    texts: list[str] = []
    colour_changes: list[str] = []
    for state in reversed(states):
        text, colours = _without_escapes(state)
        if len(text) > covered:
            texts.append(text[covered:])
            colour_changes += _colours_from(colours, covered)
            covered = len(text)
        if _ERASE.search(state):
            break
    return "".join(texts), " ".join(colour_changes)


def _colours_from(colours: Colours, start: int) -> list[str]:
    """The changes from a position on, and there the colours that are in force."""
    changes = [change.partition(":") for change in colours.split()]
    before = [codes for position, _, codes in changes if int(position) <= start]
    return [
        f"{start}:{';'.join(['0', *before])}",
        *(f"{position}:{codes}" for position, _, codes in changes if int(position) > start),
    ]


def _without_escapes(raw: str) -> tuple[str, Colours]:
    if "\x1b" not in raw:
        return _printable(raw, 0), ""
    pieces = ESCAPES.split(raw)
    texts: list[str] = []
    at = 0
    for piece in pieces[::2]:
        texts.append(_printable(piece, at))
        at += len(texts[-1])
    changes = zip(accumulate(map(len, texts)), pieces[1::2], strict=False)
    colour_changes = [f"{position}:{_CODES.sub(';', codes) or '0'}" for position, codes in changes if codes is not None]
    return "".join(texts), " ".join(colour_changes)


def _printable(text: str, column: int) -> str:
    """A text that starts at this column: tabs reach to the next fourth column."""
    if "\t" in text:
        ahead = column % 4
        text = (" " * ahead + text).expandtabs(4)[ahead:]
    if not text.isascii() and _ACCENT.search(text):
        text = _ACCENTED.sub(lambda match: normalize("NFC", match[0]), text)
    return printable(text)
