"""Recognizes the escape key even if other keys follow it immediately."""

from __future__ import annotations

import re
from collections.abc import Iterable

from textual.message import Message

from tui.textual_internals import InputParser

_ESCAPE = "\x1b"
_CONTINUES = frozenset("\x1b[Obf\t\x7f")
"""What follows an escape character in a sequence of a key: those of textual/_ansi_sequences.py, except that macOS sends
other letters for option and a digit."""

_ESCAPE_KEY = re.compile(f"{_ESCAPE}(?=[^{re.escape(''.join(sorted(_CONTINUES)))}])")


class KeyParser(InputParser):
    """Textual's parser, which takes an escape character and a letter for one key with alt.

    No key of the console has alt, and `esc` is pressed often before others, which arrive with it over a slow line.
    """

    _escaped = False

    def feed(self, data: str) -> Iterable[Message]:
        if self._escaped and data and data[0] not in _CONTINUES:
            yield from self.end_sequence()
        self._escaped = data.endswith(_ESCAPE)
        *before, rest = _ESCAPE_KEY.split(data)
        for text in before:
            yield from super().feed(text + _ESCAPE)
            yield from self.end_sequence()
        if rest or not before:
            yield from super().feed(rest)
