"""Opens a backup, whoever wrote it: a file, or one that machines have written on a schedule. All functions block."""

from __future__ import annotations

from core.environment.backups.importing import UnlockedExport
from core.environment.backups.scheduled.finding import open_scheduled
from core.environment.backups.scheduled.folder import names_scheduled_backup, with_login
from core.store.buckets.path import Location
from core.store.export_file import ExportFile, read_header, verify_checksum
from core.store.store import Store

_Key = tuple[ExportFile | Location, str]
_last: list[tuple[_Key, UnlockedExport]] = []
"""The backup that was opened last, by its header or name and its passphrase."""


def open_backup(place: Location, passphrase: str, store: Store | None = None) -> UnlockedExport:
    """Check and unlock a backup. With a `store`, a deployed document gives the login to its bucket.

    Raises:
        NotFound: there is no such backup.
        Refusal: the passphrase is wrong, or it is damaged or not a backup.
        Trouble: its store fails.
    """
    place = with_login(store, place) if store else place
    return unlock_checked(place if names_scheduled_backup(place) else verify_checksum(place), passphrase)


def reopen_backup(place: Location, passphrase: str, store: Store | None = None) -> UnlockedExport:
    """Like `open_backup`, for the later calls of one restore: unlocking reads a whole file, and is not repeated."""
    place = with_login(store, place) if store else place
    key = place if names_scheduled_backup(place) else read_header(place), passphrase
    return next((backup for known, backup in _last if known == key), None) or unlock_checked(*key)


def unlock_checked(backup: ExportFile | Location, passphrase: str) -> UnlockedExport:
    """Unlock a file whose header was read, or the scheduled backup of a name."""
    opened = (
        UnlockedExport(backup, passphrase) if isinstance(backup, ExportFile) else open_scheduled(backup, passphrase)
    )
    _last[:] = [((backup, passphrase), opened)]
    return opened
