"""Writes backups of an observed environment, whose lock the caller holds."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from functools import partial
from pathlib import Path

from core.api.home.maintenance import Destination, Retention
from core.engine.step import Report
from core.environment.backups.exporting import export_archive
from core.environment.backups.freshness import record_scheduled
from core.environment.backups.listing import describe_backup
from core.environment.backups.named_secrets import lacking
from core.environment.backups.retention import expired_backups, is_scheduled, scheduled_backup_name, scheduled_backups
from core.environment.backups.verification import verify_backup
from core.environment.backups.volume_index import Volume
from core.environment.backups.volumes.saving import find_volumes, save_volumes
from core.environment.context import EnvironmentContext
from core.store.buckets.path import BucketPath, Location
from core.store.export_file import Label
from core.support.errors import Trouble

SAVING_VOLUMES = "the volumes were saved"
"""What a backup does while applications are frozen, in words that follow "while"."""


async def write_backup(
    context: EnvironmentContext,
    file: Location,
    passphrase: str,
    snapshots: Sequence[Path],
    *,
    volumes: Sequence[Volume],
    report: Report,
) -> None:
    """Write the environment with these snapshots and volumes. After a `Trouble`, nothing is left of the file."""
    with export_archive(context.store, context.name, file, passphrase, snapshots, volumes=len(volumes)) as archive:
        await save_volumes(context, volumes, archive, report)
    for text in lacking(context.store, context.name):
        report(f"a restore on another computer also needs {text}")


async def write_scheduled_backup(
    context: EnvironmentContext,
    file: Location,
    snapshots: Sequence[Path],
    destination: Destination,
    retention: Retention,
    *,
    report: Report,
) -> str:
    """Write a scheduled backup, read it back, and only then delete expired ones; returns a summary.

    Raises:
        Trouble: there is no new backup, or only one without the volumes that were asked for.
    """
    passphrase = destination.passphrase
    try:
        volumes = await find_volumes(context, "", report) if destination.volumes else []
        await write_backup(context, file, passphrase, snapshots, volumes=volumes, report=report)
    except Trouble as trouble:
        if not destination.volumes:
            raise
        # Keys and snapshots are still saved. Nothing is deleted, or these would displace complete backups.
        await write_backup(context, file, passphrase, snapshots, volumes=(), report=report)
        raise Trouble(f"backup {file} has no volumes: {trouble}") from trouble
    verified = await asyncio.to_thread(lambda: verify_backup(describe_backup(file), passphrase))
    if verified.problem or verified.label is None:
        raise Trouble(f"backup {file} has failed its verification: {verified.problem}")
    record_scheduled(context.store, context.name, verified.label.time)
    deleted = await asyncio.to_thread(_prune, context, file, verified.label, retention)
    saved = f", with {len(volumes)} {'volume' if len(volumes) == 1 else 'volumes'}" if destination.volumes else ""
    older = f"; {deleted} old {'one' if deleted == 1 else 'ones'} deleted" if deleted else ""
    return f"backup: {file}, {verified.size / 1e6:.1f} MB{saved}, verified{older}"


async def scheduled_file(directory: Location, environment: str) -> Location:
    """The file for the next scheduled backup. Raises `Trouble` if the directory is missing."""
    # It is not created: it may be where a disk should be mounted.
    if not directory.is_dir():
        raise Trouble(f"no backup: there is no directory {directory}", fix="mount or create it, or correct --to")
    while (file := directory / scheduled_backup_name(environment)).exists():
        await asyncio.sleep(0.2)
    return file


def _prune(context: EnvironmentContext, latest: Location, own: Label, retention: Retention) -> int:
    labels = scheduled_backups(latest.parent, context.name, own.id)
    # The new one first, whatever the clock said when the others were written.
    labels = {latest: own} | labels
    expired = expired_backups([*labels.values()], context.clusters, count=retention.count, days=retention.days)
    deleted = [path for path, label in labels.items() if label in expired]
    for path in deleted:
        path.unlink(missing_ok=True)
    if isinstance(latest, BucketPath):
        latest.parent.abort_uploads(partial(is_scheduled, context.name))
    return len(deleted)
