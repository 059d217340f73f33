"""The trash of the home, for the command line."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from core.backend.records import Records
from core.environment.trash.discarding import SNAPSHOTS
from core.environment.trash.restoring import restore_entry
from core.store.trash import Trash, TrashEntry, files_below


class TrashBin:
    """Lists, brings back and deletes what environments and clusters have left behind."""

    def __init__(self, records: Records) -> None:
        self._records = records
        self._trash = Trash(records.store.home)

    def entries(self, name: str | None = None) -> list[TrashEntry]:
        """The entry with this id, or all of them, newest first. Raises `NotFound` for an unknown id."""
        self._trash.expire()
        return self._trash.entries() if name is None else [self._trash.require(name)]

    def listed(self) -> list[dict[str, Any]]:
        """The entries as `trash --json` prints them."""
        return [
            {
                "id": entry.id,
                "environment": entry.environment,
                "cluster": entry.cluster or None,
                "reason": entry.reason,
                "time": entry.time,
                "expires": entry.expires,
                "snapshots": [str(path) for path in files_below(self._trash.directory(entry) / SNAPSHOTS).values()],
            }
            for entry in self.entries()
        ]

    def restore(self, name: str) -> str:
        """Bring an entry back; returns what is back, and what to do next.

        Raises:
            Refusal: its name or its keys are in use, a run is active, or the environment is read-only.
        """
        (entry,) = self.entries(name)
        self._records.require_writable(entry.environment)
        with self._records.journal.entry(
            "trash-restore", environment=entry.environment, subject=name, command=f"gondolier trash restore {name}"
        ) as written:
            written.text = "\n".join(restore_entry(self._records.store, entry))
        return written.text

    def empty(self, entries: Sequence[TrashEntry]) -> str:
        """Delete these entries for good; returns a sentence."""
        for entry in entries:
            with self._records.journal.entry(
                "trash-empty",
                environment=entry.environment,
                subject=entry.id,
                command=f"gondolier trash empty {entry.id}",
            ):
                self._trash.delete(entry)
        return f"deleted for good: {', '.join(entry.id for entry in entries)}" if entries else "the trash is empty"
