"""A table's rows as a list: only the visible ones cost time."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any, ClassVar

from textual.binding import Binding, BindingType
from textual.events import Click, Resize
from textual.message import Message

from tui.key_names import keyless
from tui.widgets.glyphs import Glyphs
from tui.widgets.line_list import LineList
from tui.widgets.table import Column, Keyed, Table
from tui.widgets.table_columns import ColumnFit, fit_columns, row_line
from tui.widgets.text import Line, Span


class TableLines(LineList):
    """Table rows with a cursor that stays on its object while others are added, removed or moved."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("enter", "choose", "Open", id="table.open"),
        Binding("space", "mark", "Mark or unmark", id="table.mark"),
        Binding("M", "mark_range", "Mark from the last mark to here", id="table.mark-range"),
        Binding("asterisk", "mark_all", "Mark or unmark all visible rows", id="table.mark-all"),
        keyless("unmark", "Unmark all rows", id="table.unmark"),
        Binding("left", "pan(-1)", "Scroll columns left; in a tree: collapse", id="table.left"),
        Binding("right", "pan(1)", "Scroll columns right; in a tree: expand", id="table.right"),
        Binding("less_than_sign,shift+left", "sort(-1)", "Sort by the previous column", id="table.sort-before"),
        Binding("greater_than_sign,shift+right", "sort(1)", "Sort by the next column", id="table.sort-next"),
        Binding("I", "reverse", "Reverse the sort order", id="table.reverse"),
        Binding("w", "wide", "Show all or the usual columns", id="table.wide"),
        Binding("exclamation_mark", "faults", "Show only faults or all rows", id="table.faults"),
    ]

    class RowChosen(Message):
        """The user opened a row."""

        def __init__(self, row: Any) -> None:
            super().__init__()
            self.row = row

    class ViewChanged(Message):
        """The columns, the order, the marks or the number of rows changed."""

    def __init__(self, glyphs: Glyphs, clock: Callable[[], float], *, id: str | None = None) -> None:
        super().__init__(glyphs, id=id)
        self.table: Table[Any] = Table([Column("name", lambda row, now: "", lambda row: ())], lambda row: "unknown")
        self.placeholder = ""
        self._clock = clock
        self._now = 0.0
        self._columns = ColumnFit((0,), (0,), False)
        self._left = 0
        self._cursor_key = ""
        self._anchor = 0

    @property
    def line_count(self) -> int:
        return max(len(self.table), 1)

    def line_at(self, number: int) -> Line:
        if not len(self.table):
            return (Span(f" {self.placeholder}", "dim"),)
        return row_line(self.table, self.table[number], self._columns, self._now, self.glyphs)

    @property
    def columns(self) -> ColumnFit:
        """The visible columns."""
        return self._columns

    @property
    def left(self) -> int:
        """The number of columns scrolled out to the left."""
        return self._left

    @property
    def selected(self) -> Any | None:
        """The row under the cursor."""
        return self.table[self.cursor] if self.cursor < len(self.table) else None

    @property
    def chosen(self) -> list[Any]:
        """The rows that actions apply to: the marked ones, or the one under the cursor."""
        if self.table.marked:
            return self.table.marked_rows
        return [self.selected] if self.selected is not None else []

    def show_table(self, table: Table[Any]) -> None:
        """Show another table, with the cursor on the first row."""
        self.table = table
        self._left, self._cursor_key, self._anchor = 0, "", 0
        self.cursor = 0
        self.rearrange()

    def update_rows(self, changes: Mapping[str, Keyed | None]) -> None:
        """Add, replace and remove rows, and repaint only changed lines."""
        lines, viewport = self.table.apply(changes), self.visible_lines
        changed_in_view = [number for number in lines or () if number in viewport]
        if lines is None or (changed_in_view and self._fit()):
            self.rearrange()
            return
        for number in lines:
            self.forget(number)
        for number in changed_in_view:
            self.refresh_line(number)

    def rearrange(self) -> None:
        """Lay the table out again, with the cursor on the same object."""
        self._now = self._clock()
        self._fit()
        at = self.table.number_of(self._cursor_key)
        self.lines_changed()
        self.cursor = min(self.cursor, max(len(self.table) - 1, 0)) if at is None else at
        self.scroll_to_cursor()
        self._remember_cursor()
        self.post_message(self.ViewChanged())

    def refit(self) -> None:
        """Repaint values that changed without a row update, in wider columns if needed."""
        if not self._update_columns():
            self.repaint_changed()

    def _update_columns(self) -> bool:
        """Choose new columns if the visible rows need them; returns whether they changed."""
        others = self._fit()
        if others:
            self.lines_changed()
            self.post_message(self.ViewChanged())
        return others

    def tick(self) -> None:
        """Repaint the rows whose ages changed; called every second."""
        before, now = self._now, self._clock()
        columns = [self.table.columns[number] for number in self._columns.columns]
        ages = [column.text for column in columns if column.ages]

        def age_changed(number: int) -> bool:
            row = self.table[number]
            return any(text(row, before) != text(row, now) for text in ages)

        self._now = now
        if len(self.table):
            self.repaint_where(age_changed)

    def select(self, key: str) -> None:
        """Move the cursor to this row, if it is visible."""
        number = self.table.number_of(key)
        if number is not None:
            self.cursor = number

    def watch_cursor(self, old: int, new: int) -> None:
        self._remember_cursor()
        super().watch_cursor(old, new)

    def watch_scroll_y(self, old_value: float, new_value: float) -> None:
        super().watch_scroll_y(old_value, new_value)
        self._update_columns()

    def on_resize(self, event: Resize) -> None:
        self.rearrange()

    def on_click(self, event: Click) -> None:
        super().on_click(event)
        if event.chain == 2:
            self.action_choose()

    def action_choose(self) -> None:
        if self.selected is not None:
            self.post_message(self.RowChosen(self.selected))

    def action_mark(self) -> None:
        if self.selected is None:
            return
        self.table.mark([self.selected.key])
        self._anchor = self.cursor
        self.repaint_line(self.cursor)
        self.cursor += 1
        self.post_message(self.ViewChanged())

    def action_mark_range(self) -> None:
        keys = self.table.keys_between(self._anchor, self.cursor)
        self.table.mark([key for key in keys if key not in self.table.marked])
        self.repaint_changed()
        self.post_message(self.ViewChanged())

    def action_mark_all(self) -> None:
        self.table.mark(self.table.keys_between(0, len(self.table)))
        self.repaint_changed()
        self.post_message(self.ViewChanged())

    def action_unmark(self) -> None:
        self.clear_marks()

    def clear_marks(self) -> bool:
        """Unmark all rows; returns whether any were marked."""
        marked = bool(self.table.marked)
        self.table.marked.clear()
        self.repaint_changed()
        self.post_message(self.ViewChanged())
        return marked

    def action_pan(self, step: int) -> None:
        line = self.table.set_expanded(self.selected, step > 0) if self.selected is not None else None
        if line is not None:
            self.rearrange()
            self.select(line)
            return
        count = sum(not self.table.is_vacant(number) for number in self.table.shown_columns)
        self._left = max(0, min(self._left + step, count - 2))
        self.rearrange()

    def action_sort(self, step: int) -> None:
        visible_columns = self.table.shown_columns
        at = visible_columns.index(self.table.sort) if self.table.sort in visible_columns else 0
        self.table.sort_by(visible_columns[(at + step) % len(visible_columns)])
        self.rearrange()

    def action_reverse(self) -> None:
        self.table.reverse()
        self.rearrange()

    def action_wide(self) -> None:
        self.table.wide = not self.table.wide
        self.rearrange()

    def action_faults(self) -> None:
        self.table.narrow(self.table.matches, not self.table.only_faults)
        self.rearrange()

    def _remember_cursor(self) -> None:
        row = self.selected
        self._cursor_key = row.key if row is not None else self._cursor_key

    def _fit(self) -> bool:
        """Choose the columns for the visible rows; returns whether they changed."""
        before, top = self._columns, round(self.scroll_y)
        self.table.measure(top, top + max(self.size.height, 1), self._now)
        self._columns = fit_columns(self.table, max(self.scrollable_content_region.width, 1), self._left)
        return self._columns != before
