"""Passes keys on in order: each one only after everything that the key before it caused has happened."""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Mapping
from functools import cached_property
from typing import Any

from textual.app import App
from textual.events import Event, Key, Paste
from textual.screen import Screen

from tui.key_names import key_name
from tui.terminal.asyncio_internals import has_ready_callbacks
from tui.textual_internals import bindings_of, is_bound
from tui.widgets.messages import Notice, Opening

_TURNS = 100
"""Turns of the event loop after which work that still goes on was not caused by the key."""

_PATIENCE = 1.0
"""Seconds for which keys wait for what the key before them opens."""

_LOOK = 0.005
"""Seconds between two checks whether it is open."""


_MOVES = frozenset({"move", "cursor", "cursor_to", "page", "page_up", "page_down", "scroll_up", "scroll_down"})
"""Actions that move in a list or text and open nothing."""


class OrderedKeysApp(App[None], inherit_bindings=False):
    """An app in which no key overtakes another one.

    Textual sends each key to the widget that has the focus when the key arrives, but runs the bindings of that key
    only when it has bubbled up to the app (`App.on_event` and `App._on_key` in textual/app.py). Of keys that arrive
    together, as over a slow line, the later ones would miss what the first one opens, closes or focuses.

    `language` is that of the user's keyboard ("ru"), whose letters act as the Latin ones on the same keys.
    """

    def __init__(self, language: str = "") -> None:
        super().__init__()
        self._language = language
        self._typed: deque[Key | Paste] = deque()
        self._settling: asyncio.Task[None] | None = None
        self._opening: Opening | None = None
        self._stays = False
        self._acts = False

    async def on_event(self, event: Event) -> None:
        if isinstance(event, Key | Paste) and not event.is_forwarded:
            self._typed.append(event)
            await self._pass_keys()
            return
        self._acts = isinstance(event, Key)
        try:
            await super().on_event(event)
        finally:
            self._acts = False

    def on_opening(self, event: Opening) -> None:
        self._opening = event

    def take_typed(self) -> str:
        """Take the text that was typed ahead, for a program that gets the terminal now."""
        text = "".join(event.text if isinstance(event, Paste) else event.character or "" for event in self._typed)
        self._typed.clear()
        return text

    async def _pass_keys(self) -> None:
        """Pass on the next key if the one before it is done; text after text, or moves after moves, need not wait."""
        while self._typed:
            event = self._by_position(self._typed[0])
            stays = isinstance(event, Paste) or self._keeps_focus(event)
            if self._settling is not None and not (stays and self._stays):
                return
            self._typed.popleft()
            self._opening, self._stays = None, stays
            if self._settling is None:
                self._settling = asyncio.create_task(self._settle())
            if isinstance(event, Key) and not (stays or event.key.isascii() or is_bound(self.screen, event.key)):
                text = f"{event.character or event.key} is not a key of any action; ? lists the keys"
                self.screen.post_message(Notice(text, "unknown"))
            await super().on_event(event)

    async def _settle(self) -> None:
        """Wait until the key has bubbled up, its action has ended, and what that began has happened."""
        screen, end = self.screen, asyncio.get_running_loop().time() + _PATIENCE
        await _quiet()
        while self._acts or (self._opens(screen) and asyncio.get_running_loop().time() < end):
            await asyncio.sleep(_LOOK)
            await _quiet()
        self._settling = None
        if self._typed:
            self.call_later(self._pass_keys)

    def _opens(self, screen: Screen[Any]) -> bool:
        """Whether something is still being opened; a new screen is what the keys were waiting for."""
        return self._opening is not None and self._opening.lasts() and self.is_running and self.screen is screen

    def _is_text(self, event: Key) -> bool:
        """Whether the focused widget takes it as text."""
        return self.focused is not None and self.focused.check_consume_key(event.key, event.character)

    def _keeps_focus(self, event: Key) -> bool:
        """Whether it only writes text, or moves in the focused list: keys that are held down come in long rows."""
        if self._is_text(event):
            return True
        bound = bindings_of(self.focused).key_to_bindings.get(event.key, ()) if self.focused is not None else ()
        return any(binding.action.partition("(")[0] in _MOVES for binding in bound)

    # Keyboards with other letters

    @cached_property
    def _latin_keys(self) -> Mapping[str, str]:
        from tui.terminal.layouts import latin_keys

        return latin_keys(self._language)

    def _by_position(self, event: Key | Paste) -> Key | Paste:
        """The key of a Latin keyboard at the same position, for letters that are no text and have no binding."""
        if isinstance(event, Paste) or event.key.isascii() or self._is_text(event) or is_bound(self.screen, event.key):
            return event
        modifiers, plus, letter = event.key.rpartition("+")
        latin = self._latin_keys.get(event.character or letter)
        if latin is None:
            return event
        moved = Key(f"{modifiers}{plus}{key_name(latin)}", None if plus else latin)
        moved.set_sender(self)
        return moved


async def _quiet() -> None:
    """Wait until all tasks wait for timers, threads or streams."""
    for _ in range(_TURNS):
        await asyncio.sleep(0)
        if not has_ready_callbacks():
            return
