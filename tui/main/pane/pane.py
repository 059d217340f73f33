"""The right pane: tabs with details of the selected line."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from textual.app import ComposeResult
from textual.message import Message
from textual.widget import AwaitMount, Widget

from core.api.objects import ClusterRef, Target
from tui.dialogs.pane_tab import PaneTab
from tui.main.pane.overview import Overview, title_of
from tui.main.pane.tab_line import TabLine
from tui.state.pane_tabs import TABS, Tab, title_of_tab
from tui.state.shared import SharedState
from tui.state.tree import TreeLine
from tui.widgets.containers import Stack
from tui.widgets.untrusted_text import plain_title

if TYPE_CHECKING:
    from tui.objects.object_view import ObjectView
    from tui.objects.objects_tab import ObjectsTab


class Pane(Stack):
    """Shows the selected line in the open tab; each tab is created when it is first opened."""

    DEFAULT_CSS = """
    Pane {
        border: round $border-resting; border-title-color: $tone-strong; border-title-style: bold;
        &:focus-within { border: round $border-focused; }
        & > #overview { padding: 0 1; }
    }
    """

    @dataclass
    class TabOpened(Message):
        """Another tab was opened."""

        tab: Tab

    def __init__(self, shared: SharedState) -> None:
        super().__init__(id="pane")
        self._shared = shared
        self._line: TreeLine | None = None
        self._loaded = False
        self.tab: Tab = "overview"
        self._title = ""
        self._mounts: dict[Tab, AwaitMount] = {}

    def compose(self) -> ComposeResult:
        yield TabLine([title_of_tab(tab) for tab in TABS], self._shared.glyphs)
        yield Overview(self._shared)

    def on_mount(self) -> None:
        self.query_one(TabLine).show_tabs(0)
        self._fill()

    @property
    def content(self) -> Widget:
        """The widget of the open tab."""
        return self.query_one(f"#{self.tab}")

    def tick(self) -> None:
        """Update times once a second, in the visible tab only."""
        for tab in self._tabs:
            if tab.display:
                tab.tick()

    def show_line(self, line: TreeLine | None, loaded: bool, restart: bool = False) -> None:
        """Show this line; `restart` reopens a stream that may have ended."""
        self._line, self._loaded = line, loaded
        self._set_title(title_of(line) if line is not None else "Overview")
        has_document = line is None or line.has_document
        self.query_one(TabLine).rename([title_of_tab(tab, has_document=has_document) for tab in TABS])
        self._fill(restart)

    def _set_title(self, title: str) -> None:
        # Setting a title repaints the whole pane, and this is called with every update of the environments.
        if title != self._title:
            self._title, self.border_title = title, plain_title(title)

    async def open_tab(self, tab: Tab, restart: bool = False) -> None:
        """Switch to a tab."""
        # A tab can be found as soon as its mounting begins, before it has children.
        if not self.query(f"#{tab}"):
            self._mounts[tab] = self.mount(self._create_tab(tab))
        if tab in self._mounts and not self.query_one(f"#{tab}").is_mounted:
            await self._mounts[tab]
        for name in TABS:
            for widget in self.query(f"#{name}"):
                widget.display = name == tab
        self.tab = tab
        self.query_one(TabLine).show_tabs(TABS.index(tab))
        self._fill(restart)
        self.tick()
        self.post_message(self.TabOpened(tab))

    @property
    def target(self) -> Widget:
        """The widget of the open tab that takes the keys."""
        content = self.content
        return content.target if isinstance(content, PaneTab) else content

    async def on_tab_line_tab_clicked(self, event: TabLine.TabClicked) -> None:
        event.stop()
        if event.is_namespace:
            await self.content.run_action(f"favourite({event.number})")
            return
        # Like its key, because another view may replace the tab.
        await self.run_action(f"screen.tab('{TABS[event.number]}')")
        if self.tab == TABS[event.number]:
            self.screen.set_focus(self.target)

    def show_digits(self, view: ObjectView | None) -> None:
        """Show the favourite namespaces instead of the tabs while the digits choose those of this view."""
        namespaces = None
        if view is not None and self._shared.keys.get("objects.namespace-1") == "1":
            favourites = self._shared.namespaces.favourites(view.query.clusters[0])
            choices = [(), *((name,) for name in favourites)]
            namespaces = favourites, choices.index(view.query.namespaces) if view.query.namespaces in choices else None
        self.query_one(TabLine).show_namespaces(namespaces)

    # Live objects

    @property
    def chosen(self) -> Sequence[Target] | None:
        """The live objects that actions in the open tab apply to; None if they apply to the selected line."""
        content = self.content
        return content.chosen if isinstance(content, PaneTab) else None

    @property
    def view(self) -> ObjectView | None:
        """The table of live objects that is displayed."""
        return getattr(self.content, "view", None)

    @property
    def filled(self) -> bool:
        """Whether the open tab's initial content has been loaded completely."""
        content = self.content
        return not isinstance(content, PaneTab) or content.filled

    @property
    def filling(self) -> bool:
        """Whether the open tab's initial content has been loaded only in part."""
        content = self.content
        return isinstance(content, PaneTab) and content.filling

    @property
    def clusters(self) -> Sequence[ClusterRef]:
        """The clusters whose objects are displayed."""
        content = self.content
        return content.clusters if isinstance(content, PaneTab) else ()

    @property
    def keys(self) -> Sequence[tuple[str, str]]:
        """The open tab's own keys with their descriptions."""
        content = self.content
        return content.KEYS if isinstance(content, PaneTab) else ()

    def open_objects(self, view: ObjectView) -> None:
        """Show these live objects in the objects tab."""
        self._objects().open(view)

    def show_namespaces(self, names: tuple[str, ...]) -> None:
        """Show the objects of these namespaces; an empty tuple means all."""
        self._objects().show_namespaces(names)

    def forget(self) -> None:
        """Make all tabs reload, because a context now points to another cluster."""
        for tab in self._tabs:
            tab.forget()

    def usage_changed(self) -> None:
        """Update the tabs after a new measurement of a cluster."""
        self.query_one(Overview).update()
        for tab in self._tabs:
            tab.usage_changed()

    @property
    def _tabs(self) -> Sequence[PaneTab]:
        """The opened tabs, without those that are still being mounted or already being removed."""
        return [tab for tab in self.children if isinstance(tab, PaneTab) and tab.is_mounted and tab.children]

    def _objects(self) -> ObjectsTab:
        from tui.objects.objects_tab import ObjectsTab

        return self.query_one("#objects", ObjectsTab)

    def _create_tab(self, tab: Tab) -> Widget:
        # Imported on first use, to keep the first paint fast.
        from tui.main.pane.tabs import make_tab

        return make_tab(tab, self._shared)

    def _fill(self, restart: bool = False) -> None:
        content = self.content
        self.query_one(Overview).show_line(self._line, self._loaded)
        if isinstance(content, PaneTab):
            content.show_line(self._line, restart)
