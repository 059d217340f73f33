"""The table of journal entries, and the full text of an entry."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from core.api.live.writing import Undoable
from core.api.operations import JournalEntry, Result
from core.support.times import local_time
from tui.widgets.glyphs import State
from tui.widgets.table import Column, Table

_STATES: Mapping[Result, State] = {
    "running": "working",
    "succeeded": "ready",
    "failed": "failed",
    "cancelled": "degraded",
    "interrupted": "degraded",
}


KEYS = (
    ("enter", "Details"),
    ("u", "Undo"),
    ("/", "Filter"),
    ("c", "Copy the command"),
    ("S", "Save"),
    ("r", "Reload"),
    ("esc", "Back"),
)
"""The keys of the journal."""


@dataclass(frozen=True, slots=True)
class JournalRow:
    """A row of the table."""

    entry: JournalEntry
    kept: Undoable | None = None

    @property
    def key(self) -> str:
        # A server and this home each count their entries.
        return f"{self.entry.id} {self.entry.started}"

    @property
    def undo(self) -> str:
        return "" if self.kept is None else "undone" if self.kept.is_undone else "possible"


def journal_rows(entries: Sequence[JournalEntry], kept: Sequence[Undoable], text: str) -> list[JournalRow]:
    """The entries with their undo. A server records requests, not actions, so an undo there gets a row of its own."""
    by_entry = {(each.entry, each.environment, each.action): each for each in kept if each.entry}
    rows = [JournalRow(entry, by_entry.get((entry.id, entry.environment, entry.action))) for entry in entries]
    own = (JournalRow(_entry_of(each), each) for each in kept if not each.entry)
    return [*rows, *(row for row in own if text.lower() in entry_text(row.entry).lower())]


def _entry_of(kept: Undoable) -> JournalEntry:
    place = kept.environment, kept.cluster, kept.subject
    return JournalEntry(
        0, kept.time, kept.time, "you", kept.action, *place, "succeeded", "kept on this computer", "", ""
    )


def journal_table() -> Table[JournalRow]:
    """An empty table that lists the newest entry first."""
    return Table(
        [
            Column(
                "WHEN",
                lambda row, now: local_time(row.entry.started),
                lambda row: (-row.entry.started,),
                falling=True,
                ages=True,
            ),
            Column("ACTION", lambda row, now: row.entry.action, lambda row: (row.entry.action,)),
            Column("OBJECT", lambda row, now: row.entry.subject, lambda row: (row.entry.subject,)),
            Column("WHERE", lambda row, now: _place(row.entry), lambda row: (_place(row.entry),)),
            Column("RESULT", lambda row, now: row.entry.result, lambda row: (row.entry.result,), shows_state=True),
            Column("UNDO", lambda row, now: row.undo, lambda row: (row.undo,), sparse=True, stays=True),
            Column("TOOK", _took, lambda row: (row.entry.ended or 0,), right=True, ages=True),
            Column("BY", lambda row, now: row.entry.user, lambda row: (row.entry.user,)),
            Column("MESSAGE", lambda row, now: _message(row.entry), lambda row: (_message(row.entry),)),
        ],
        lambda row: _STATES[row.entry.result],
    )


def entry_text(entry: JournalEntry) -> str:
    """All details of an action, with its complete error and the equivalent command."""
    no_time = "still running" if entry.result == "running" else "unknown"
    ended = no_time if entry.ended is None else local_time(entry.ended)
    lines = [
        f"Action:       {entry.action}",
        f"Object:       {entry.subject}",
        f"Where:        {_place(entry)}",
        f"User:         {entry.user}",
        f"Started:      {local_time(entry.started)}",
        f"Ended:        {ended}",
        f"Result:       {entry.result}",
        f"Message:      {entry.text}",
        f"Command:      {entry.command}",
    ]
    return "\n".join([*lines, *(["Error:", *entry.error.splitlines()] if entry.error else [])])


def _place(entry: JournalEntry) -> str:
    return f"{entry.environment}/{entry.cluster}" if entry.cluster else entry.environment


def _took(row: JournalRow, now: float) -> str:
    entry = row.entry
    if entry.result == "interrupted":
        return ""
    seconds = (entry.ended if entry.ended is not None else now) - entry.started
    return f"{seconds:.1f} s" if seconds < 60 else f"{int(seconds // 60)}:{int(seconds % 60):02}"


def _message(entry: JournalEntry) -> str:
    return (entry.error or entry.text).partition("\n")[0]
