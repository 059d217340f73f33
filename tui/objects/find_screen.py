"""The screen with the results of a search over all kinds."""

from __future__ import annotations

from typing import ClassVar

from textual.binding import Binding, BindingType

from core.api.live.search import SearchQuery, Unread
from core.api.objects import Target
from tui.dialogs.table_page import TablePage
from tui.objects.hits_table import HitRow, hits_table
from tui.state.shared import SharedState, describe_error
from tui.state.unread import unread_text
from tui.widgets.background_work import repeat, start_worker
from tui.widgets.table_lines import TableLines
from tui.widgets.text import Span


class FindScreen(TablePage[Target | None], inherit_bindings=False):
    """Shows results as they come; ends with the object that the user opens."""

    NAME = "find"
    KEYS = (("enter", "Show in its table"), ("<", "Sort"), ("r", "Search again"), ("esc", "Back"))

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape,q", "close", "Back", id="find.close"),
        Binding("r", "read", "Search again", id="find.read"),
    ]

    def __init__(self, shared: SharedState, query: SearchQuery) -> None:
        super().__init__(shared)
        self._query = query

    def on_mount(self) -> None:
        self.action_read()
        repeat(self, 1.0, self.lines.tick)

    def action_read(self) -> None:
        start_worker(self, self._load, "find")

    async def _load(self) -> None:
        unread: list[Unread] = []
        self.lines.show_table(hits_table(several_clusters=len(self._query.clusters) > 1))
        self._show("connecting")
        try:
            async for progress in self.shared.backend().search.find(self._query):
                unread += progress.unread
                self.add_rows(map(HitRow, progress.hits))
                self._show(f"{progress.answered} of {progress.asked} lists")
        except Exception as error:
            self.show_notice(describe_error(error))
        self._show("")
        if unread:
            self.show_notice(unread_text(unread), "degraded")

    def _show(self, progress: str) -> None:
        query = self._query
        self.lines.placeholder = f"searching {progress}" if progress else f"nothing contains {query.text}"
        where = [", ".join(query.namespaces) or "all namespaces"]
        where.append(str(query.clusters[0]) if len(query.clusters) == 1 else f"{len(query.clusters)} clusters")
        searching = (Span(f"   searching {progress}", "working"),) if progress else ()
        heading = (
            Span(" Find ", "title"),
            Span(self.shared.glyphs.fold(query.text), "match"),
            Span(f"   {self.lines.table.total:,} found", "strong"),
            Span(f"   {'   '.join(where)}", "dim"),
        )
        self.show_heading((*heading, *searching))

    def on_table_lines_row_chosen(self, event: TableLines.RowChosen) -> None:
        event.stop()
        self.dismiss(event.row.hit.target)
