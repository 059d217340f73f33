"""The trash: the keys and snapshots of removed environments and clusters."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from functools import partial
from typing import ClassVar

from textual.binding import Binding, BindingType

from core.api.home.trash import TrashListing
from core.support.errors import Refusal
from tui.lifecycle.asking import (
    confirm,
    confirm_by_name,
    show_sentences,
)
from tui.lifecycle.list_page import ListPage, Row, number_column, text_column, time_column
from tui.state.shared import SharedState
from tui.widgets.table import Column, Table
from tui.widgets.table_lines import TableLines


def _table() -> Table[Row[TrashListing]]:
    columns: list[Column[Row[TrashListing]]] = [
        text_column("NAME", lambda entry: entry.subject),
        text_column("REASON", lambda entry: entry.reason),
        time_column("REMOVED", lambda entry: entry.time),
        time_column("KEPT UNTIL", lambda entry: entry.expires),
        number_column("SNAPSHOTS", lambda entry: len(entry.snapshots), right=True),
        text_column("ID", lambda entry: entry.id),
    ]
    return Table(columns, lambda row: "planned", sort=2)


def _describe(entry: TrashListing) -> str:
    return f"The keys and snapshots of {entry.subject}, which was {entry.reason} ({entry.id})."


class TrashScreen(ListPage[TrashListing], inherit_bindings=True):
    """Lists the entries of the trash. Calls `restored` after an entry has been restored."""

    NAME = "trash"
    KEYS = (("R", "Restore"), ("del", "Delete for good"), ("space", "Mark"), ("enter", "Details"), ("esc", "Back"))
    EMPTY = "the trash is empty"
    INTERVAL = 10.0

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("R", "restore", "Restore", id="trash.restore"),
        Binding("delete,backspace", "delete", "Delete for good", id="trash.delete"),
    ]

    def __init__(self, shared: SharedState, restored: Callable[[], None]) -> None:
        super().__init__(shared, "Trash", _table())
        self._restored = restored

    async def read(self) -> Mapping[str, TrashListing]:
        return {entry.id: entry for entry in await self.shared.backend().trash.entries()}

    def on_table_lines_row_chosen(self, event: TableLines.RowChosen) -> None:
        event.stop()
        entry = event.row.record
        self.attempt("Details", partial(show_sentences, self, entry.id, [_describe(entry), *entry.snapshots]))

    def action_restore(self) -> None:
        self.with_one("Restore", self._restore)

    def action_delete(self) -> None:
        self.with_marked("Delete for good", self._delete)

    async def _restore(self, entry: TrashListing) -> None:
        self._require_writable(entry)
        text = f"{_describe(entry)} Where its machines are gone, the next deployment creates them."
        if await confirm(self, f"Restore {entry.subject}?", text, "Restore"):
            message = await self.carry_out(self.shared.backend().trash.restore(entry.id))
            self._restored()
            await show_sentences(self, f"{entry.subject} is restored", message.splitlines())

    async def _delete(self, entries: Sequence[TrashListing]) -> None:
        for entry in entries:
            self._require_writable(entry)
        name = entries[0].environment if len(entries) == 1 else str(len(entries))
        if await confirm_by_name(self, "Delete for good?", [_describe(entry) for entry in entries], name):
            deletion = self.shared.backend().trash.empty([entry.id for entry in entries])
            self.show_notice(await self.carry_out(deletion), "ready")

    def _require_writable(self, entry: TrashListing) -> None:
        if entry.environment in self.shared.permissions.read_only:
            raise Refusal(f"environment {entry.environment} is read-only", fix="switch that off first, with :read-only")
