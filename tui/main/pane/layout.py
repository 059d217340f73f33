"""The layout of the tree and the pane: side by side, or one at a time."""

from __future__ import annotations

from textual.screen import Screen
from textual.widget import Widget

from tui.main.environment_tree import EnvironmentTree
from tui.main.pane.pane import Pane

_MIN_WIDTH = 24
"""Minimum width in columns of the tree and of the pane when they are resized."""

_BORDERS = 2


class PaneLayout:
    """Shows, hides and resizes the two panes of the main screen."""

    def __init__(self, screen: Screen[None]) -> None:
        self._screen = screen
        self._wants_both = False
        self._is_resized = False

    @property
    def hides_tree(self) -> bool:
        """Whether the tree is hidden because the pane has the focus."""
        return self._screen.has_class("-tucked", "-pane")

    def tuck_tree(self, on: bool) -> None:
        """Show the tree only while it has the focus, unless the user has asked for both panes."""
        # Styles depend on this class only together with the other, and updating them takes tens of milliseconds.
        self._screen.set_class(on and not self._wants_both, "-tucked", update=self._screen.has_class("-pane"))

    def show_side(self, *, in_pane: bool) -> None:
        """Select the side to show if only one fits; if both fit, skip the style update because nothing changes."""
        screen = self._screen
        for mark, is_set in (("-pane", in_pane), ("-tree", not in_pane and screen.has_class("-maximized"))):
            screen.set_class(is_set, mark, update=self._single or screen.has_class("-tucked"))
        self.fit_tree()

    def fit_tree(self) -> None:
        """Make the tree as wide as its lines need, unless the user has chosen a width."""
        screen = self._screen
        if screen.children and not (self._is_resized or self.hides_tree):
            tree = screen.query_one(EnvironmentTree)
            screen.query_one("#side", Widget).styles.width = tree.width_in(screen.app.size.width) + _BORDERS

    def maximize(self) -> None:
        """Maximize the side that has the keys, or restore both."""
        screen = self._screen
        if screen.has_class("-tucked"):
            self._wants_both = True
            self.tuck_tree(False)
            self.fit_tree()
            return
        screen.toggle_class("-maximized")
        screen.set_class(screen.has_class("-maximized") and not screen.has_class("-pane"), "-tree")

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
        self._is_resized = True
        # Fractions remain correct when the terminal is resized or one pane is maximized.
        side.styles.width, pane.styles.width = f"{width}fr", f"{screen.size.width - width}fr"
        side.styles.min_width = pane.styles.min_width = _MIN_WIDTH

    @property
    def _single(self) -> bool:
        """Whether only one of the two panes is visible."""
        return self._screen.has_class("-narrow") or self._screen.has_class("-maximized")
