"""The help screen."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, ClassVar

from textual.binding import Binding, BindingType
from textual.dom import DOMNode
from textual.screen import Screen

from tui.dialogs.overlay import Overlay
from tui.key_names import is_key, split_keys
from tui.main.bindings import MAIN_IDS
from tui.main.help import Rows, help_lines
from tui.state.console_actions import Offer
from tui.state.shared import SharedState
from tui.textual_internals import bindings_of
from tui.widgets.text import Line


class HelpScreen(Overlay, inherit_bindings=False):
    """Lists every key: of the selected line, of the focused pane and of the screen."""

    TITLE_AND_HINT = ("Help", "esc closes")

    DEFAULT_CSS = "HelpScreen LineView { width: 86; height: 90%; }"

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape,q,question_mark,enter", "dismiss", "Back", id="help.close"),
    ]

    def __init__(
        self, shared: SharedState, offered: Sequence[Offer], selected: str, sections: Sequence[tuple[str, Rows]]
    ) -> None:
        super().__init__(shared)
        self._offers = offered
        self._selected = selected
        self._sections = sections

    def build_lines(self, width: int) -> list[Line]:
        return help_lines(
            self._offers, self._selected, self._sections, width, self.shared.glyphs, keys=self.shared.keys
        )


def sections_of(screen: Screen[Any], changed: Mapping[str, str]) -> list[tuple[str, Rows]]:
    """The keys of the focused widget and its parents, then those of the screen and of the whole console.

    `changed` are the keys that differ from the defaults, by the id of their binding.
    """
    focused_rows: dict[str, tuple[str, str, str]] = {}
    node: DOMNode | None = screen.focused
    while node is not None and node is not screen:
        focused_rows = {**{row[2]: row for row in key_rows(node, changed)}, **focused_rows}
        node = node.parent
    everywhere = [*key_rows(screen, changed), *key_rows(screen.app, changed)]
    return [("Here", list(focused_rows.values())), ("Everywhere", everywhere)]


def key_rows(node: DOMNode, changed: Mapping[str, str]) -> Rows:
    """The keys that a widget binds, grouped by action, without those of registered actions."""
    rows: dict[tuple[str, str], list[str]] = {}
    effective = bindings_of(node).copy()
    effective.apply_keymap({name: ",".join(split_keys(own)) for name, own in changed.items() if name not in MAIN_IDS})
    for bindings in effective.key_to_bindings.values():
        for binding in bindings:
            if not binding.action.startswith(("act(", "user_command(")) and is_key(binding.key):
                keys = rows.setdefault((binding.description, binding.id or ""), [])
                keys.append(node.app.get_key_display(binding))
    return [(" ".join(dict.fromkeys(keys)), description, name) for (description, name), keys in rows.items()]
