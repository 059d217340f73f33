"""The journal: every action with its user, object, time and result."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence
from functools import partial
from typing import ClassVar

from textual.binding import Binding, BindingType

from core.api.live.writing import Undoable
from core.api.operations import JournalEntry, JournalQuery
from tui.dialogs.table_page import TablePage
from tui.dialogs.text import TextScreen
from tui.runs.journal_table import KEYS, entry_text, journal_rows, journal_table
from tui.state.shared import SharedState, describe_error
from tui.terminal.saving import save
from tui.widgets.background_work import start_opening, start_worker
from tui.widgets.messages import Copy, Notice
from tui.widgets.prompt_line import Prompt, show_prompt
from tui.widgets.table_lines import TableLines
from tui.widgets.text import Span, format_count


class JournalScreen(TablePage[None], inherit_bindings=False):
    """Shows the newest entry first; the filter is a database search in all texts of the entries."""

    NAME = "journal"
    KEYS = KEYS

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape,q,J", "close", "Back", id="journal.close"),
        Binding("slash", "filter", "Filter", id="journal.filter"),
        Binding("r", "read", "Reload", id="journal.read"),
        Binding("u", "undo", "Undo, after showing the differences", id="journal.undo"),
        Binding("c", "copy", "Copy the equivalent command", id="journal.copy"),
        Binding("S,ctrl+s", "save", "Save", id="journal.save"),
    ]

    def __init__(self, shared: SharedState, undo: Callable[[Undoable], Awaitable[Notice | None]]) -> None:
        super().__init__(shared)
        self._undo = undo
        self._text = ""

    def on_mount(self) -> None:
        self.lines.show_table(journal_table())
        self.action_read()

    def action_read(self) -> None:
        start_worker(self, self._load, "journal")

    async def _load(self) -> None:
        try:
            entries = await self.shared.backend().journal.find(JournalQuery(text=self._text))
        except Exception as error:
            self.show_notice(describe_error(error))
            return
        self._show(entries, await self._read_kept())

    async def _read_kept(self) -> Sequence[Undoable]:
        try:
            return await self.shared.backend().undo.find()
        except Exception as error:
            self.show_notice(describe_error(error))
            return ()

    def _show(self, entries: Sequence[JournalEntry], kept: Sequence[Undoable]) -> None:
        table, rows = journal_table(), journal_rows(entries, kept, self._text)
        table.apply({row.key: row for row in rows})
        self.lines.placeholder = "no actions yet" if not self._text else "no matches"
        self.lines.show_table(table)
        filtered = f"   filter: {self._text}" if self._text else ""
        title = f" Journal   {format_count(len(rows), 'action')}{filtered}"
        self.show_heading((Span(title, "title"),))

    async def action_filter(self) -> None:
        prompt = Prompt("filter", self._text, "words in any text of an entry", on_change=self._set_filter,
                      on_submit=self._end_filter, on_cancel=lambda: self._end_filter(""))  # fmt: skip
        await show_prompt(self, prompt, before="#journal-keys")

    def _set_filter(self, text: str) -> None:
        self._text = text.strip()
        self.action_read()

    def _end_filter(self, text: str) -> None:
        self._set_filter(text)
        self.lines.focus()

    def on_table_lines_row_chosen(self, event: TableLines.RowChosen) -> None:
        event.stop()
        entry: JournalEntry = event.row.entry

        async def read() -> str:
            return entry_text(entry)

        self.app.push_screen(TextScreen(self.shared, f"{entry.action} of {entry.subject}", read, "describe"))

    def action_undo(self) -> None:
        row = self.lines.selected
        if row is None or row.kept is None:
            self.show_notice("nothing is kept of this: select a row with “possible” in the column UNDO", "unknown")
            return
        # An undo that has begun goes on if the journal is closed.
        start_opening(self.app.screen_stack[0], partial(self._take_back, row.kept), "Undo", row.kept.id)

    async def _take_back(self, kept: Undoable) -> None:
        app = self.app
        try:
            notice = await self._undo(kept)
        except Exception as error:
            notice = Notice(f"Undo: {describe_error(error)}")
        if notice is not None:
            app.post_message(notice)
            if self in app.screen_stack:
                self.action_read()

    def action_copy(self) -> None:
        row = self.lines.selected
        if row is not None:
            self.app.post_message(Copy(row.entry.command, row.entry.command))

    def action_save(self) -> None:
        rows = [self.lines.table[at].entry for at in range(len(self.lines.table))]
        texts = [line for entry in rows for line in (*entry_text(entry).splitlines(), "")]
        try:
            path = save("journal", "txt", self.shared.clock(), texts)
        except Exception as error:
            self.show_notice(describe_error(error))
            return
        self.show_notice(f"saved: {path}", "ready")
