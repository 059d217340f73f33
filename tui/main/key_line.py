"""The key line at the bottom of the main screen."""

from __future__ import annotations

from collections.abc import Sequence

from textual.events import Click, MouseMove

from tui.state.key_hints import KeyHint, key_line
from tui.widgets.glyphs import Glyphs
from tui.widgets.strip_line import StripLine
from tui.widgets.text import Line, width_of


class KeyLine(StripLine):
    """Shows the keys for the selected line; a click runs the action, a tooltip explains why one is refused."""

    DEFAULT_CSS = "KeyLine { height: 1; background: $panel; }"

    def __init__(self, glyphs: Glyphs, *, id: str | None = None) -> None:
        super().__init__(glyphs, id=id)
        self._hints: Sequence[KeyHint] = ()

    def show_hints(self, hints: Sequence[KeyHint]) -> None:
        """Show these keys."""
        self._hints = hints
        self.show(self._build_lines)

    def hint_at(self, x: int) -> KeyHint | None:
        """The hint at this column."""
        for hint, line in key_line(self._hints, self.size.width, self.glyphs):
            x -= width_of(line)
            if x < 0:
                return hint
        return None

    def on_mouse_move(self, event: MouseMove) -> None:
        hint = self.hint_at(event.x)
        self.tooltip = hint.refusal if hint else None

    async def on_click(self, event: Click) -> None:
        hint = self.hint_at(event.x)
        if hint is not None and hint.action:
            await self.screen.run_action(hint.action)

    def _build_lines(self, width: int) -> list[Line]:
        hints = key_line(self._hints, width, self.glyphs)
        return [tuple(span for _, line in hints for span in line)]
