"""A terminal with lines that stay, and below them lines that are redrawn."""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Iterable

from rich.console import Console, Group
from rich.live import Live
from rich.text import Text

from core.cli.stages.lines import Line
from core.support.ascii import needs_ascii, to_ascii
from core.support.cleaning import clean_line, clean_text


class Display:
    """Prints permanent lines and a redrawn area on the terminal, for one thread at a time.

    All text is sanitized, and none is interpreted as markup.
    """

    def __init__(self) -> None:
        self._console = Console(file=sys.stdout)
        self._ascii = needs_ascii(os.environ, self._console.encoding)
        self._live: Live | None = None

    @property
    def height(self) -> int:
        """The number of lines that can be redrawn; lines that have scrolled off the screen cannot be."""
        return max(self._console.height - 2, 1)

    def keep(self, lines: Iterable[Line]) -> None:
        """Print lines that stay; the terminal wraps them, so an address can be copied whole."""
        for line in lines:
            self._console.print(self._text(line, clean_text), soft_wrap=True)

    def draw(self, lines: Iterable[Line]) -> None:
        """Replace the redrawn lines."""
        if self._live is None:
            self._live = Live(
                console=self._console, auto_refresh=False, transient=True, redirect_stderr=sys.stderr.isatty()
            )
            self._live.start()
            # Ctrl-Z or a kill would leave the shell without a cursor.
            self._console.show_cursor()
        # The cursor rests on an empty line, where an echoed ^C wraps nothing.
        self._live.update(Group(*(self._text(line, clean_line) for line in (*lines, ()))), refresh=True)

    def erase(self) -> None:
        """Remove the redrawn lines."""
        live, self._live = self._live, None
        if live is not None:
            live.stop()

    def _text(self, line: Line, clean: Callable[[str], str]) -> Text:
        pieces = ((to_ascii(clean(text)) if self._ascii else clean(text), style) for text, style in line)
        return Text.assemble(*pieces, no_wrap=True, overflow="crop" if self._ascii else "ellipsis")
