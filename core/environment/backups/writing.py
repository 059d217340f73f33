"""Writes backups of an observed environment, whose lock the caller holds."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path

import msgspec

from core.agent.common.quantities import size_text
from core.api.home.maintenance import Destination, Retention
from core.engine.step import Report
from core.environment.backups.contents import choose_contents
from core.environment.backups.coverage import forget_backups
from core.environment.backups.exemptions import refuse_lacking
from core.environment.backups.exporting import export_archive, new_label
from core.environment.backups.freshness import failed_backups, record_failed, record_scheduled
from core.environment.backups.listing import describe_backup
from core.environment.backups.named_secrets import lacking
from core.environment.backups.retention import expired_backups, is_scheduled, scheduled_backup_name, scheduled_backups
from core.environment.backups.verification import verify_backup
from core.environment.backups.volume_index import CONTENTS, Contents
from core.environment.backups.volumes.saving import save_volumes
from core.environment.context import EnvironmentContext
from core.store.buckets.path import BucketPath, Location
from core.store.export_file import Label
from core.support.errors import Trouble
from core.support.spelling import counted

SAVING_VOLUMES = "the volumes were saved"
"""What a backup does while applications are frozen, in words that follow "while"."""


async def write_backup(
    context: EnvironmentContext,
    file: Location,
    passphrase: str,
    snapshots: Sequence[Path],
    *,
    contents: Contents,
    report: Report,
) -> Label:
    """Write the environment with these snapshots and this data. After a `Trouble`, nothing is left of the file."""
    label = _label(context, snapshots, contents)
    with export_archive(context.store, context.name, file, passphrase, snapshots, label=label) as archive:
        await save_volumes(context, [data.volume for data in contents.saved], archive, report)
        archive.writestr(CONTENTS, msgspec.json.encode(contents))
    for text in lacking(context.store, context.name):
        report(f"a restore on another computer also needs {text}")
    return label


def _label(context: EnvironmentContext, snapshots: Sequence[Path], contents: Contents) -> Label:
    label = new_label(context.store, context.name, snapshots)
    return replace(
        label,
        volumes=len(contents.saved),
        with_volumes=all(data.obstacle for data in contents.omitted),
        omitted=tuple(data.volume.path for data in contents.omitted),
        missing=tuple(name for name in context.clusters if name not in label.clusters),
    )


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
        Trouble: there is no new backup, or only one that cannot be restored, or lacks data that was not declined.
    """
    passphrase = destination.passphrase
    try:
        contents = await choose_contents(context, "", report, with_volumes=destination.volumes)
        label = await write_backup(context, file, passphrase, snapshots, contents=contents, report=report)
    except Trouble as trouble:
        if not destination.volumes:
            raise
        # Keys and snapshots are still saved. Nothing is deleted, or these would displace complete backups.
        contents = await choose_contents(context, "", report, with_volumes=False)
        await write_backup(context, file, passphrase, snapshots, contents=contents, report=report)
        raise Trouble(f"backup {file} has no volumes: {trouble}") from trouble
    verified = await asyncio.to_thread(lambda: verify_backup(describe_backup(file), passphrase))
    if verified.problem or verified.label is None:
        record_failed(context.store, verified.label or label)
        raise Trouble(f"backup {file} has failed its verification: {verified.problem}")
    record_scheduled(context.store, verified.label, contents)
    failed = failed_backups(context.store, context.name)
    deleted = await asyncio.to_thread(_prune, context, file, verified.label, retention, failed)
    is_own = partial(is_scheduled, context.name)
    if isinstance(file, BucketPath) and (warning := await asyncio.to_thread(file.parent.abort_uploads, is_own)):
        report(warning, "warning")
    forget_backups(context.store, context.name, contents.components, {label.time for label in deleted})
    if destination.volumes:
        refuse_lacking(context.declared, contents.omitted, f"backup {file}")
    older = f"; {len(deleted)} old {'one' if len(deleted) == 1 else 'ones'} deleted" if deleted else ""
    return f"backup: {file}, {size_text(verified.size)}{_volumes_text(contents, destination)}, verified{older}"


def _volumes_text(contents: Contents, destination: Destination) -> str:
    saved = f", with {counted(len(contents.saved), 'volume')}" if destination.volumes else ""
    return saved + (f", without {counted(len(contents.omitted), 'volume')}" if contents.omitted else "")


async def scheduled_file(directory: Location, environment: str) -> Location:
    """The file for the next scheduled backup. Raises `Trouble` if the directory is missing."""
    # It is not created: it may be where a disk should be mounted.
    if not directory.is_dir():
        raise Trouble(f"no backup: there is no directory {directory}", fix="mount or create it, or correct --to")
    while (file := directory / scheduled_backup_name(environment)).exists():
        await asyncio.sleep(0.2)
    return file


def _prune(
    context: EnvironmentContext, latest: Location, own: Label, retention: Retention, failed: Sequence[float]
) -> list[Label]:
    labels = scheduled_backups(latest.parent, context.name, own.id)
    # The new one first, whatever the clock said when the others were written.
    labels = {latest: own} | labels
    expired = expired_backups(
        [*labels.values()], context.clusters, count=retention.count, days=retention.days, failed=failed
    )
    deleted = [path for path, label in labels.items() if label in expired]
    for path in deleted:
        path.unlink(missing_ok=True)
    return expired
