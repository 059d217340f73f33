"""The main screen: the environment tree, the pane with details of the selected line, and their keys."""

from __future__ import annotations

import gc
from functools import partial
from time import monotonic
from typing import ClassVar

from textual import on
from textual.app import ComposeResult
from textual.binding import BindingType

from core.api.live.releases import RELEASE
from tui.main.base_screen import BaseScreen
from tui.main.bindings import MAIN_BINDINGS, bindings_by_key
from tui.main.command_prompt import CommandPrompt
from tui.main.contexts import KubeContexts
from tui.main.environment_changes import EnvironmentChanges
from tui.main.environment_tree import EnvironmentTree
from tui.main.first_use import FirstUse
from tui.main.header import header_line
from tui.main.header_line import HeaderLine
from tui.main.key_line import KeyLine
from tui.main.pane.overview import Glance
from tui.main.pane.pane import Pane
from tui.main.quitting import quit_console
from tui.main.read_only import toggle_read_only
from tui.main.selection_actions import SelectionActions
from tui.main.theme_picker import pick_theme
from tui.main.tree_contents import TreeContents
from tui.main.usages import ClusterUsages
from tui.state.console_actions import describe_objects
from tui.state.feeds import Connect, Feeds
from tui.state.key_hints import key_hints, rebound, without_shadowed
from tui.state.pane_tabs import TAB_REPLACEMENTS, TABS, Tab
from tui.state.shared import SharedState
from tui.state.start_options import StartOptions
from tui.state.tree import LineKey
from tui.textual_internals import bindings_of
from tui.widgets.background_work import repeat, run_later, start_opening, start_worker
from tui.widgets.containers import SideBySide, Stack
from tui.widgets.messages import BookmarkRequested, Notice, ObjectOpened, SelectionChanged, TableRefused
from tui.widgets.notice_line import NoticeLine

_WIDE = 100
"""Tree and pane are side by side from this number of columns."""

_WIDTHS: list[tuple[int, str]] | None = [(0, "-narrow"), (_WIDE, "-wide")]

_OPENED_BY = {
    "pods": "instance-logs",
    RELEASE.id: "release",
    "persistentvolumeclaims": "used-by",
    "persistentvolumes": "used-by",
}
"""The actions that open objects; all others are described."""

_REFRESH_INTERVAL = 0.1
"""Minimum number of seconds between two repaints of the statuses; changes in between are combined."""


class MainScreen(BaseScreen, inherit_bindings=False):
    """Composes the widgets, and passes their messages and the keys to the parts that handle them."""

    HORIZONTAL_BREAKPOINTS = _WIDTHS
    AUTO_FOCUS: ClassVar[str | None] = ""

    DEFAULT_CSS = """
    MainScreen {
        background: $background;
        & #body { height: 1fr; }
        & #side { width: 42; border: round $border-resting; }
        & #side { border-title-color: $tone-strong; border-title-style: bold; }
        & #side:focus-within { border: round $border-focused; }
        & #tree { padding: 0; }
        & Pane { width: 1fr; }
        &.-ascii #side, &.-ascii Pane { border: ascii $border-resting; }
        &.-ascii #side:focus-within, &.-ascii Pane:focus-within { border: ascii $border-focused; }
        &.-narrow #side { min-width: 100%; }
        &.-narrow Glance { display: block; }
        &.-narrow Pane { display: none; }
        &.-narrow.-pane Pane { display: block; }
        &.-narrow.-pane #side { display: none; }
        &.-tucked.-pane #side { display: none; }
        &.-maximized #side { display: none; }
        &.-maximized.-tree #side { display: block; min-width: 100%; }
        &.-maximized.-tree Pane { display: none; }
    }
    """

    BINDINGS: ClassVar[list[BindingType]] = MAIN_BINDINGS

    def __init__(
        self, shared: SharedState, connect: Connect, first: LineKey = (), start_options: StartOptions | None = None
    ) -> None:
        """`first` is the line of the tree whose run is shown at the start, `start_options` the view."""
        super().__init__(shared)
        self._first = first
        bindings_of(self).key_to_bindings = bindings_by_key(shared.keys)
        self.prompt = CommandPrompt(self)
        self.actions = SelectionActions(self, self.prompt)
        self.usages = ClusterUsages(self)
        self.tree_contents = TreeContents(self)
        self.contexts = KubeContexts(self, self.prompt, self.usages, None if first else start_options or StartOptions())
        self.first_use = FirstUse(self, self.prompt)
        self.feeds = Feeds(
            connect,
            shared,
            self.statuses,
            self.statuses_changed,
            self._report_error,
            withdraw=self._withdraw_error,
            first=self.contexts.read,
        )
        self.changes = EnvironmentChanges(self)
        self.refreshing = False
        self._refreshed = 0.0
        self._highlighted: LineKey = ()

    def compose(self) -> ComposeResult:
        # Textual sets this class only after the first layout, and then styles every widget again.
        self._was_narrow = self.app.size.width < _WIDE
        self.add_class("-narrow" if self._was_narrow else "-wide", update=False)
        glyphs = self.shared.glyphs
        yield HeaderLine(glyphs, id="header")
        with SideBySide(id="body"):
            with Stack(id="side") as side:
                side.border_title = "Environments"
                yield EnvironmentTree(glyphs, first=self._first, id="tree")
                yield Glance(glyphs, id="glance")
            yield Pane(self.shared)
        yield NoticeLine(glyphs, self.shared.clock, id="notice")
        yield KeyLine(glyphs, id="keys")

    def on_mount(self) -> None:
        self.set_class(self.shared.glyphs.ascii, "-ascii")
        self.focus_keeper.restore()
        self.refresh_statuses()
        repeat(self, 1.0, self._tick)

    def start(self) -> None:
        """Connect, and keep the statuses up to date."""
        start_worker(self, self.feeds.run, "feeds")
        if self._first:
            start_worker(self, partial(self.show_tab, "deployment"), "first")

    @property
    def is_current(self) -> bool:
        """Whether this screen is visible: it is behind a dialog, but not behind a full screen such as the pulse.

        Textual's own answer is True for both, and it would then repaint the covering screen with every change here.
        """
        return self.app.screen is self or (self.app.screen.is_modal and super().is_current)

    # Updates of the statuses

    def statuses_changed(self) -> None:
        if self.refreshing:
            return
        self.refreshing = True
        run_later(self, max(_REFRESH_INTERVAL - (monotonic() - self._refreshed), 0.001), self.refresh_statuses)

    def refresh_statuses(self) -> None:
        self.refreshing = False
        self._refreshed = monotonic()
        self.changes.follow()
        self.panes.tuck_tree(bool(len(self.shared.contexts)) and not len(self.statuses))
        self.environments.show_tree(self.tree_contents.lines(), self.tree_contents.placeholder)
        self.panes.fit_tree()
        self._show_selection()
        self.first_use.offer()

    def _show_selection(self, restart: bool = False) -> None:
        line = self.line
        self.pane.show_line(line, self.statuses.loaded, restart)
        self.usages.follow_selection()
        self.offers_changed()

    def offers_changed(self) -> None:
        line, shared = self.line, self.shared
        header = partial(
            header_line, self.statuses, line, shared=shared, watched=self.watched, shown=self.pane.clusters
        )
        self.query_one(HeaderLine).show(lambda width: [header(width)])
        hints = key_hints(self.actions.offers, self._widget_keys(), shared.keys, tree_hidden=self.panes.hides_tree)
        hints = without_shadowed(hints, self.focused if self.focus_keeper.in_pane else None, shared.keys)
        self.query_one(KeyLine).show_hints(self.actions.with_command_hints(hints))
        self.pane.show_digits(self.view)

    def _widget_keys(self) -> list[tuple[str, str]]:
        """The keys of the focused tab; where only one pane fits, the way to the other."""
        is_narrow, keys = self.has_class("-narrow"), self.shared.keys
        if not self.focus_keeper.in_pane:
            return rebound([("enter", "Open")], self.environments, keys) if is_narrow else []
        if self.pane.tab == "overview" and is_narrow:
            return [(self.shared.key("pane.back", "escape"), "Back")]
        return rebound(self.pane.keys, self.pane.content, keys)

    def on_resize(self) -> None:
        self.panes.fit_tree()
        for line in self.query_children(KeyLine):
            line.fit_height()
        if self._was_narrow != (is_narrow := self.app.size.width < _WIDE):
            self._was_narrow = is_narrow
            self.call_after_refresh(self.offers_changed)

    def on_screen_resume(self) -> None:
        self.focus_keeper.repair()
        self._tick()

    def _tick(self) -> None:
        # The garbage collector starts when allocations exceed deallocations. Rows that replace others do not count,
        # so it would run late, over a hundred thousand young objects at once, and delay key presses.
        # Until the first view is there, nearly all of them are modules, which are exempted afterwards.
        if self.contexts.settled:
            gc.collect(1)
        if not self.is_current:
            return
        if self.statuses.has_ages:
            self.refresh_statuses()
        self.pane.tick()

    def _report_error(self, text: str) -> None:
        self.show_notice(Notice(text, lasting=True))

    def _withdraw_error(self, text: str) -> None:
        self.query_one(NoticeLine).withdraw(text)

    # Messages

    @on(Notice)
    def _on_notice(self, event: Notice) -> None:
        event.stop()
        self.show_notice(event)

    @on(EnvironmentTree.LineHighlighted)
    def _on_highlighted(self) -> None:
        line = self.line
        if line is not None and not line.has_document:
            self.contexts.select(line.cluster)
        if line is not None and line.key != self._highlighted:
            self._highlighted = line.key
            self.shared.namespaces.visit(line.cluster if line.kind == "namespace" else None, line.namespaces)
        self._show_selection()
        self.actions.review()

    @on(SelectionChanged)
    def _on_selection_changed(self, event: SelectionChanged) -> None:
        event.stop()
        self.usages.follow_selection()
        self.offers_changed()
        self.actions.review()

    @on(ObjectOpened)
    def _on_object_opened(self, event: ObjectOpened) -> None:
        event.stop()
        self.actions.act(_OPENED_BY.get(event.row.kind.id, "describe"))

    @on(TableRefused)
    def _on_table_refused(self, event: TableRefused) -> None:
        self.prompt.navigation.forget(event.query)

    @on(BookmarkRequested)
    def _on_bookmark_requested(self, event: BookmarkRequested) -> None:
        event.stop()
        self.prompt.keep_view(event.command)

    def on_descendant_focus(self) -> None:
        self.focus_keeper.repair()
        self.offers_changed()

    def on_pane_tab_opened(self) -> None:
        self.focus_keeper.show_cursors()

    @on(EnvironmentTree.LineToggled)
    def _on_toggled(self, event: EnvironmentTree.LineToggled) -> None:
        self.tree_contents.toggle(event.key)

    @on(EnvironmentTree.LineOpened)
    def _on_opened(self) -> None:
        line = self.line
        if line is not None and line.kind == "more":
            self.tree_contents.show_more(line.key[:-1])
            return
        if line is not None and line.kind == "namespace" and line.cluster is not None:
            self.shared.namespaces.choose(line.cluster, line.namespaces)
        self.focus_keeper.to_pane()

    # Keys

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        if action == "user_command":
            return self.actions.handles_command_key(str(parameters[0]))
        by_key = action == "act" and len(parameters) == 2 and self.is_mounted
        return self.actions.handles_key(str(parameters[0]), str(parameters[1])) if by_key else True

    def action_act(self, name: str, key: str = "") -> None:
        self.actions.act(name, key)

    def action_kill(self) -> None:
        self.actions.act("delete", presets={"grace": "1"})

    def action_run(self, command: str) -> None:
        self.prompt.run(command)

    def action_history(self, by: int) -> None:
        start_opening(self, partial(self.prompt.navigation.step, by), "Opening the table")

    def action_user_command(self, key: str) -> None:
        self.actions.press_command_key(key)

    async def action_command(self, text: str = "") -> None:
        await self.prompt.ask(text)

    def action_journal(self) -> None:
        from tui.actions.writing.undo import undo
        from tui.runs.journal_screen import JournalScreen

        self.app.push_screen(JournalScreen(self.shared, partial(undo, self)))

    def action_pulse(self) -> None:
        self.prompt.run("pulse")

    def action_changes(self) -> None:
        from tui.actions.changes import open_changes, selected_changes

        start_opening(self, partial(open_changes, self, selected_changes(self)), "Reading the changes")

    def action_operations(self) -> None:
        self.show_operations()

    def action_bookmarks(self) -> None:
        self.prompt.choose_bookmark()

    def action_next_view(self) -> None:
        self.prompt.show_next_view()

    def action_themes(self) -> None:
        pick_theme(self)

    def action_other_pane(self, step: int) -> None:
        self.focus_keeper.switch()

    def action_maximize(self) -> None:
        self.panes.maximize()

    def action_resize(self, by: int) -> None:
        self.panes.resize(by)

    async def action_tab(self, tab: Tab) -> None:
        if self.line is not None and not self.line.has_document and tab in TAB_REPLACEMENTS:
            self.prompt.run(TAB_REPLACEMENTS[tab])
            return
        await self.pane.open_tab(tab)
        if self.focus_keeper.in_pane or self.has_class("-narrow"):
            self.focus_keeper.to_pane()

    async def action_next_tab(self, step: int) -> None:
        await self.action_tab(TABS[(TABS.index(self.pane.tab) + step) % len(TABS)])

    def action_back(self) -> None:
        if self.focus_keeper.in_pane:
            self.focus_keeper.to_tree()
        elif not self.tree_contents.clear_filter():
            self.panes.restore()

    async def action_filter(self) -> None:
        self.focus_keeper.to_tree()
        await self.tree_contents.ask_filter()

    def action_read_only(self) -> None:
        if self.line is not None:
            environment = self.line.environment.environment
            start_opening(self, partial(toggle_read_only, self, environment), "Switching read-only")

    def action_retry(self) -> None:
        self.feeds.retry()
        if self.shared.api is not None:
            self.shared.api.contexts.retry_logins()
            self.discovery.forget()
            if self.line is not None and not self.line.has_document:
                self.contexts.select(self.line.cluster, now=True)
        self._show_selection(restart=True)

    @property
    def selection_title(self) -> str:
        """A short description of the selection."""
        objects = self.chosen
        if objects:
            return describe_objects(objects)
        return f"{self.line.key[-1]}, {self.line.noun}" if self.line is not None else "nothing yet"

    def action_leave(self) -> None:
        start_opening(self, partial(quit_console, self), "Quitting")
