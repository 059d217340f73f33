"""A table below its column titles."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any

from textual.app import ComposeResult

from tui.widgets.containers import Stack
from tui.widgets.glyphs import Glyphs
from tui.widgets.strip_line import StripLine
from tui.widgets.table import Keyed, Table
from tui.widgets.table_columns import header_line
from tui.widgets.table_lines import TableLines


class TableView(Stack):
    """Column titles that stay in place while the rows scroll."""

    DEFAULT_CSS = "TableView { height: 1fr; &.-collapsed { max-height: 0; } & > StripLine { height: 1; } }"

    def __init__(
        self,
        glyphs: Glyphs,
        clock: Callable[[], float],
        *,
        id: str | None = None,
        lines: type[TableLines] = TableLines,
    ) -> None:
        super().__init__(id=id)
        self._lines = lines
        self._glyphs = glyphs
        self._clock = clock

    def compose(self) -> ComposeResult:
        yield StripLine(self._glyphs)
        yield self._lines(self._glyphs, self._clock)

    @property
    def lines(self) -> TableLines:
        """The rows."""
        return self.query_one(TableLines)

    def show_table(self, table: Table[Any]) -> None:
        """Show another table."""
        self.lines.show_table(table)

    def update_rows(self, changes: Mapping[str, Keyed | None]) -> None:
        """Add, replace and remove rows."""
        self.lines.update_rows(changes)

    def on_table_lines_view_changed(self, event: TableLines.ViewChanged) -> None:
        self._show_head()

    def _show_head(self) -> None:
        lines = self.lines
        header = header_line(lines.table, lines.columns, self._glyphs, left=lines.left)
        self.query_one(StripLine).show_lines([header])
