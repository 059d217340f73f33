"""The key hints at the bottom of a screen, which are replaced by a message while the user waits for something."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from textual.widget import Widget

from tui.widgets.glyphs import Glyphs
from tui.widgets.line_view import Layout
from tui.widgets.strip_line import StripLine
from tui.widgets.text import EMPTY, Line, Span

_TYPING_KEYS = (Span(" enter ", "key"), Span("Confirm "), Span(" esc ", "key"), Span("Cancel "))
"""The hints shown while a prompt has the focus, where letters are text instead of keys."""


class KeyStrip(StripLine):
    """Shows key hints, or a wait message.

    The message replaces the first line, so that showing it needs no layout and moves nothing.
    """

    DEFAULT_CSS = "KeyStrip { background: $panel; }"

    def __init__(self, glyphs: Glyphs, *, id: str | None = None) -> None:
        super().__init__(glyphs, id=id)
        self._keys: Layout = lambda width: ()
        self._waits: dict[object, str] = {}
        self._cancels: dict[object, Callable[[], None] | None] = {}
        self.is_typing = False

    def on_mount(self) -> None:
        self.app.screen_change_signal.subscribe(self, lambda _: self._show_waits())
        self.watch(self.screen, "focused", self._follow_focus, init=False)

    @property
    def wait(self) -> str:
        """The latest wait message; "" while a dialog or page is on top, because then it is the user's turn."""
        return (
            next(reversed(self._waits.values())) if self._waits and self.app.screen_stack[-1:] == [self.screen] else ""
        )

    def show_keys(self, layout: Layout) -> None:
        """Replace the keys."""
        self._keys = layout
        self.show(self._build_lines)

    def show_wait(self, owner: object, text: str, cancel: Callable[[], None] | None = None) -> None:
        """Say what some work waits for, and how Escape cancels it; an empty text ends its wait."""
        before = self._waits.pop(owner, "")
        self._cancels.pop(owner, None)
        if text:
            self._waits[owner], self._cancels[owner] = text, cancel
        if (text or before) and self.is_attached:
            self.show(self._build_lines)

    def keep_waiting(self, owner: object) -> None:
        """Let some work go on to its end."""
        if owner in self._waits:
            self.show_wait(owner, self._waits[owner])

    def cancel_wait(self) -> str:
        """Cancel the work whose wait is shown; returns its message, "" if there is none that can be cancelled."""
        text, cancel = self.wait, self._cancel
        if cancel is None or self.is_typing:
            return ""
        self.show_wait(next(reversed(self._waits)), "")
        cancel()
        return text

    @property
    def _cancel(self) -> Callable[[], None] | None:
        return next(reversed(self._cancels.values())) if self.wait else None

    def _show_waits(self) -> None:
        if self._waits and self.is_attached:
            self.show(self._build_lines)

    def _follow_focus(self, focused: Widget | None) -> None:
        is_typing = focused is not None and focused.check_consume_key("a", "a")
        if is_typing != self.is_typing and self.is_attached:
            self.is_typing = is_typing
            self.show(self._build_lines)

    def _build_lines(self, width: int) -> Sequence[Line]:
        lines = self._keys(width)
        if self.is_typing:
            return [_TYPING_KEYS, *(EMPTY for _ in lines[1:])]
        if not self.wait:
            return lines
        text = Span(self.glyphs.fold(f" {self.wait}…"), "working")
        keys = (Span("  "), *_TYPING_KEYS[2:]) if self._cancel else EMPTY
        return [(Span(" "), self.glyphs.mark("working"), text, *keys), *lines[1:]]
