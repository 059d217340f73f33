"""Names an environment's scheduled backups, and selects those that have expired."""

from __future__ import annotations

import re
import time
from collections.abc import Collection, Sequence

from core.environment.backups.listing import SUFFIX, list_backups
from core.store.buckets.path import Location, files_in
from core.store.export_file import Label

_DAY = 86400


def scheduled_backup_name(environment: str) -> str:
    """The name of a scheduled backup written now."""
    return f"{environment}-{time.strftime('%Y%m%dT%H%M%SZ', time.gmtime())}{SUFFIX}"


def is_scheduled(environment: str, name: str) -> bool:
    """Whether a file has the name of a scheduled backup of an environment of this name."""
    return bool(re.fullmatch(rf"{re.escape(environment)}-\d{{8}}T\d{{6}}Z{re.escape(SUFFIX)}", name))


def scheduled_backups(directory: Location, environment: str, identity: str) -> dict[Location, Label]:
    """The complete scheduled backups of the environment with this id, the newest first."""
    backups = list_backups(path for path in files_in(directory) if is_scheduled(environment, path.name))
    return {backup.path: backup.label for backup in backups if backup.label and backup.label.id == identity}


def expired_backups(
    labels: Sequence[Label], clusters: Collection[str], *, count: int, days: float, failed: Collection[float] = ()
) -> list[Label]:
    """The backups that `count` later ones replace, and those more than `days` older than the first, the latest.

    The latest backup with volumes stays, and so does the latest one of each of the `clusters`. Those of the times that
    have `failed` their verification replace none.
    """
    sound = [label for label in labels if label.time not in failed]
    # A failure may have been a wrong passphrase, so it takes nothing from the file itself.
    needed = [*_latest_ones(labels, clusters), *_latest_ones(sound, clusters)]
    oldest = labels[0].time - days * _DAY

    def is_replaced(position: int) -> bool:
        later = (label for label in labels[:position] if label.time not in failed)
        return sum(_replaces(label, labels[position], clusters) for label in later) >= count

    return [
        label
        for position, label in enumerate(labels)
        if (label.time < oldest or is_replaced(position)) and label not in needed
    ]


def _latest_ones(labels: Sequence[Label], clusters: Collection[str]) -> list[Label | None]:
    of_clusters = (next((label for label in labels if name in label.clusters), None) for name in clusters)
    return [*labels[:1], next((label for label in labels if label.volumes), None), *of_clusters]


def _replaces(later: Label, earlier: Label, clusters: Collection[str]) -> bool:
    """Whether a backup has all that an earlier one has: snapshots of the clusters that still exist, and volumes."""
    has_clusters = all(name in later.clusters for name in earlier.clusters if name in clusters)
    has_volumes = bool(later.volumes) or not earlier.volumes
    return has_clusters and has_volumes and (later.is_restorable or not earlier.is_restorable)
