"""An answer in a dialog."""

from __future__ import annotations

from typing import ClassVar

from textual.binding import Binding, BindingType
from textual.events import Click
from textual.message import Message

from tui.widgets.cells import cells
from tui.widgets.glyphs import Glyphs
from tui.widgets.strip_line import StripLine
from tui.widgets.text import Span, Tone


class Answer(StripLine, can_focus=True, inherit_bindings=False):
    """A one-line button; an arrow, not only a colour, marks the focused one."""

    DEFAULT_CSS = """
    Answer {
        height: 1; margin-left: 2; background: $panel;
        &:focus { background: $cursor-background; }
    }
    """

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("enter,space", "press", "Choose this answer", id="answer.press"),
    ]

    class Pressed(Message):
        """This answer was chosen."""

        def __init__(self, answer: Answer) -> None:
            super().__init__()
            self.answer = answer

        @property
        def control(self) -> Answer:
            return self.answer

    def __init__(self, glyphs: Glyphs, key: str, title: str, *, id: str) -> None:
        super().__init__(glyphs, id=id)
        self._key = key
        self._key_cells = cells(key)
        self._title = title

    def on_mount(self) -> None:
        # The width is fixed; otherwise the button would move from under the mouse when a click focuses it.
        self.styles.width = cells(self._title + self._key) + 6
        self._show()

    def show_key(self, key: str) -> None:
        """Name the keys that choose this answer now."""
        self._key = key
        self._show()

    def watch_has_focus(self, has_focus: bool) -> None:
        super().watch_has_focus(has_focus)
        self._show()

    def on_click(self, event: Click) -> None:
        self.action_press()

    def action_press(self) -> None:
        self.post_message(self.Pressed(self))

    def _show(self) -> None:
        arrow = self.glyphs.crumb if self.has_focus else " "
        tone: Tone = "strong" if self.has_focus else "text"
        padding = " " * ((self._key_cells - cells(self._key)) // 2)
        self.show_lines(
            [(Span(f"{padding} {arrow} ", tone), Span(f"{self._key} ", "key"), Span(f"{self._title} ", tone))]
        )
