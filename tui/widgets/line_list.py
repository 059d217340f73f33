"""A scrollable list of lines with a cursor."""

from __future__ import annotations

from typing import ClassVar

from rich.style import Style
from textual.binding import Binding, BindingType
from textual.events import Click, Resize
from textual.message import Message
from textual.reactive import reactive

from tui.widgets.line_view import LineView
from tui.widgets.tones import cursor_style


class LineList(LineView, inherit_bindings=False):
    """A line view with a cursor, which always stays visible and on an existing line."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("up,k", "cursor(-1)", "One line up", id="list.up"),
        Binding("down,j", "cursor(1)", "One line down", id="list.down"),
        Binding("pageup", "page(-1)", "One page up", id="list.page-up"),
        Binding("pagedown", "page(1)", "One page down", id="list.page-down"),
        Binding("home,g", "cursor_to(0)", "To the top", id="list.top"),
        Binding("end,G", "cursor_to(-1)", "To the end", id="list.end"),
    ]

    cursor = reactive(0, repaint=False)
    _shows_cursor = True

    class CursorMoved(Message):
        """The cursor moved to another line."""

    class LineChosen(Message):
        """A line was clicked; the cursor is already on it."""

    def validate_cursor(self, cursor: int) -> int:
        return max(0, min(cursor, self.line_count - 1))

    def watch_cursor(self, old: int, new: int) -> None:
        self.repaint_line(old)
        self.repaint_line(new)
        self.scroll_to_cursor()
        self.post_message(self.CursorMoved())

    def scroll_to_cursor(self) -> None:
        """Scroll just enough to make the cursor's line visible."""
        height = self.scrollable_content_region.height
        top = self.scroll_offset.y
        if height and not top <= self.cursor < top + height:
            target = self.cursor if self.cursor < top else self.cursor - height + 1
            self.scroll_to(y=target, animate=False, immediate=True, force=True)

    def show_cursor(self, shown: bool) -> None:
        """Highlight the cursor's line, or no line."""
        if shown != self._shows_cursor:
            self._shows_cursor = shown
            self.repaint_line(self.cursor)

    def has_cursor(self, number: int) -> bool:
        return number == self.cursor and self._shows_cursor

    def cursor_line_style(self) -> Style:
        return super().cursor_line_style() + cursor_style(self.app, focused=self.has_focus or not self.can_focus)

    def watch_has_focus(self, has_focus: bool) -> None:
        super().watch_has_focus(has_focus)
        self._styles_of.clear()
        self.repaint_line(self.cursor)

    def on_resize(self, event: Resize) -> None:
        self.scroll_to_cursor()

    def on_click(self, event: Click) -> None:
        number = self.scroll_offset.y + event.y - self.gutter.top
        if number in self.visible_lines and number < self.line_count:
            self.cursor = number
            self.post_message(self.LineChosen())

    def action_cursor(self, by: int) -> None:
        self.cursor += by

    def action_cursor_to(self, number: int) -> None:
        self.cursor = number if number >= 0 else self.line_count + number

    def action_page(self, pages: int) -> None:
        self.cursor += pages * max(self.scrollable_content_region.height - 1, 1)
