"""Forgetting environments: their records and keys."""

from __future__ import annotations

from core.backend.records import Records
from core.engine.lock import acquire
from core.environment.existing_cluster import place_of_objects
from core.providers.files import assignments_file
from core.store.keys import delete_key_directory, delete_keys
from core.support.errors import Trouble


def removal_lines(records: Records, environment: str) -> list[str]:
    """What a destruction would remove."""
    if place := _place(records, environment):
        return [f"environment {environment} has pods, volume claims with data, and other objects in {place}"]
    names = [machine.name for machine in records.store.machines.list(environment)]
    machines = f"{len(names)} machines: {', '.join(names)}" if names else "no machines"
    return [f"environment {environment} has {machines}"]


def abandon(records: Records, environment: str) -> str:
    """Forget an environment and leave everything as it runs."""
    names = ", ".join(machine.name for machine in records.store.machines.list(environment)) or "none"
    place = _place(records, environment)
    stays = f"its objects in {place} stay as they are" if place else f"its machines stay as they are: {names}"
    with records.written("abandon", environment) as entry:
        forget(records, environment)
        entry.text = f"environment {environment} is forgotten; {stays}"
    return entry.text


def _place(records: Records, environment: str) -> str:
    """Where the environment's objects are in a cluster that exists; "" for others, and if its document is invalid."""
    record = records.record(environment)
    try:
        declared = records.shown(record)
    except Trouble:
        return ""
    return place_of_objects(records.store, declared) if declared else ""


def forget(records: Records, environment: str) -> None:
    """Remove record and keys, unless a run is live. Keys go first: what is left then can be forgotten again."""
    store = records.store
    lock = acquire(store, environment)
    try:
        delete_keys(store.home, environment)
        # Without the keys nobody can read them any more.
        delete_key_directory(store.home / "snapshots" / environment)
        assignments_file(store.home, environment).unlink(missing_ok=True)
        store.environments.delete(environment)
    finally:
        lock.release()
