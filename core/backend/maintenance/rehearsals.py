"""A rehearsal on request: reads and checks the backup, takes the lock, and records what has started."""

from __future__ import annotations

import asyncio
import shlex
import time
from collections.abc import Sequence

from core.agent.rehearsals.result import Rehearsal
from core.api.home.backups import RehearsedApplication, RehearsedBackup
from core.api.home.prompts import Passphrase
from core.backend.records import Records
from core.engine.lock import hold_lock
from core.engine.step import Report
from core.environment.backups.choosing import Passphrases, choose_backup, list_all, restorable_backups
from core.environment.backups.importing import UnlockedExport
from core.environment.backups.listing import ListedBackup
from core.environment.backups.opening import open_backup
from core.environment.backups.rehearsals.condition import record_rehearsals, sentence, told_apart
from core.environment.backups.rehearsals.running import rehearse_component
from core.environment.backups.scheduled.folder import names_scheduled_backup, with_login
from core.environment.backups.volume_index import saved_volumes
from core.model.environment import Environment
from core.store.buckets.path import Location, is_directory
from core.support.errors import NotFound, Refusal

ACTION = "rehearse"
_WITH_VOLUMES = "`gondolier backup ENVIRONMENT FILE` writes one that has them"


async def rehearse(records: Records, place: Location, passphrase: Passphrase, report: Report) -> RehearsedBackup:
    """Rehearse a backup, or the newest one of a folder; see `TransferApi`."""
    store, place = records.store, with_login(records.store, place)
    if await asyncio.to_thread(lambda: not names_scheduled_backup(place) and is_directory(place)):
        passphrases = Passphrases(store, passphrase)
        newest = _newest(place, await list_all(store, [place], passphrases), report)
        backup = await asyncio.to_thread(open_backup, newest.path, await passphrases.of(newest))
    else:
        backup = (await choose_backup(store, place, passphrase)).backup
    _require_here(records, backup.environment)
    if not saved_volumes(backup):
        raise Refusal("it has no volumes", where=str(place), fix=_WITH_VOLUMES)
    return await _rehearse_unlocked(records, backup, report)


def _newest(directory: Location, listed: Sequence[ListedBackup], report: Report) -> ListedBackup:
    """The newest with volumes. Unlike a restore, a rehearsal does not fall back on an older one if that is damaged."""
    candidates = [backup for backup in restorable_backups(directory, listed) if backup.label and backup.label.volumes]
    for damaged in (backup for backup in listed if backup.problem and not backup.label):
        report(f"{damaged.path} is passed over: {damaged.problem}", "warning")
    if not candidates:
        raise Refusal("there is no backup with volumes", where=str(directory), fix=_WITH_VOLUMES)
    return candidates[0]


def _require_here(records: Records, environment: str) -> None:
    if records.store.environments.get(environment) is None:
        fix = "a rehearsal needs its running applications; `gondolier restore` recreates it"
        raise NotFound("the environment of the backup is not in this home", where=environment, fix=fix)
    records.deployed(environment)
    records.require_writable(environment)


async def _rehearse_unlocked(records: Records, backup: UnlockedExport, report: Report) -> RehearsedBackup:
    assert backup.label is not None
    name, command = backup.environment, shlex.join(["gondolier", "backups", str(backup.file), "--rehearse"])
    with records.journal.entry(ACTION, environment=name, subject=name, command=command) as entry:
        async with hold_lock(records.store, name):
            declared = records.deployed(name)
            applications = await _rehearse_all(records, declared, backup, report)
        rehearsed = RehearsedBackup(backup.file, name, backup.label.time, applications, declared.provider.SIMULATED)
        entry.text = "; ".join(application.message for application in applications)
        entry.errors += [] if rehearsed.passed else [entry.text]
    return rehearsed


async def _rehearse_all(
    records: Records, declared: Environment, backup: UnlockedExport, report: Report
) -> tuple[RehearsedApplication, ...]:
    components = sorted({volume.component for volume in saved_volumes(backup)})
    applications: list[RehearsedApplication] = []
    async with records.context(declared) as context:
        await context.observe()
        for component in components:
            results = await rehearse_component(context, backup, component, report)
            if component in (*context.clusters, *context.hosts):
                record_rehearsals(records.store, context.environment, component, results)
            applications += [each for machine, own in results.items() for each in _described(component, machine, own)]
    return tuple(applications)


def _described(component: str, machine: str, results: Sequence[Rehearsal]) -> list[RehearsedApplication]:
    return [
        RehearsedApplication(
            each.application,
            component,
            machine,
            each.volumes,
            "skipped" if each.skipped else "failed" if each.problem else "started",
            sentence(named, time.time()),
            each.log,
        )
        for each, named in zip(results, told_apart(results), strict=True)
    ]
