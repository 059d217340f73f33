"""Finds and describes backups without a passphrase."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

from core.environment.backups.volume_index import Contents
from core.store.buckets.path import Location, files_in, is_directory, size_of
from core.store.export_file import Label, is_export, read_header
from core.support.errors import Refusal, Trouble

SUFFIX = ".backup"
ONLY_KEYS = "it cannot be restored: it has only keys and records, no snapshot of etcd and no volume"


@dataclass(frozen=True, slots=True)
class ListedBackup:
    """A file; `problem` is empty if none was found. One of format 1 has no label, an unreadable one no format.

    Its `contents` are known once it is verified.
    Or a `scheduled` backup. One entry stands for an environment's that are `hidden` without their passphrase.
    """

    path: Location
    size: int = 0
    format: int | None = None
    label: Label | None = None
    problem: str = ""
    contents: Contents | None = None
    scheduled: bool = False
    hidden: bool = False


def list_backups(locations: Iterable[Location]) -> list[ListedBackup]:
    """The named files, and the backups and exports in the named directories; the newest first."""
    backups = {backup.path: backup for location in locations for backup in _backups_at(location)}
    return sorted(backups.values(), key=lambda backup: -backup.label.time if backup.label else 0)


def _backups_at(location: Location) -> list[ListedBackup]:
    """The backups at a file or directory. A failure of the store is returned as one entry with a problem."""
    try:
        paths = filter(_looks_like_backup, files_in(location)) if is_directory(location) else [location]
        return [describe_backup(path) for path in paths]
    except Trouble as trouble:
        return [ListedBackup(location, problem=str(trouble).removeprefix(f"{location}: "))]


def _looks_like_backup(path: Location) -> bool:
    """The name counts as well, so that a backup whose beginning is damaged is not overlooked."""
    try:
        return path.suffix == SUFFIX or (not (isinstance(path, Path) and _is_open_database(path)) and is_export(path))
    except OSError:
        return False


def _is_open_database(path: Path) -> bool:
    """Whether the file belongs to an open SQLite database, and so must not be read.

    Closing it would drop this process's locks on it (sqlite.org/howtocorrupt.html, 2.2).
    """
    return path.with_name(f"{path.name.removesuffix('-shm')}-shm").exists()


def describe_backup(path: Location) -> ListedBackup:
    """Describe a backup file from its header."""
    try:
        export = read_header(path)
        is_useless = export.label and export.label.missing and not export.label.is_restorable
        return ListedBackup(path, size_of(path), export.format, export.label, ONLY_KEYS if is_useless else "")
    except Refusal as refusal:
        return ListedBackup(path, size_of(path), problem=refusal.what)
    except OSError as error:
        return ListedBackup(path, problem=f"the file cannot be read: {error.strerror}")
