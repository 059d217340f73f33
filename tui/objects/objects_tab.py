"""The tab with live objects of any kind, from one or several clusters, updated by watches."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.widget import Widget

from core.api.objects import ClusterRef, Kind, Target
from core.api.tables import LiveRow, SourceState, TableChanged
from core.support.errors import Refusal
from tui.key_names import keyless
from tui.objects.live_table import live_table, settings_problem
from tui.objects.namespace_keys import NamespaceKeys
from tui.objects.object_lines import ObjectLines
from tui.objects.object_view import ENTER_HINTS, ObjectView, contents_view
from tui.objects.objects_heading import TableStatus, host_lines, objects_heading, placeholder
from tui.objects.reason_line import ReasonLine
from tui.objects.table_filter import CHUNK, TableFilter
from tui.objects.table_saving import save_table
from tui.objects.usage_columns import USAGE_TITLES
from tui.objects.view_stack import ViewStack
from tui.state.shared import SharedState, describe_error
from tui.state.tree import LineKey, TreeLine
from tui.themes.view_settings import settings_of
from tui.widgets.background_work import start_worker
from tui.widgets.messages import BookmarkRequested, Notice, ObjectOpened, SelectionChanged, TableRefused, ViewOpening
from tui.widgets.prompt_line import Prompt, PromptLine, show_prompt
from tui.widgets.strip_line import StripLine
from tui.widgets.table import Column, Table
from tui.widgets.table_lines import TableLines
from tui.widgets.table_view import TableView
from tui.widgets.text import Line

if TYPE_CHECKING:
    from core.api.live.clusters import Listing

_NO_COLUMN: Column[LiveRow] = Column("", lambda row, now: "", lambda row: ())
"""The only column of a table whose columns are unknown."""

DefaultView = Callable[[TreeLine | None], ObjectView | None]


class ObjectsTab(NamespaceKeys):
    """Shows the selected line's objects, as `first` names them; opened tables are stacked, and Escape goes back."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding(
            "slash", "filter", "Filter: text, pattern, !without, -l labels, -f letters, cpu>500m", id="objects.filter"
        ),
        Binding(
            "escape", "back", "Back: clear marks or the filter, or return to the previous table", id="objects.back"
        ),
        Binding("c", "copy", "Copy the names", id="objects.copy"),
        Binding("S,ctrl+s", "save", "Save the table", id="objects.save"),
        Binding("B", "bookmark", "Bookmark this view", id="objects.bookmark"),
        Binding("comma", "columns", "Choose the columns", id="objects.columns"),
        Binding("m", "screen.run('notify')", "Notify of changes to these objects, or stop", id="objects.notify"),
        Binding("ctrl+x", "screen.run('sanitize')", "Delete the finished pods", id="objects.sanitize"),
        keyless("screen.run('-')", "The table before this one", id="objects.last-view"),
        keyless("screen.history(-1)", "Back in the history of tables", id="objects.earlier-view"),
        keyless("screen.history(1)", "Forward in the history of tables", id="objects.later-view"),
    ]

    def __init__(self, shared: SharedState, first: DefaultView, *, id: str) -> None:
        super().__init__(shared, id=id)
        self._default_view = first
        self._line: LineKey | None = None
        self._host: TreeLine | None = None
        self._first: ObjectView | None = None
        self._views = ViewStack(shared.namespaces)
        self._listing: Listing | None = None
        self._error = ""
        self._hidden: dict[str, frozenset[str]] = {}
        self._filter = TableFilter(shared.clock)

    def compose(self) -> ComposeResult:
        yield StripLine(self.shared.glyphs)
        yield TableView(self.shared.glyphs, self.shared.clock, lines=ObjectLines)
        yield ReasonLine(self.shared)

    def on_mount(self) -> None:
        self.query_one(StripLine).show(self._build_lines)

    # Views

    @property
    def target(self) -> Widget:
        return self.lines

    @property
    def lines(self) -> ObjectLines:
        """The rows."""
        return self.query_one(ObjectLines)

    @property
    def row(self) -> LiveRow | None:
        row = self.lines.selected
        return row if isinstance(row, LiveRow) else None

    @property
    def view(self) -> ObjectView | None:
        return self._views.top

    @property
    def filled(self) -> bool:
        if self._error or self._listing is None:
            return bool(self._error)
        answered = any(source.synced or source.trouble for source in self._listing.sources)
        return answered and self.lines.table.total >= len(self._listing.rows)

    @property
    def filling(self) -> bool:
        return bool(self.lines.table.total) and not self.filled

    @property
    def chosen(self) -> Sequence[Target] | None:
        return self.lines.targets if self.view is not None else None

    def show_line(self, line: TreeLine | None, restart: bool = False) -> None:
        self._host = line if line is not None and "host" in line.subjects else None
        if self._host is not None:
            self._show_heading()
        key, first = line.key if line is not None else None, self._default_view(line)
        same = key == self._line and (first == self._first or not self._views.holds_only(self._first))
        if same and restart and self._listing is not None:
            self._listing.retry()
        if same and not (restart and self._listing is None):
            if self._views.follow():
                self._read()
            return
        self._line, self._first = key, first
        self._views.reset(first)
        self._read()

    def open(self, view: ObjectView) -> None:
        """Show a view on top of the current one, or return to it if it is below."""
        # Replace a table whose kind was never found, since there is no point in returning to it.
        if self._views.push(view, replacing=self._listing is None and (len(self._views) > 1 or self._first is None)):
            self._read()
            self.post_message(ViewOpening(self._is_loading))

    def tick(self) -> None:
        self.lines.tick()
        if self._listing is not None and any(source.since is not None for source in self._listing.sources):
            self._show_heading()

    def usage_changed(self) -> None:
        """Update the resource usage of nodes and pods."""
        table = self.lines.table
        if table.columns[table.sort].title in USAGE_TITLES or self._filter.compares:
            table.sort_by(table.sort, table.descending)
            self.lines.rearrange()
        else:
            self.lines.refit()

    # Updates

    def _read(self) -> None:
        self._listing, self._error = None, ""
        self._filter.clear()
        self.lines.table.clear()
        self.lines.rearrange()
        self._show_heading()
        if self.view is None:
            self.workers.cancel_group(self, "objects")
        else:
            start_worker(self, partial(self._follow, self.view), "objects")

    async def _follow(self, view: ObjectView) -> None:
        query = replace(view.query, columns=tuple(column for kind in self.shared.views for column in kind.columns))
        try:
            async with self.shared.backend().tables.listing(query) as listing:
                self._listing = listing
                self._reshape(view)
                async for change in listing.changes():
                    await self._apply_change(change, view)
        except asyncio.CancelledError:
            raise
        except Exception as error:
            self._handle_failure(describe_error(error), is_permanent=isinstance(error, Refusal))

    def _is_loading(self) -> bool:
        """Whether the table has no rows yet, but a cluster may still return some."""
        waiting = any(not source.synced and source.since is None for source in self.sources)
        return not self._error and not self.lines.table.total and (self._listing is None or waiting)

    def _handle_failure(self, trouble: str, is_permanent: bool) -> None:
        """Show an error; after a lasting one, such as an unknown kind, return to the previous table if there is one."""
        if is_permanent and self.view is not None:
            self.post_message(TableRefused(self.view.query))
        if is_permanent and len(self._views) > 1:
            self._views.pop()
            self._read()
            self.post_message(Notice(trouble))
            return
        self._error = trouble
        self.lines.show_table(Table([_NO_COLUMN], lambda row: "unknown"))
        self._show_heading()

    def _reshape(self, view: ObjectView) -> None:
        assert self._listing is not None
        old, shape = self.lines.table, self._listing.shape
        settings = settings_of(shape.kind, self.shared.views)
        table = live_table(shape, view.query, self.shared.usages, self.shared.glyphs, settings)
        table.hidden = self._hidden.get(shape.kind.id, frozenset())
        table.wide = old.wide
        self.KEYS = ENTER_HINTS.get(shape.kind, ())
        self.lines.show_table(table)
        self._filter.reset()
        self._narrow(view.filter)

    async def _apply_change(self, change: TableChanged, view: ObjectView) -> None:
        assert self._listing is not None
        if change.reshaped:
            self._reshape(view)
            change = TableChanged(tuple(self._listing.rows.values()), (), False, True)
        empty, chosen = not self.lines.table.total, self.lines.chosen
        for key in change.gone:
            self._filter.forget(key)
        self.lines.update_rows(dict.fromkeys(change.gone) | {row.key: row for row in change.rows[:CHUNK]})
        await self.lines.add_remaining(change.rows)
        if empty and view.name:
            self.lines.go_to(view.name)
        self._show_heading()
        # Compared by identity, which is faster than comparing the rows.
        if empty or list(map(id, chosen)) != list(map(id, self.lines.chosen)):
            self.post_message(SelectionChanged())

    def _show_placeholder(self, text: str) -> None:
        """Show a text in the empty table."""
        if text != self.lines.placeholder:
            self.lines.placeholder = text
            self.lines.repaint_changed()

    # Filter

    async def action_filter(self) -> None:
        view = self.view
        if view is None:
            return
        prompt = Prompt(
            "filter",
            view.filter,
            "text   !without   -l app=web   cpu>500m   restarts>=5   age<2h   node=kube-2",
            on_change=self._narrow,
            on_submit=self._keep_filter,
            on_cancel=partial(self._keep_filter, ""),
        )
        start_worker(self, partial(self._filter.prepare, self.lines.table), "haystacks")
        await self.query(PromptLine).remove()
        await show_prompt(self, prompt)

    def _narrow(self, text: str) -> None:
        self._views.set_filter(text.strip())
        self._filter.narrow(self.lines.table, text)
        self.lines.rearrange()
        self._show_heading()

    def _keep_filter(self, text: str) -> None:
        self._narrow(text)
        self.lines.focus()

    # Navigation

    def on_table_lines_row_chosen(self, event: TableLines.RowChosen) -> None:
        event.stop()
        contents = contents_view(event.row)
        if contents is None:
            self.post_message(ObjectOpened(event.row))
            return
        if contents.follows:
            self.shared.namespaces.choose(event.row.cluster, contents.query.namespaces)
        self.open(contents)

    def on_table_lines_view_changed(self, event: TableLines.ViewChanged) -> None:
        self._show_heading()
        self.post_message(SelectionChanged())

    def on_line_list_cursor_moved(self) -> None:
        self._explain()
        self.post_message(SelectionChanged())

    async def action_back(self) -> None:
        if self.lines.table.marked:
            self.lines.clear_marks()
        elif self.view is not None and self.view.filter:
            self._narrow("")
        elif len(self._views) > 1:
            self._views.pop()
            self._read()
        elif self.shared.keymap != "k9s" or self.view is None:
            # In k9s, the key is pressed once too often without harm.
            await self.screen.run_action("back")

    # Columns and namespaces

    async def action_columns(self) -> None:
        from tui.objects.table_choices import columns_dialog

        self.app.push_screen(columns_dialog(self.shared, self.lines.table), self._show_columns)

    def _show_columns(self, titles: Sequence[str] | None) -> None:
        if titles is None or self._listing is None:
            return
        table = self.lines.table
        table.hidden = frozenset(column.title for column in table.columns[1:]) - frozenset(titles)
        # Chosen columns must be visible, even if they belong to the wide view.
        table.wide = table.wide or any(column.wide and column.title in titles for column in table.columns)
        self._hidden[self._listing.shape.kind.id] = table.hidden
        self.lines.rearrange()

    def show_namespaces(self, names: tuple[str, ...]) -> None:
        if self._kind is not None and not self._kind.namespaced:
            self.post_message(Notice(f"other tables now show {', '.join(names) or 'all namespaces'}", "ready"))
        self._views.set_namespaces(names)
        self._read()
        self.post_message(ViewOpening(self._is_loading))

    # Copy, save and bookmark

    def check_action(self, action: str, parameters: tuple[object, ...]) -> bool | None:
        if action == "copy" and self.shared.keymap == "k9s":
            # There, its key cordons a node.
            return self._kind is None or self._kind.built_in != "Node"
        return super().check_action(action, parameters)

    def action_copy(self) -> None:
        self.lines.copy_names()

    def action_save(self) -> None:
        if self.view is not None:
            self.post_message(save_table(self.lines.table, self.view.query.resource, self.shared.clock()))

    def action_bookmark(self) -> None:
        if self.view is not None:
            self.post_message(BookmarkRequested(self.view.command))

    @property
    def clusters(self) -> Sequence[ClusterRef]:
        """The clusters of the current view."""
        return self.view.query.clusters if self.view is not None else ()

    @property
    def _kind(self) -> Kind | None:
        return self._listing.shape.kind if self._listing is not None else None

    @property
    def sources(self) -> Sequence[SourceState]:
        """The state of the table's sources."""
        return self._listing.sources if self._listing is not None else ()

    def _show_heading(self) -> None:
        # On a Docker host the table is empty, but keeps the focus.
        self.query_one(TableView).set_class(self.view is None and self._host is not None, "-collapsed")
        self.query_one(StripLine).show(self._build_lines)
        self._show_placeholder(placeholder(self._status))
        self._explain()

    def _explain(self) -> None:
        """Say why the object under the cursor is broken, if only such objects are shown or its row does not tell."""
        row = self.row if self.lines.table.only_faults or (self.row and self.row.fault) else None
        self.query_one(ReasonLine).explain(row.target if row is not None else None)

    def _build_lines(self, width: int) -> list[Line]:
        if self.view is None and self._host and self._host.component:
            return host_lines(self._host.component, self.shared.keys, self.shared.glyphs)
        return objects_heading(self._status, width, self.shared.clock(), self.shared.glyphs)

    @property
    def _settings_problem(self) -> str:
        """The columns of a server-side table are known only with its first list."""
        settings = settings_of(self._kind, self.shared.views) if self._kind is not None else None
        known = settings is not None and any(source.synced for source in self.sources)
        return settings_problem(self.lines.table, settings) if settings and known else ""

    @property
    def _status(self) -> TableStatus:
        table = self.lines.table
        return TableStatus(
            self.view,
            self._kind,
            len(table),
            table.total,
            len(table.marked),
            table.only_faults,
            self._error or self._filter.problem or self._settings_problem,
            self.sources,
            self._line or (),
        )
