"""Gets the attention of a user who is looking at another window."""

from __future__ import annotations

from typing import Any

from textual.app import App
from textual.dom import DOMNode

from core.support.cleaning import clean_line
from tui.textual_internals import write_to_terminal


class Alerts:
    """Rings the bell and asks the terminal for a desktop notification; not while another program has the terminal."""

    def __init__(self, node: DOMNode) -> None:
        self._app: App[Any] = node.app
        self._suspended = False
        self._waiting = ""
        self._app.app_suspend_signal.subscribe(node, self._suspend, immediate=True)
        self._app.app_resume_signal.subscribe(node, self._resume, immediate=True)

    def send(self, text: str) -> None:
        """Alert the user now, or when the console has the terminal again."""
        if self._suspended:
            self._waiting = text
            return
        self._app.bell()
        # OSC 9 is iTerm2's, and other terminals show it or ignore it. Some take a number after it for a command.
        write_to_terminal(self._app, f"\x1b]9;Gondolier: {clean_line(text)}\x1b\\")

    def _suspend(self, app: App[Any]) -> None:
        self._suspended = True

    def _resume(self, app: App[Any]) -> None:
        self._suspended, text, self._waiting = False, self._waiting, ""
        if text:
            self.send(text)
