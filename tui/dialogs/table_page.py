"""The base class of pages with a table."""

from __future__ import annotations

from collections.abc import Iterable

from textual.screen import ScreenResultType
from textual.widget import Widget

from tui.dialogs.page import Page
from tui.widgets.table import Keyed
from tui.widgets.table_lines import TableLines
from tui.widgets.table_view import TableView


class TablePage(Page[ScreenResultType], inherit_bindings=False):
    """A page whose table has the focus."""

    def body(self) -> Iterable[Widget]:
        yield TableView(self.shared.glyphs, self.shared.clock).add_class("page-body")

    def on_mount(self) -> None:
        self.lines.focus()

    def add_rows(self, rows: Iterable[Keyed]) -> None:
        """Add rows as they arrive; the cursor stays on the first line until the user has moved it."""
        at_top = not self.lines.cursor
        self.lines.update_rows({row.key: row for row in rows})
        if at_top:
            self.lines.cursor = 0

    @property
    def lines(self) -> TableLines:
        """The rows."""
        return self.query_one(TableLines)
