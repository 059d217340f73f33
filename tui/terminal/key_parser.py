"""Reads the escape key also where other keys follow it at once."""

from __future__ import annotations

import re
from collections.abc import Iterable

from textual._xterm_parser import XTermParser
from textual.message import Message

_ESCAPE = "\x1b"
_CONTINUES = frozenset("\x1b[Obf\t\x7f")
"""What follows an escape character in a sequence of a key: those of textual/_ansi_sequences.py, except that macOS sends
other letters for option and a digit."""

_ESCAPE_KEY = re.compile(f"{_ESCAPE}(?=[^{re.escape(''.join(sorted(_CONTINUES)))}])")


class KeyParser(XTermParser):
    """Textual's parser, which takes an escape character and a letter for one key with alt.

    No key of the console has alt, and `esc` is pressed often before others, which arrive with it over a slow line.
    """

    _escaped = False

    def feed(self, data: str) -> Iterable[Message]:
        if self._escaped and data and data[0] not in _CONTINUES:
            yield from self._end_sequence()
        self._escaped = data.endswith(_ESCAPE)
        *before, rest = _ESCAPE_KEY.split(data)
        for text in before:
            yield from super().feed(text + _ESCAPE)
            yield from self._end_sequence()
        if rest or not before:
            yield from super().feed(rest)

    def _end_sequence(self) -> Iterable[Message]:
        """Let the parser wait no longer for the rest of a sequence."""
        if self._timeout_time is not None:
            self._timeout_time = 0.0
            yield from self.tick()
