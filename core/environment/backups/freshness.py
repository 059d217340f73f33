"""The time of an environment's newest verified backup, and the condition about its age."""

from __future__ import annotations

import time

from core.agent.common.periods import age_text
from core.api.health import BACKUP_VERIFIED
from core.api.status import ConditionStatus
from core.environment.backups.coverage import record_contents
from core.environment.backups.volume_index import Contents
from core.store.export_file import Label
from core.store.store import Store

_VERIFIED, _SCHEDULE, _FAILED = "verified-backup", "backup-schedule", "failed-backups"
_MOST_FAILED = 1000
_DAY = 86400
_LEAST_PATIENCE, _MOST_PATIENCE = 2 * _DAY, 15 * _DAY
"""The bounds of a backup's allowed age, which is twice the time between the last two scheduled backups."""


def last_verified(store: Store, environment: str) -> float:
    """When the newest verified backup was written, 0 if there is none."""
    return float(store.values.get(environment, "", _VERIFIED, 0.0))


def record_verified(store: Store, label: Label, contents: Contents | None = None) -> None:
    """Record that a file has passed verification, if it can restore an environment of this home."""
    record = store.environments.get(label.environment)
    if not (label.is_restorable and record and record.id == label.id):
        return
    if label.time in (failed := failed_backups(store, record.name)):
        store.values.set(record.name, "", _FAILED, [other for other in failed if other != label.time])
    if contents is not None:
        record_contents(store, record.name, contents, label.time)
    if label.time > last_verified(store, record.name):
        store.values.set(record.name, "", _VERIFIED, label.time)


def record_failed(store: Store, label: Label) -> None:
    """Record that a file has failed its verification, so that it takes no older one's place."""
    record = store.environments.get(label.environment)
    if record and record.id == label.id:
        times = sorted({*failed_backups(store, record.name), label.time})
        store.values.set(record.name, "", _FAILED, times[-_MOST_FAILED:])


def failed_backups(store: Store, environment: str) -> list[float]:
    """The times of the backups whose last verification has failed."""
    return list(store.values.get(environment, "", _FAILED, []))


def record_scheduled(store: Store, label: Label, contents: Contents) -> None:
    """Record that a scheduled backup has passed verification; it is the newest, whatever the clock said before.

    For the environment's age, it counts only with a snapshot of each cluster.
    """
    record_contents(store, label.environment, contents, label.time)
    if not label.missing:
        store.values.set(label.environment, "", _VERIFIED, label.time)


def record_schedule(store: Store, environment: str, *, writes_backups: bool) -> None:
    """Record a maintenance run, to learn how often backups are due. After a run that writes none, none are expected."""
    now = time.time()
    if writes_backups:
        gap = now - store.values.get(environment, "", _SCHEDULE, {"time": now})["time"]
        patience = min(max(2 * gap, _LEAST_PATIENCE), _MOST_PATIENCE)
        store.values.set(environment, "", _SCHEDULE, {"time": now, "patience": patience})
    elif store.values.get(environment, "", _SCHEDULE):
        store.values.delete(environment, "", _SCHEDULE)


def backup_conditions(store: Store, environment: str, now: float) -> tuple[ConditionStatus, ...]:
    """The condition `BackupVerified`, once a backup was verified or scheduled. It is false only with a schedule."""
    verified, schedule = last_verified(store, environment), store.values.get(environment, "", _SCHEDULE)
    if not verified:
        return (
            (ConditionStatus(BACKUP_VERIFIED, "False", "NoBackup", "no scheduled backup has succeeded"),)
            if schedule
            else ()
        )
    message = f"the last verified backup is {age_text(max(0, int(now - verified)))} old"
    if schedule and now - verified > schedule["patience"]:
        return (ConditionStatus(BACKUP_VERIFIED, "False", "TooOld", message),)
    return (ConditionStatus(BACKUP_VERIFIED, "True", "Verified", message),)
