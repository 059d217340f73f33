"""The keys at the bottom of the main screen."""

from __future__ import annotations

from collections.abc import Sequence

from textual.events import Click

from tui.state.key_hints import KeyHint, hint_spans, key_rows
from tui.widgets.key_strip import KeyStrip
from tui.widgets.text import Line

_TALL = 36
"""A terminal with this many lines has room for a second row of keys."""


class KeyLine(KeyStrip):
    """Shows the keys that work on the selection; a click runs the action."""

    _hints: Sequence[KeyHint] = ()

    def show_hints(self, hints: Sequence[KeyHint]) -> None:
        """Show these keys."""
        self._hints = hints
        self.show_keys(self._key_lines)

    def fit_height(self) -> None:
        """Show as many rows as the terminal's height allows now."""
        if self.line_count != self._row_count:
            self.show_hints(self._hints)

    def hint_at(self, x: int, y: int) -> KeyHint | None:
        """The hint at this column and row."""
        rows = self._rows(self.scrollable_content_region.width)
        for hint in rows[y] if bool(self.wait) <= y < len(rows) and not self.is_typing else ():
            x -= hint.width
            if x < 0:
                return hint
        return None

    async def on_click(self, event: Click) -> None:
        hint = self.hint_at(event.x, event.y)
        if hint is not None and hint.action:
            await self.screen.run_action(hint.action)

    def _rows(self, width: int) -> list[list[KeyHint]]:
        return key_rows(self._hints, width, self._row_count)

    @property
    def _row_count(self) -> int:
        return 2 if self.app.size.height >= _TALL else 1

    def _key_lines(self, width: int) -> list[Line]:
        return [tuple(span for hint in row for span in hint_spans(hint)) for row in self._rows(width)]
