"""Opens a backup, whoever wrote it: a file, or one that machines have written on a schedule. All functions block."""

from __future__ import annotations

from core.environment.backups.importing import UnlockedExport
from core.environment.backups.scheduled.finding import open_scheduled
from core.environment.backups.scheduled.folder import (
    Series,
    all_series,
    names_scheduled_backup,
    parse_name,
    series_of,
    with_login,
)
from core.environment.backups.scheduled.unlocking import newest_small_part
from core.store.buckets.path import Location, is_directory
from core.store.export_file import ExportFile, read_header, verify_checksum
from core.store.store import Store
from core.support.errors import NotFound, Refusal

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


def find_export(place: Location) -> ExportFile | Series:
    """What an import reads: a checked file, or the series of a folder or of a scheduled backup.

    Raises:
        NotFound: there is neither.
        Refusal: the file is damaged, or the folder has several environments.
    """
    if names_scheduled_backup(place):
        environment, _ = parse_name(place.name) or ("", 0)
        series = series_of(place.parent, environment)
    elif is_directory(place):
        series = all_series(place)
    else:
        return verify_checksum(place)
    fix = "name an export, or one of the backups that `gondolier backups FOLDER` lists"
    if not series:
        raise NotFound("there is no such file, and no scheduled backup", where=str(place), fix=fix)
    if len(names := sorted({each.environment for each in series})) > 1:
        raise Refusal(f"the folder has scheduled backups of {', '.join(names)}", where=str(place), fix=fix)
    return series[0]


def unlock_export(export: ExportFile | Series, passphrase: str) -> UnlockedExport:
    """Of a series, the newest keys are taken: they are those of the running machines."""
    return newest_small_part(export, passphrase) if isinstance(export, Series) else UnlockedExport(export, passphrase)
