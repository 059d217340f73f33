"""The widget that shows the tree of environments, clusters, machines, pods and replicas."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import ClassVar

from textual.binding import Binding, BindingType
from textual.events import Click
from textual.message import Message

from tui.state.tree import LineKey, TreeLine
from tui.state.tree_row import measure_tree, tree_row
from tui.widgets.glyphs import Glyphs
from tui.widgets.line_list import LineList
from tui.widgets.text import Line, Span

_MIN_WIDTH, _MAX_WIDTH, _MAX_SHARE = 22, 56, 0.36
_ROOMY_PANE = 110
"""The columns that the pane keeps before the tree gets any for addresses and tags."""


class EnvironmentTree(LineList):
    """The cursor stays on its line when other lines are added or removed."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("left", "close", "Collapse, or go to the parent", id="tree.close"),
        Binding("right", "open", "Expand, or go to the first child", id="tree.open"),
        Binding("space", "open_or_close", "Expand or collapse", id="tree.toggle"),
        Binding("enter", "choose", "Show in the pane", id="tree.choose"),
        Binding("n", "screen.run('new')", "New environment", id="tree.new"),
    ]

    @dataclass
    class LineHighlighted(Message):
        """The cursor moved to another line; None if the tree is empty."""

        line: TreeLine | None

    @dataclass
    class LineToggled(Message):
        """A line was expanded or collapsed."""

        key: LineKey
        opened: bool

    class LineOpened(Message):
        """The user wants to see the line under the cursor in the pane."""

    def __init__(self, glyphs: Glyphs, *, first: LineKey = (), id: str | None = None) -> None:
        """`first` is the line that the cursor starts on, if it exists; by default the top one."""
        super().__init__(glyphs, id=id)
        self._first = first
        self._sought: LineKey = ()
        self._tree: Sequence[TreeLine] = ()
        self._placeholder = ""
        self._widths = measure_tree(())

    @property
    def line_count(self) -> int:
        return max(len(self._tree), 1)

    def line_at(self, number: int) -> Line:
        """A line's text; it is composed on demand because most lines of a large tree are never visible."""
        if not self._tree:
            return (Span(f" {self._placeholder}", "dim"),)
        width = max(self.scrollable_content_region.width, 1)
        return tree_row(self._tree[number], width, self.glyphs, self._widths.notes)

    def width_in(self, columns: int) -> int:
        """The cells that the tree takes in a terminal; an even number, so that it moves less often."""
        wanted = max(self._widths.needed, min(self._widths.full, columns - _ROOMY_PANE), _MIN_WIDTH)
        wanted = wanted if self._tree else len(self._placeholder) + 2
        return min(wanted + wanted % 2, _MAX_WIDTH, int(columns * _MAX_SHARE))

    @property
    def selected(self) -> TreeLine | None:
        """The line under the cursor."""
        return self._tree[self.cursor] if self.cursor < len(self._tree) else None

    def seek(self, key: LineKey) -> None:
        """Move the cursor to this line as soon as the line exists."""
        if any(line.key == key for line in self._tree):
            self.select(key)
        else:
            self._sought = key

    def show_tree(self, lines: Sequence[TreeLine], placeholder: str) -> None:
        """Show these lines, or the placeholder if there are none."""
        before = self.selected
        grown = len(lines) != len(self._tree) or not lines
        self._tree, self._placeholder, self._widths = lines, placeholder, measure_tree(lines)
        if grown:
            self.lines_changed()
        else:
            self.repaint_changed()
        if self._sought and any(line.key == self._sought for line in lines):
            self.select(self._sought)
            self._sought = ()
        else:
            self.select(before.key if before else self._first)

    def select(self, key: LineKey) -> None:
        """Move the cursor to this line, its nearest existing ancestor, or the environment at the cursor."""
        numbers = {line.key: number for number, line in enumerate(self._tree)}
        while key and key not in numbers:
            key = key[:-1]
        self.cursor = numbers[key] if key else self._environment_at(min(self.cursor, max(len(self._tree) - 1, 0)))
        self.scroll_to_cursor()

    def _environment_at(self, number: int) -> int:
        """The line of the environment that contains this line, so that keys do not act on another component."""
        while number > 0 and self._tree[number].depth:
            number -= 1
        return number

    def on_line_list_cursor_moved(self, event: LineList.CursorMoved) -> None:
        event.stop()
        self.post_message(self.LineHighlighted(self.selected))

    def on_click(self, event: Click) -> None:
        super().on_click(event)
        line = self.selected
        if line is not None and line.expandable and event.x <= 2 * line.depth + 1:
            self.action_open_or_close()
        elif event.chain == 2:
            self.action_choose()

    def action_close(self) -> None:
        line = self.selected
        if line is None:
            return
        if line.expandable and line.expanded:
            self.post_message(self.LineToggled(line.key, opened=False))
        elif len(line.key) > 1:
            self.select(line.key[:-1])

    def action_open(self) -> None:
        line = self.selected
        if line is None or not line.expandable:
            return
        if line.expanded:
            self.cursor += 1
        else:
            self.post_message(self.LineToggled(line.key, opened=True))

    def action_open_or_close(self) -> None:
        line = self.selected
        if line is not None and line.expandable:
            self.post_message(self.LineToggled(line.key, opened=not line.expanded))

    def action_choose(self) -> None:
        if self.selected is not None:
            self.post_message(self.LineOpened())
