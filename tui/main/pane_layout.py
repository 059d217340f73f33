"""The layout of the tree and the pane: side by side, or one at a time."""

from __future__ import annotations

from textual.screen import Screen
from textual.widget import Widget

from tui.main.environment_tree import EnvironmentTree
from tui.main.pane.pane import Pane

_MIN_WIDTH = 24
"""Minimum width in columns of the tree and of the pane when they are resized."""


class PaneLayout:
    """Shows, hides and resizes the two panes of the main screen."""

    def __init__(self, screen: Screen[None]) -> None:
        self._screen = screen
        self._wants_both = False

    @property
    def hides_tree(self) -> bool:
        """Whether the tree is hidden because the pane has the focus."""
        return self._screen.has_class("-tucked", "-pane")

    def tuck_tree(self, on: bool) -> None:
        """Show the tree only while it has the focus, unless the user has asked for both panes."""
        # Styles depend on this class only together with the other, and updating them takes tens of milliseconds.
        self._screen.set_class(on and not self._wants_both, "-tucked", update=self._screen.has_class("-pane"))

    def open_pane(self) -> None:
        """Focus the pane; if only one pane fits, show this one."""
        self._show_one("-pane")
        self._screen.query_one(Pane).focus_content()

    def close_pane(self) -> None:
        """Focus the tree; if only one pane fits, show this one."""
        self.show_tree()
        self._screen.query_one(EnvironmentTree).focus()

    def show_tree(self) -> None:
        """Show the tree if only one pane fits."""
        self._show_one("-tree" if self._screen.has_class("-maximized") else "")

    def keep_focus_visible(self) -> None:
        """Focus the open tab if it has hidden the focused widget, to which a prompt may have returned."""
        screen, pane = self._screen, self._screen.query_one(Pane)
        covers_tree = (self._single or self.hides_tree) and screen.has_class("-pane") and not screen.has_class("-tree")
        in_other_tab = pane.has_focus_within and not pane.content.has_focus_within
        if in_other_tab or (covers_tree and isinstance(screen.focused, EnvironmentTree)):
            pane.focus_content()

    def switch(self) -> None:
        """Focus the other pane."""
        if self._screen.query_one(EnvironmentTree).has_focus:
            self.open_pane()
        else:
            self.close_pane()

    def maximize(self) -> None:
        """Maximize the focused pane, or restore both."""
        screen = self._screen
        if screen.has_class("-tucked"):
            self._wants_both = True
            self.tuck_tree(False)
            return
        screen.toggle_class("-maximized")
        screen.set_class(screen.has_class("-maximized") and screen.query_one(EnvironmentTree).has_focus, "-tree")

    def restore(self) -> None:
        """Show both panes again."""
        if self._screen.has_class("-maximized"):
            self._screen.remove_class("-maximized", "-tree")

    def resize(self, by: int) -> None:
        """Change the width of the tree by this number of columns; does nothing if only one pane is visible."""
        if self._single or self.hides_tree:
            return
        screen = self._screen
        side, pane = screen.query_one("#side", Widget), screen.query_one(Pane)
        # The previous resize may not be laid out yet.
        shares = side.styles.inline.width, pane.styles.inline.width
        now = side.outer_size.width
        if shares[0] is not None and shares[1] is not None:
            now = round(screen.size.width * shares[0].value / (shares[0].value + shares[1].value))
        width = max(_MIN_WIDTH, min(now + by, screen.size.width - _MIN_WIDTH))
        # Fractions remain correct when the terminal is resized or one pane is maximized.
        side.styles.width, pane.styles.width = f"{width}fr", f"{screen.size.width - width}fr"
        side.styles.min_width = pane.styles.min_width = _MIN_WIDTH
        side.styles.max_width = "100%"

    def _show_one(self, name: str) -> None:
        """Select the pane to show if only one fits; if both fit, skip the style update because nothing changes."""
        for mark in ("-pane", "-tree"):
            self._screen.set_class(mark == name, mark, update=self._single or self._screen.has_class("-tucked"))

    @property
    def _single(self) -> bool:
        """Whether only one of the two panes is visible."""
        return self._screen.has_class("-narrow") or self._screen.has_class("-maximized")
