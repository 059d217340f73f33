"""The trash of the home."""

from __future__ import annotations

from collections.abc import Sequence

from core.api.home.trash import TrashListing
from core.backend.records import Records
from core.environment.trash.discarding import SNAPSHOTS
from core.environment.trash.restoring import restore_entry
from core.store.trash import Trash, TrashEntry, files_below


class TrashBin:
    """Implements `TrashApi`."""

    def __init__(self, records: Records) -> None:
        self._records = records
        self._trash = Trash(records.store.home)

    async def entries(self, name: str | None = None) -> list[TrashListing]:
        """The entry with this id, or all of them, newest first."""
        return [self._described(entry) for entry in self._entries(name)]

    async def restore(self, name: str) -> str:
        """Restore an entry; returns what was restored, and what to do next.

        Raises:
            Refusal: its name or its keys are in use, a run is active, or the environment is read-only.
        """
        (entry,) = self._entries(name)
        self._records.require_writable(entry.environment)
        with self._records.journal.entry(
            "trash-restore", environment=entry.environment, subject=name, command=f"gondolier trash restore {name}"
        ) as journal_entry:
            journal_entry.text = "\n".join(restore_entry(self._records.store, entry))
        return journal_entry.text

    async def empty(self, names: Sequence[str]) -> str:
        """Delete these entries permanently; returns a message."""
        entries = [self._trash.require(name) for name in names]
        for entry in entries:
            with self._records.journal.entry(
                "trash-empty",
                environment=entry.environment,
                subject=entry.id,
                command=f"gondolier trash empty {entry.id}",
            ):
                self._trash.delete(entry)
        return f"deleted for good: {', '.join(entry.id for entry in entries)}" if entries else "the trash is empty"

    def _entries(self, name: str | None = None) -> list[TrashEntry]:
        """The entry with this id, or all of them, newest first. Raises `NotFound` for an unknown id."""
        self._trash.expire()
        return self._trash.entries() if name is None else [self._trash.require(name)]

    def _described(self, entry: TrashEntry) -> TrashListing:
        snapshots = tuple(map(str, files_below(self._trash.directory(entry) / SNAPSHOTS).values()))
        cluster = entry.cluster or None
        return TrashListing(entry.id, entry.environment, cluster, entry.reason, entry.time, entry.expires, snapshots)
