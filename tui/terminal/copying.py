"""Copies text out of the console, by a key or by a mouse selection."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping
from contextlib import suppress
from functools import partial

from textual.errors import NoWidget
from textual.events import Event, Key, MouseDown, MouseEvent, MouseMove, MouseUp, Resize

from tui.terminal.ordered_keys import OrderedKeysApp
from tui.widgets.background_work import start_worker
from tui.widgets.glyphs import State
from tui.widgets.line_view import LineView
from tui.widgets.messages import Copy, Notice
from tui.widgets.text import format_count

_LEFT_BUTTON = 1


class CopyingApp(OrderedKeysApp, inherit_bindings=False):
    """An app that answers `Copy`, and copies what the mouse was dragged over."""

    # Textual's selection needs a style of its own for each painted piece, and slips when the lines move.
    ALLOW_SELECT = False

    def __init__(self, language: str, environ: Mapping[str, str]) -> None:
        super().__init__(language)
        self._environ = environ
        self._copying = asyncio.Lock()
        self._dragged_view: LineView | None = None
        self._last_selection = ""

    def on_copy(self, event: Copy) -> None:
        if not event.text:
            self.screen.post_message(Notice("there is nothing to copy", "unknown"))
            return
        # JSON can hold half of a surrogate pair, which has no encoding.
        event.text = event.text.encode(errors="replace").decode()
        super().copy_to_clipboard(event.text)
        start_worker(self, partial(self._copy, event), "copy", exclusive=False)

    def copy_to_clipboard(self, text: str) -> None:
        """Copy a selection, also for Textual's inputs; the notice does not repeat it, because it may be a secret."""
        lines = len(text.splitlines())
        self.post_message(
            Copy(text, format_count(lines, "line") if lines > 1 else format_count(len(text), "character"))
        )

    def action_copy_selection(self) -> None:
        self.copy_to_clipboard(self._last_selection)

    async def _copy(self, event: Copy) -> None:
        # One after the other, so that the last text stays in the clipboard.
        async with self._copying:
            outcome, state = await self._deliver(event)
        if self.screen_stack:
            self.screen.post_message(Notice("; ".join(filter(None, (event.reason, outcome))), state))

    async def _deliver(self, event: Copy) -> tuple[str, State]:
        from tui.terminal.clipboard import copy_with_programs

        if self.is_web:
            # The page passes OSC 52 to `navigator.clipboard`, without an answer (textual_serve/static/js/textual.js).
            return f"asked the browser to copy: {event.subject}", "unknown"
        return await copy_with_programs(event.text, event.subject, self._environ)

    # Selecting

    async def on_event(self, event: Event) -> None:
        # Handled in the app, because a widget would get the button's release only after the app has turned it into a
        # click.
        if isinstance(event, MouseEvent) and not event.is_forwarded:
            self._follow_mouse(event)
        elif isinstance(event, Key | Resize):
            self._end_selection()
        await super().on_event(event)

    def _follow_mouse(self, event: MouseEvent) -> None:
        view = self._dragged_view
        if view is not None and view.is_attached and isinstance(event, MouseMove) and event.button == _LEFT_BUTTON:
            view.extend_selection(event.screen_offset)
            return
        text = self._end_selection()
        if isinstance(event, MouseDown) and event.button == _LEFT_BUTTON:
            self._start_selection(event)
        elif view is not None and text.strip() and isinstance(event, MouseUp | MouseMove):
            # A move without the button means that it was released outside the window.
            view.suppress_click()
            self._last_selection = text
            self.copy_to_clipboard(text)

    def _start_selection(self, event: MouseDown) -> None:
        with suppress(NoWidget):
            view, _ = self.get_widget_at(*event.screen_offset)
            if isinstance(view, LineView) and view.is_selectable:
                self._dragged_view = view
                view.start_selection(event.screen_offset)

    def _end_selection(self) -> str:
        view, self._dragged_view = self._dragged_view, None
        return view.end_selection() if view is not None and view.is_attached else ""
