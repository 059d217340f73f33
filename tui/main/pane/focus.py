"""The one place that decides which side of the main screen has the keys, and so what they act on."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from textual.screen import Screen
from textual.widget import Widget

from core.api.objects import Target
from tui.main.environment_tree import EnvironmentTree
from tui.main.pane.layout import PaneLayout
from tui.main.pane.pane import Pane
from tui.widgets.line_list import LineList

if TYPE_CHECKING:
    from tui.objects.object_view import ObjectView


class FocusKeeper:
    """Holds the side on which the user is; focus, layout, highlight and the target of actions follow from it.

    Textual's focus cannot be that source: it is nowhere while the terminal is in the background, on the command
    prompt while one is typed, and on any neighbour after its widget was hidden.
    """

    def __init__(self, screen: Screen[None], layout: PaneLayout) -> None:
        self._screen, self._layout = screen, layout
        self.in_pane = False

    @property
    def _pane(self) -> Pane:
        return self._screen.query_one(Pane)

    # The target

    @property
    def chosen(self) -> Sequence[Target] | None:
        """The live objects that actions apply to; None if they apply to the tree's line."""
        return self._pane.chosen if self.in_pane else None

    @property
    def view(self) -> ObjectView | None:
        """The table of live objects that has the keys."""
        return self._pane.view if self.in_pane else None

    @property
    def is_on_other_rows(self) -> bool:
        """Whether the highlighted row is no target of actions, so that no key may destroy the tree's line."""
        return self.in_pane and self._pane.tab == "endpoints"

    # Moving

    def to_pane(self) -> None:
        """Give the keys to the open tab."""
        self._choose(in_pane=True)
        self.restore()

    def to_tree(self) -> None:
        """Give the keys to the tree."""
        self._choose(in_pane=False)
        self.restore()

    def switch(self) -> None:
        """Give the keys to the other side."""
        (self.to_tree if self.in_pane else self.to_pane)()

    def follow(self, focused: Widget | None) -> None:
        """Take the side of a widget that got the focus, as by a click."""
        around = {node.id for node in focused.ancestors} if focused else set()
        if "body" in around and ("pane" in around) != self.in_pane:
            self._choose(in_pane=not self.in_pane)

    def restore(self, leaving: Widget | None = None) -> None:
        """Focus the side's list, or an open prompt, whose letters must not become actions."""
        screen = self._screen
        own = self._pane.content.query("PromptLine") if self.in_pane else ()
        prompts = (
            line for line in (*screen.query_children("PromptLine"), *own) if line is not leaving and line.display
        )
        screen.set_focus(next(prompts, self._pane.target if self.in_pane else screen.query_one(EnvironmentTree)))

    def repair(self) -> None:
        """Restore the focus if it is nowhere, or in a tab that is no longer open."""
        pane, is_lost = self._pane, self._screen.focused is None and self._screen.app.app_focus
        if is_lost or (pane.has_focus_within and not pane.content.has_focus_within):
            self.restore()

    def show_cursors(self) -> None:
        """Highlight a row in the pane only while keys act there; the tree's cursor also says what the pane shows."""
        for lines in self._pane.query(LineList):
            lines.show_cursor(self.in_pane)

    def _choose(self, *, in_pane: bool) -> None:
        self.in_pane = in_pane
        self._layout.show_side(in_pane=in_pane)
        self.show_cursors()
