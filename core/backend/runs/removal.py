"""Forgetting environments: their records and keys go to the trash."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from core.backend.records import Records
from core.backend.runs.consent import refuse_removal
from core.engine.lock import acquire
from core.environment.access.existing_cluster import describe_location
from core.environment.trash.discarding import restore_hint, snapshots_of, trash_environment
from core.providers.state_files import assignments_file
from core.store.keys import delete_keys, discard_directory
from core.store.store import Store
from core.store.trash import RETENTION_DAYS, Trash
from core.support.errors import Trouble
from core.support.spelling import counted


def removal_lines(records: Records, environment: str) -> list[str]:
    """Sentences that say what `destroy` would remove, and what it keeps."""
    if place := _place(records, environment):
        return [f"environment {environment} has pods, volume claims with data, and other objects in {place}"]
    names = [machine.name for machine in records.store.machines.list(environment)]
    machines = f"{counted(len(names), 'machine')}: {', '.join(names)}" if names else "no machines"
    trash_note = (
        f"its keys and snapshots stay in the trash for {RETENTION_DAYS} days; "
        "only an export or a backup keeps them longer"
    )
    return [f"environment {environment} has {machines}", *([trash_note] if names else [])]


def abandon(records: Records, environment: str) -> str:
    """Forget an environment, and leave its machines and objects running."""
    names = ", ".join(machine.name for machine in records.store.machines.list(environment)) or "none"
    place = _place(records, environment)
    stays = f"its objects in {place} stay as they are" if place else f"its machines stay as they are: {names}"
    with records.journal_entry("abandon", environment) as entry:
        with _locked(records, environment):
            refuse_removal(records, environment, "abandon")
            trashed = trash_environment(records.store, environment, "abandoned")
            _delete(records.store, environment)
        entry.text = f"environment {environment} is forgotten; {stays}; {restore_hint(trashed)}"
    return entry.text


def _place(records: Records, environment: str) -> str:
    """Describe the existing cluster that holds the environment's objects.

    Returns "" if the environment has its own machines, or if its document is invalid.
    """
    record = records.record(environment)
    try:
        declared = records.current_document(record)
    except Trouble:
        return ""
    return describe_location(records.store, declared) if declared else ""


def forget(records: Records, environment: str) -> str:
    """Delete the record of an environment that was destroyed, unless a run is live; returns a sentence."""
    trashed = Trash(records.store.home).latest(records.record(environment).id, "destroyed")
    with _locked(records, environment):
        _delete(records.store, environment)
    return f"environment {environment} was removed" + (f"; {restore_hint(trashed)}" if trashed else "")


def hand_over(store: Store, environment: str) -> str:
    """Forget an environment that another home has imported; the caller holds its lock. Returns its trash entry."""
    trashed = trash_environment(store, environment, "abandoned")
    _delete(store, environment)
    return trashed.id


def _delete(store: Store, environment: str) -> None:
    """Delete an environment's files, then its record, so that an interrupted deletion can be repeated."""
    delete_keys(store.home, environment)
    discard_directory(snapshots_of(store, environment))
    assignments_file(store.home, environment).unlink(missing_ok=True)
    store.environments.delete(environment)


@contextmanager
def _locked(records: Records, environment: str) -> Iterator[None]:
    lock = acquire(records.store, environment)
    try:
        yield
    finally:
        lock.release()
