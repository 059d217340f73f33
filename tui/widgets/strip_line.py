"""The base class of one-line widgets: header, tabs, keys and notices."""

from __future__ import annotations

from collections.abc import Sequence

from textual.geometry import Size

from tui.widgets.line_view import Layout, LineView
from tui.widgets.text import Line


class StripLine(LineView, can_focus=False, inherit_bindings=False):
    """A few lines that never scroll or take the focus; the widget is as high as its content."""

    DEFAULT_CSS = "StripLine { height: auto; overflow-y: hidden; }"

    @property
    def allow_vertical_scroll(self) -> bool:
        return False

    @property
    def is_selectable(self) -> bool:
        """Whether the mouse selects text here.

        Keys, tabs and answers are buttons, where a click counts even if the mouse slips.
        """
        return not hasattr(self, "on_click")

    def get_content_height(self, container: Size, viewport: Size, width: int) -> int:
        # Before its first layout, a widget has no width and would be too high for a moment.
        if self._layout_of is not None and not self.size.width:
            self._lines = self._layout_of(max(width, 1))
        return max(self.line_count, 1)

    def show(self, layout: Layout) -> None:
        height = self.line_count
        super().show(layout)
        if self.line_count != height:
            self.refresh(layout=True)

    def show_lines(self, lines: Sequence[Line]) -> None:
        """Show these lines at any width."""
        self.show(lambda width: lines)
