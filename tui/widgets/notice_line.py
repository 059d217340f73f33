"""Shows notices in full until they are dismissed."""

from __future__ import annotations

from tui.widgets.glyphs import Glyphs, State
from tui.widgets.strip_line import StripLine
from tui.widgets.text import Line, Span, wrap_text


class NoticeLine(StripLine):
    """The latest notice: a symbol and what happened; hidden if there is none."""

    DEFAULT_CSS = "NoticeLine { display: none; height: auto; background: $panel; }"

    def __init__(self, glyphs: Glyphs, *, id: str | None = None) -> None:
        super().__init__(glyphs, id=id)
        self.text = ""

    def show_notice(self, text: str, state: State) -> None:
        """Show a notice until the next one arrives or the user dismisses it."""
        self.text = text
        self.display = True
        self.show(lambda width: self._build_lines(text, state, width))
        self.refresh(layout=True)

    def dismiss(self) -> bool:
        """Hide the notice; returns whether there was one."""
        was_visible = self.display
        self.display = False
        self.text = ""
        return was_visible

    def _build_lines(self, text: str, state: State, width: int) -> list[Line]:
        prefix: Line = (Span(" "), self.glyphs.mark(state), Span(" "))
        return wrap_text(prefix, self.glyphs.fold(text), width - 1, self.glyphs.mark(state).tone)
