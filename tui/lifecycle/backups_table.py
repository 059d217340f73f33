"""Backups and snapshots as rows of one table."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from core.agent.common.quantities import size_text
from core.api.home.backups import BackupFile, Snapshot
from core.api.local.files import Location
from core.api.team.interface import SNAPSHOT_PREFIX
from tui.lifecycle.list_page import Row, text_column, time_column
from tui.widgets.glyphs import State
from tui.widgets.table import Column, Table
from tui.widgets.text import format_count


@dataclass(frozen=True, slots=True)
class SavedState:
    """A backup, an export or a snapshot; `problem` is what listing or verifying it has found."""

    path: Location
    kind: str
    time: float | None
    size: int | None
    contents: str
    problem: str = ""
    verified: bool = False
    omitted: tuple[str, ...] = ()

    @property
    def is_snapshot(self) -> bool:
        return self.kind == "snapshot"

    @property
    def needs_passphrase(self) -> bool:
        """A server has its own, and the document names that of scheduled backups."""
        return not (self.kind in ("snapshot", "scheduled") or str(self.path).startswith(SNAPSHOT_PREFIX))

    @property
    def result(self) -> str:
        return "failed" if self.problem else "verified" if self.verified else "unverified"


def of_snapshot(snapshot: Snapshot) -> SavedState:
    return SavedState(snapshot.path, "snapshot", snapshot.time, snapshot.size, snapshot.cluster)


def of_backup(backup: BackupFile) -> SavedState:
    """The row of a backup file. A file that says nothing of snapshots and volumes is an export."""
    if (label := backup.label) is None:
        return SavedState(
            backup.path, "scheduled" if backup.scheduled else "backup", None, backup.size, "unknown", backup.problem
        )
    parts = [*label.clusters, *([format_count(label.volumes, "volume")] if label.volumes else [])]
    kind, omitted = "backup" if parts or label.omitted is not None else "export", label.omitted or ()
    kind = "scheduled" if backup.scheduled else kind
    contents = (", ".join(parts) or "only keys") + (
        f"; lacks {format_count(len(omitted), 'volume')}" if omitted else ""
    )
    return SavedState(backup.path, kind, label.time, backup.size, contents, backup.problem, omitted=omitted)


_STATES: Mapping[str, State] = {"failed": "failed", "verified": "ready", "unverified": "planned"}


def backups_table() -> Table[Row[SavedState]]:
    """An empty table that lists the newest first."""
    columns: list[Column[Row[SavedState]]] = [
        time_column("MADE", lambda saved: saved.time),
        text_column("KIND", lambda saved: saved.kind, stays=True),
        text_column("STATE", lambda saved: saved.result, shows_state=True, stays=True),
        text_column("CONTAINS", lambda saved: saved.contents),
        Column("SIZE", lambda row, now: _size(row.record.size), lambda row: (row.record.size or 0,), right=True),
        text_column("FILE", lambda saved: saved.path.name, names=True),
        text_column("DIRECTORY", lambda saved: str(saved.path.parent)),
    ]
    return Table(columns, lambda row: _STATES[row.record.result])


def _size(size: int | None) -> str:
    return "" if size is None else size_text(size)


def describe_saved(saved: SavedState) -> list[str]:
    """The details of a backup or snapshot that its row has no room for."""
    meaning = (
        "A snapshot has the objects of one cluster. It has no keys, so only its own environment can use it."
        if saved.is_snapshot
        else "It is encrypted. With its passphrase, another home can take the environment over."
    )
    lacks = [f"Lacks: {', '.join(saved.omitted)}"] if saved.omitted else []
    return [str(saved.path), f"Contains: {saved.contents}", *lacks, f"State: {saved.problem or saved.result}", meaning]
