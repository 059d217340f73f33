"""Names the user's own keys in an overview, and only those that work on the selected line."""

from __future__ import annotations

from textual.keys import format_key

from tui.key_names import is_key, split_keys
from tui.state.console_actions import find_offer, key_text, offers
from tui.state.shared import SharedState
from tui.state.tree import TreeLine
from tui.widgets.text import EMPTY, Line, Span

DEFAULT_KEYS = {"tree.retry": "f5", "pane.endpoints": "2", "pane.deployment": "7", "app.palette": "ctrl+p"}
"""The default keys of the bindings that overviews mention."""


class Hints:
    """Formats key hints, each a key with its title, for the selected tree item."""

    def __init__(self, line: TreeLine, shared: SharedState) -> None:
        self._offers = offers(line, shared.permissions)
        self._keys = shared.keys

    def action(self, name: str, title: str = "") -> Line:
        """The key of an action, or that of the palette if it has none; nothing if it is refused."""
        offer = find_offer(self._offers, name)
        if offer is None or offer.refusal is not None:
            return EMPTY
        key, own_title = key_text(offer.action, self._keys), offer.action.title.partition(":")[0]
        if key:
            return (Span(key, "key"), Span(f" {title or own_title}"))
        return self.binding("app.palette", f"▸ {own_title}")

    def binding(self, name: str, title: str) -> Line:
        """The key of a binding; nothing if the user has removed it."""
        key = split_keys(self._keys.get(name) or DEFAULT_KEYS[name])[0]
        return (Span(format_key(key), "key"), Span(f" {title}")) if is_key(key) else EMPTY
