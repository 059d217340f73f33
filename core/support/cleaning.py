"""Sanitizes untrusted text for terminals, files and spreadsheets; no other module decides which characters are safe."""

from __future__ import annotations

import re

ESCAPES = re.compile(
    r"\x1b(?:\[([\d;:]{0,64})m|\[[0-?]*[ -/]*[@-~]|[\]PX^_][^\x07\x1b\n]*(?:\x07|\x1b\\)|[ -/]+[0-~]|[@-Z\\-_])"
)
"""Escape sequences and control strings (ECMA-48, 5.3 to 5.6); the group holds the codes that select colours (SGR)."""

# C0 without tab and line feed, DEL, C1, Unicode's line separators, and Bidi_Control (Unicode's PropList.txt).
_CONTROLS = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f\u2028\u2029\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]")

_FORMULA = ("=", "+", "-", "@")
_NUMBER = re.compile(r"[-+]?\d+(?:[.,]\d+)?%?|-")


def clean_text(text: str) -> str:
    """A text for a terminal or a file: no escape sequences, and spaces for control characters but tab and line feed."""
    if text.isprintable():
        return text
    return _CONTROLS.sub(" ", without_escapes(text).replace("\r\n", "\n"))


def clean_line(text: str) -> str:
    """The same for a text that must stay on its line and in its column."""
    return text if text.isprintable() else clean_text(text).replace("\n", " ").replace("\t", " ")


def clean_cell(text: str) -> str:
    """A cell of a tab-separated file; an apostrophe stops spreadsheets from parsing it as a formula or a quote."""
    cell = clean_line(text).strip()
    return f"'{cell}" if cell.startswith((*_FORMULA, '"')) and not _NUMBER.fullmatch(cell) else cell


def without_escapes(text: str) -> str:
    """A text without escape sequences; everything else stays as it is."""
    return ESCAPES.sub("", text) if "\x1b" in text else text


def without_controls(text: str) -> str:
    """A line that is already laid out, without its remaining control characters."""
    return _CONTROLS.sub("", text)


def printable(text: str) -> str:
    """A text for the cells of a screen, with a space for each character that does not show there."""
    if text.isprintable():
        return text
    return text.translate({ord(character): " " for character in set(text) if not character.isprintable()})
