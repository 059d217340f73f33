"""The tab with the log of the selected line."""

from __future__ import annotations

from textual.app import ComposeResult
from textual.widget import Widget

from tui.dialogs.pane_tab import PaneTab
from tui.logs.feed import KEYS, feed_of
from tui.logs.log_pane import LogPane
from tui.state.shared import SharedState
from tui.state.tree import LineKey, TreeLine


class LogsTab(PaneTab):
    """Shows the log of the selected line and changes with the selection."""

    KEYS = KEYS

    def __init__(self, shared: SharedState) -> None:
        super().__init__(shared, id="logs")
        self._shown: LineKey | None = ()

    def compose(self) -> ComposeResult:
        yield LogPane(self.shared)

    @property
    def log_pane(self) -> LogPane:
        """The log."""
        return self.query_one(LogPane)

    @property
    def target(self) -> Widget:
        return self.log_pane.lines

    def forget(self) -> None:
        self._shown = None

    def show_line(self, line: TreeLine | None, restart: bool = False) -> None:
        key = line.key if line is not None else ()
        if key == self._shown and not (restart and self.log_pane.ended):
            return
        self._shown = key
        self.log_pane.open(feed_of(line))

    def tick(self) -> None:
        self.log_pane.tick()
