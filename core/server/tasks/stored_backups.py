"""Gives the owners of environments access to the nightly and scheduled backups, without revealing a passphrase.

All functions here block.
"""

from __future__ import annotations

import shutil
from collections.abc import Callable
from contextvars import copy_context
from pathlib import Path
from typing import TypeVar

from core.environment.backups.choosing import listed_entry
from core.environment.backups.exporting import large_member
from core.environment.backups.freshness import record_failed, record_verified
from core.environment.backups.listing import ListedBackup, list_backups
from core.environment.backups.retention import is_scheduled
from core.environment.backups.scheduled.finding import entries_by_home, own_passphrase
from core.environment.backups.scheduled.folder import bucket_of, deployed_document, series_of
from core.environment.backups.scheduled.repositories import backups_of
from core.environment.backups.verification import verify_backup
from core.server.service import Service
from core.server.settings import read_own_secret
from core.store.buckets.path import Location, expand_location, files_in
from core.store.environments import EnvironmentRecord
from core.store.export_file import new_archive, unlock, verify_checksum
from core.store.store import Store
from core.store.surroundings import surroundings
from core.support.errors import NotFound, Refusal, Trouble
from core.support.spelling import name_advice

T = TypeVar("T")

PREFIX = "backup:"
"""Marks an order's `file` as the name of a stored backup."""


def stored_backups(service: Service, record: EnvironmentRecord) -> list[ListedBackup]:
    """An environment's backups, newest first, without those of an earlier environment of the same name."""
    backups = [*_nightly(service, record), *_confined(service, record, _scheduled)]
    return sorted(backups, key=lambda backup: -backup.label.time if backup.label else 0)


def _confined(service: Service, record: EnvironmentRecord, read: Callable[[Store, EnvironmentRecord], T]) -> T:
    """Call a function that reaches what the environment's document may, and nothing else."""

    def entered() -> T:
        service.enter(record.name)
        return read(service.store, record)

    return copy_context().run(entered)


def _scheduled(store: Store, record: EnvironmentRecord) -> list[ListedBackup]:
    """A bucket that cannot be read is one entry with a problem, so that the nightly backups are still listed."""
    try:
        if (declared := deployed_document(store, record.name)) is None:
            return []
        surroundings().admit(declared)
        namesakes = series_of(bucket_of(backups_of(declared)), record.name)
        return [listed_entry(entry) for series in namesakes for entry in entries_by_home(store, series) or ()]
    except Trouble as trouble:
        return [ListedBackup(Path(f"{record.name}.keys"), problem=str(trouble), scheduled=True)]


def _nightly(service: Service, record: EnvironmentRecord) -> list[ListedBackup]:
    if (settings := service.settings.backup) is None:
        return []
    try:
        files = [file for file in files_in(expand_location(settings.directory)) if is_scheduled(record.name, file.name)]
    except OSError as error:
        raise Trouble(f"the server's backup directory cannot be read: {error.strerror}") from error
    return [backup for backup in list_backups(files) if backup.label is None or backup.label.id == record.id]


def find_backup(service: Service, record: EnvironmentRecord, name: str) -> ListedBackup:
    """Raises `NotFound` unless the environment has a backup of this name."""
    backups = {backup.path.name: backup for backup in stored_backups(service, record)}
    if name not in backups:
        raise NotFound(f"there is no backup {name}", fix=name_advice(name, backups, "the server has"))
    return backups[name]


def readable_backup(service: Service, record: EnvironmentRecord, name: str) -> tuple[Location, str]:
    """A backup's file and passphrase. A file without a label is refused, because it may be another environment's."""
    backup = find_backup(service, record, name)
    if backup.label is None:
        raise Refusal(backup.problem or "the file has no label", where=name)
    return backup.path, _passphrase(service, record, backup)


def verify_stored(service: Service, record: EnvironmentRecord, name: str) -> str:
    """Verify a backup, and return its problem or ""."""
    backup = find_backup(service, record, name)
    verified = verify_backup(backup, _passphrase(service, record, backup))
    if verified.label and not verified.problem:
        record_verified(service.store, verified.label, verified.contents)
    elif verified.label:
        record_failed(service.store, verified.label)
    return verified.problem


def copy_stored(service: Service, record: EnvironmentRecord, name: str, copy: Path, passphrase: str) -> None:
    """Copy a backup, encrypting the copy with another passphrase."""
    file, own = readable_backup(service, record, name)
    export = verify_checksum(file)
    assert export.label is not None
    with unlock(export, own)() as original, new_archive(copy, export.label, passphrase) as archive:
        for member in original.namelist():
            with original.open(member) as source, large_member(archive, member) as target:
                shutil.copyfileobj(source, target)


def _passphrase(service: Service, record: EnvironmentRecord, backup: ListedBackup) -> str:
    if backup.scheduled:
        return _confined(service, record, lambda store, own: own_passphrase(store, own.name))
    if (settings := service.settings.backup) is None:
        raise Refusal("the server writes no backups any more")
    return read_own_secret(settings.passphrase_file)
