"""A rehearsal on request: reads and checks the backup, takes the lock, and records what has started."""

from __future__ import annotations

import asyncio
import shlex
import time
from collections.abc import Sequence

from core.api.home.backups import RehearsedApplication, RehearsedBackup
from core.api.home.prompts import Passphrase
from core.backend.records import Records
from core.cluster.agent.gondolier_backup.status import Rehearsal
from core.engine.lock import hold_lock
from core.engine.step import Report
from core.environment.backups.importing import UnlockedExport, verify_checksum
from core.environment.backups.listing import list_backups
from core.environment.backups.rehearsals.condition import record_rehearsals, sentence
from core.environment.backups.rehearsals.running import rehearse_component
from core.environment.backups.volume_index import saved_volumes
from core.model.environment import Environment
from core.store.buckets.path import Location
from core.support.errors import NotFound, Refusal

ACTION = "rehearse"


async def rehearse(records: Records, place: Location, passphrase: Passphrase, report: Report) -> RehearsedBackup:
    """Rehearse a backup, or the newest one of a folder; see `TransferApi`."""
    file, environment = await asyncio.to_thread(_chosen, place)
    _require_here(records, environment)
    export, secret = await asyncio.to_thread(verify_checksum, file), await passphrase()
    return await rehearse_unlocked(records, await asyncio.to_thread(UnlockedExport, export, secret), report)


def _chosen(place: Location) -> tuple[Location, str]:
    """A damaged file is refused instead of passed over: it may be the newest."""
    backups = list_backups([place])
    if damaged := next((backup for backup in backups if backup.problem), None):
        raise Refusal(damaged.problem, where=str(damaged.path), fix="name another backup" * (damaged.path != place))
    labelled = [(backup.path, backup.label) for backup in backups if backup.label and backup.label.volumes]
    if not labelled:
        raise Refusal(
            "there is no backup with volumes", where=str(place), fix="`gondolier backup --volumes` writes one"
        )
    if len(names := sorted({label.environment for _, label in labelled})) > 1:
        raise Refusal(f"there are backups of {' and '.join(names)}", where=str(place), fix="name one backup")
    return labelled[0][0], names[0]


def _require_here(records: Records, environment: str) -> None:
    if records.store.environments.get(environment) is None:
        fix = "a rehearsal needs its running applications; `gondolier restore` recreates it"
        raise NotFound("the environment of the backup is not in this home", where=environment, fix=fix)
    records.deployed(environment)
    records.require_writable(environment)


async def rehearse_unlocked(records: Records, backup: UnlockedExport, report: Report) -> RehearsedBackup:
    """Rehearse a backup of an environment that is deployed in this home."""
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
            sentence(each, time.time()),
            each.log,
        )
        for each in results
    ]
