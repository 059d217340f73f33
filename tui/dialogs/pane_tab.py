"""The base class of the pane's interactive tabs."""

from __future__ import annotations

from collections.abc import Sequence

from textual.widget import Widget

from core.api.objects import ClusterRef, Target
from tui.state.shared import SharedState
from tui.state.tree import TreeLine
from tui.widgets.containers import Stack


class PaneTab(Stack):
    """A tab about the selected line; its workers end with it."""

    KEYS: Sequence[tuple[str, str]] = ()
    """The tab's own key hints."""

    DEFAULT_CSS = "PaneTab { height: 1fr; padding: 1 1 0 1; }"

    def __init__(self, shared: SharedState, *, id: str) -> None:
        super().__init__(id=id)
        self.shared = shared

    @property
    def target(self) -> Widget:
        """The widget that gets the focus when the tab is opened."""
        raise NotImplementedError

    @property
    def chosen(self) -> Sequence[Target] | None:
        """The live objects that actions apply to while the tab has the focus; None for the selected line itself."""
        return None

    @property
    def clusters(self) -> Sequence[ClusterRef]:
        """The clusters whose objects the tab shows."""
        return ()

    @property
    def filled(self) -> bool:
        """Whether the tab's initial content has been loaded completely."""
        return True

    @property
    def filling(self) -> bool:
        """Whether the initial content has been loaded only in part."""
        return False

    def usage_changed(self) -> None:
        """Handle new resource usage of a cluster."""

    def forget(self) -> None:
        """Reload the selected line when it is next shown, because its context now points to another cluster."""

    def show_line(self, line: TreeLine | None, restart: bool = False) -> None:
        """Show the selected line; `restart` reopens streams that may have ended."""
        raise NotImplementedError

    def tick(self) -> None:
        """Update what changes with time; called every second."""
