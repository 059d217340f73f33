"""Passes keys on in order: each one only after everything that the key before it caused has happened."""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Mapping, Sequence
from functools import cached_property
from typing import Any

from textual.events import Event, Key, Paste
from textual.keys import format_key
from textual.screen import Screen

from tui.key_names import key_name
from tui.terminal.asyncio_internals import has_ready_callbacks
from tui.textual_internals import DiscreetApp, bindings_of, is_bound
from tui.widgets.background_work import commit_to_work
from tui.widgets.key_strip import KeyStrip
from tui.widgets.messages import Notice, ViewOpening
from tui.widgets.notice_line import NoticeLine

_MAX_ITERATIONS = 100
"""Iterations of the event loop after which remaining work is not attributed to the key."""

_OPENING_TIMEOUT = 1.0
"""Seconds for which keys wait for what the key before them opens."""

_POLL_INTERVAL = 0.005
"""Seconds between two checks whether it is open."""


_MOVES = frozenset({"move", "cursor", "cursor_to", "page", "page_up", "page_down", "scroll_up", "scroll_down"})
"""Actions that move in a list or text and open nothing."""


class OrderedKeysApp(DiscreetApp, inherit_bindings=False):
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
        self._opening: ViewOpening | None = None
        self._kept_focus = False
        self._runs_action = False

    async def on_event(self, event: Event) -> None:
        if isinstance(event, Key | Paste) and not event.is_forwarded:
            self._typed.append(event)
            await self._pass_keys()
            return
        self._runs_action = isinstance(event, Key)
        try:
            await super().on_event(event)
        finally:
            self._runs_action = False

    def on_view_opening(self, event: ViewOpening) -> None:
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
            keeps_focus = isinstance(event, Paste) or self._keeps_focus(event)
            if self._settling is not None and not (keeps_focus and self._kept_focus):
                return
            self._typed.popleft()
            self._opening, self._kept_focus = None, keeps_focus
            if self._settling is None:
                self._settling = asyncio.create_task(self._settle())
            if isinstance(event, Key) and not keeps_focus:
                self._answer(event)
                self._return_to_prompt(event)
                if event.key == "escape" and self._cancel_wait():
                    continue
            await super().on_event(event)

    def _answer(self, event: Key) -> None:
        """Remove the notice about an earlier key, and say so if this one does nothing."""
        for line in self.screen.query_children(NoticeLine):
            line.key_pressed(event.key)
        if not is_bound(self.screen, event.key) and (text := self.explain_key(event)):
            self.screen.post_message(Notice(text, "unknown"))

    def _cancel_wait(self) -> bool:
        """Cancel what the bottom line waits for; returns whether there was something."""
        for strip in self.screen.query_children(KeyStrip):
            if text := strip.cancel_wait():
                self.screen.post_message(Notice(f"cancelled: {text}", "unknown"))
                return True
        return False

    async def push_screen_wait(self, screen: Any, **options: Any) -> Any:
        commit_to_work(self)
        return await super().push_screen_wait(screen, **options)

    def _return_to_prompt(self, event: Key) -> None:
        """Let Escape close a visible prompt, also after a click has moved the focus elsewhere."""
        if event.key == "escape":
            prompts = [line for line in self.screen.query("PromptLine") if line.is_on_screen]
            if prompts and self.focused not in prompts:
                self.screen.set_focus(prompts[-1])

    def explain_key(self, event: Key) -> str:
        """The message for a key without a binding. Widgets with `on_key` may still have a use for the key."""
        chain = (self.focused or self.screen).ancestors_with_self
        if not event.is_printable or (event.key.isascii() and any(hasattr(node, "on_key") for node in chain)):
            return ""
        return f"{format_key(event.key)} is not bound to an action; ? lists the keys"

    async def _settle(self) -> None:
        """Wait until the key has bubbled up, its action has ended, and what that began has happened."""
        screens, end = self.screen_stack, asyncio.get_running_loop().time() + _OPENING_TIMEOUT
        await _wait_until_idle()
        while self._runs_action or (self._is_opening(screens) and asyncio.get_running_loop().time() < end):
            await asyncio.sleep(_POLL_INTERVAL)
            await _wait_until_idle()
        self._settling = None
        if self._typed:
            self.call_later(self._pass_keys)

    def _is_opening(self, screens: Sequence[Screen[Any]]) -> bool:
        """Whether something is still being opened; a new screen is what the keys were waiting for."""
        return self._opening is not None and self.is_running and self._opening.is_pending() and self.screen in screens

    def _is_text(self, event: Key) -> bool:
        """Whether the focused widget takes it as text."""
        return self.focused is not None and self.focused.check_consume_key(event.key, event.character)

    def _keeps_focus(self, event: Key) -> bool:
        """Whether it only writes text, or moves in the focused list: keys that are held down repeat quickly."""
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
        """The key of a Latin keyboard at the same position, for letters that are not text input and have no binding."""
        if isinstance(event, Paste) or event.key.isascii() or self._is_text(event) or is_bound(self.screen, event.key):
            return event
        modifiers, plus, letter = event.key.rpartition("+")
        latin = self._latin_keys.get(event.character or letter)
        if latin is None:
            return event
        moved = Key(f"{modifiers}{plus}{key_name(latin)}", None if plus else latin)
        moved.set_sender(self)
        return moved


async def _wait_until_idle() -> None:
    """Wait until all tasks wait for timers, threads or streams."""
    for _ in range(_MAX_ITERATIONS):
        await asyncio.sleep(0)
        if not has_ready_callbacks():
            return
