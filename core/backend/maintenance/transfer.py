"""Environments in files: exports, imports and backups. Each reads, checks, takes the lock, and only then writes."""

from __future__ import annotations

import asyncio
import shlex
from collections.abc import Sequence
from contextlib import AbstractContextManager, nullcontext

from core.api.home.backups import BackupFile, BackupLabel, RehearsedBackup, WrittenBackup
from core.api.home.ownership import AlreadyOwned
from core.api.home.prompts import Passphrase
from core.backend.maintenance import rehearsals
from core.backend.records import Records
from core.engine.lock import hold_lock
from core.engine.step import Report
from core.environment.backups.choosing import Passphrases, list_all
from core.environment.backups.contents import choose_contents
from core.environment.backups.coverage import record_contents
from core.environment.backups.exemptions import refuse_lacking
from core.environment.backups.exporting import describe_file, export_to
from core.environment.backups.freshness import record_failed, record_verified
from core.environment.backups.known_data import present_data
from core.environment.backups.listing import ONLY_KEYS, ListedBackup
from core.environment.backups.opening import find_export, unlock_export
from core.environment.backups.scheduled.folder import with_login
from core.environment.backups.scheduled.keeping import keep_small_part
from core.environment.backups.scheduled.requesting import request_backup
from core.environment.backups.snapshots import take_snapshots
from core.environment.backups.verification import verify_backup
from core.environment.backups.volume_index import saved_volumes
from core.environment.backups.writing import SAVING_VOLUMES, write_backup
from core.environment.downtime.measuring import Measurement
from core.environment.machine_ownership import claim_machines, refuse_foreign_machines
from core.operations.journaling import OpenEntry
from core.store.buckets.path import Location, require_new_file
from core.store.documents import parse_stored
from core.support.errors import NotFound, Refusal, Trouble
from core.support.spelling import name_advice


class Transfer:
    """Implements `TransferApi`."""

    def __init__(self, records: Records) -> None:
        self._records = records
        self._store = records.store

    async def export(self, environment: str, file: Location, passphrase: Passphrase) -> str:
        """Write an environment with its keys to a new file; returns a sentence."""
        self._records.record(environment)
        require_new_file(file := with_login(self._store, file))
        secret = await passphrase()
        with self._entry("export", environment, environment, str(file)) as entry:
            entry.text = export_to(self._store, environment, file, secret)
        return entry.text

    async def backup(
        self, target: str, file: Location, passphrase: Passphrase, report: Report, *, with_volumes: bool = True
    ) -> WrittenBackup:
        """Write "ENVIRONMENT[/COMPONENT]" with its keys and new snapshots to a new file."""
        environment, component = self._parts_of(target)
        require_new_file(file := with_login(self._store, file))
        secret = await passphrase()
        with self._entry(
            "backup", target, target, str(file.absolute()), *["--no-volumes"] * (not with_volumes)
        ) as entry:
            async with (
                hold_lock(self._store, environment),
                self._records.context(self._records.deployed(environment)) as context,
            ):
                await context.observe()
                contents = await choose_contents(context, component, report, with_volumes=with_volumes)
                snapshots = [] if component in context.hosts else await take_snapshots(context, component, report)
                interlude = Measurement(context, report)
                async with interlude.during(SAVING_VOLUMES, mends=False) if contents.saved else nullcontext():
                    label = await write_backup(context, file, secret, snapshots, contents=contents, report=report)
                record_contents(self._store, environment, contents, label.time)
            entry.text = describe_file(environment, file)
            if interlude.verdict.trouble:
                raise Trouble(f"{entry.text}, but {interlude.verdict.trouble}")
            if with_volumes:
                refuse_lacking(context.declared, contents.omitted, str(file))
            if not label.is_restorable:
                report(f"{file}: {ONLY_KEYS}", "warning")
                entry.errors.append(ONLY_KEYS)
        return WrittenBackup(entry.text, label.omitted or (), tuple(interlude.verdict.downtimes))

    async def request_backup(self, target: str, report: Report) -> str:
        """Have the machines of "ENVIRONMENT[/COMPONENT]" write a backup to the document's bucket; returns its name."""
        environment, component = self._parts_of(target)
        if not self._records.deployed(environment).backups:
            raise Refusal("its deployed document has no `backups`", where=environment, fix="name a file for the backup")
        with self._entry("backup", target, target) as entry:
            async with (
                hold_lock(self._store, environment),
                self._records.context(self._records.deployed(environment)) as context,
            ):
                await context.observe()
                refuse_foreign_machines(context)
                name = await request_backup(context, component, report)
                saved = (each for each in (*context.clusters, *context.hosts) if component in ("", each))
                listings = await asyncio.gather(*(present_data(context, each) for each in saved))
                refuse_lacking(context.declared, (each for data, _ in listings for each in data), name)
            entry.text = f"the machines have written {name}"
        return name

    def _parts_of(self, target: str) -> tuple[str, str]:
        """The environment and the component, if any. Raises `NotFound` for another than a cluster or Docker host."""
        environment, _, component = target.rstrip("/").partition("/")
        declared = self._records.deployed(environment)
        names = [cluster.name for cluster in declared.clusters()] + [host.name for host in declared.hosts()]
        if component and component not in names:
            fix = name_advice(component, names, "its clusters and Docker hosts")
            raise NotFound(f"there is no cluster or Docker host {component} in environment {environment}", fix=fix)
        return environment, component

    async def import_(self, file: Location, passphrase: Passphrase, report: Report) -> str:
        """Import the environment of a file, and mark its machines as this home's; returns a sentence."""
        carried = unlock_export(find_export(file), await passphrase())
        name = carried.environment
        with self._entry("import", name, str(file)) as entry:
            carried.import_into(self._store)
            if saved_volumes(carried):
                report("the data of volumes stays in the file: `gondolier restore` puts it back")
            try:
                await self._claim(name, report)
                entry.text = f"environment {name} was imported and is now operated from here"
            except Trouble as trouble:
                entry.text = (
                    f"environment {name} was imported, but not every machine could be marked as this home's: "
                    f"{trouble}; `gondolier deploy {name}` does that"
                )
                if isinstance(trouble, AlreadyOwned):
                    return entry.text
            await keep_small_part(self._store, name, report)
        return entry.text

    async def backups(
        self, paths: Sequence[Location], passphrase: Passphrase | None = None, *, verify: bool = True
    ) -> Sequence[BackupFile]:
        """List backups, and with a passphrase verify them; it is not asked for if there are none."""
        passphrases = Passphrases(self._store, passphrase)
        backups = await list_all(self._store, paths, passphrases)
        if verify and passphrase is not None:
            backups = [await _verified(backup, passphrases) for backup in backups]
            for backup in backups:
                if backup.label and not backup.problem:
                    record_verified(self._store, backup.label, backup.contents)
                elif backup.label:
                    record_failed(self._store, backup.label)
        return [backup_file(backup) for backup in backups]

    async def rehearse(self, place: Location, passphrase: Passphrase, report: Report) -> RehearsedBackup:
        return await rehearsals.rehearse(self._records, place, passphrase, report)

    async def _claim(self, name: str, report: Report) -> None:
        if (document := self._store.environments.require(name).document) is None:
            return
        async with (
            hold_lock(self._store, name),
            self._records.context(parse_stored(document, name), removing=True) as context,
        ):
            await claim_machines(context, report)

    def _entry(self, action: str, subject: str, *arguments: str) -> AbstractContextManager[OpenEntry]:
        environment, command = subject.partition("/")[0], shlex.join(["gondolier", action, *arguments])
        return self._records.journal.entry(action, environment=environment, subject=subject, command=command)


async def _verified(backup: ListedBackup, passphrases: Passphrases) -> ListedBackup:
    if backup.scheduled and backup.problem:
        return backup
    return await asyncio.to_thread(verify_backup, backup, await passphrases.of(backup))


def backup_file(backup: ListedBackup) -> BackupFile:
    """Convert a listed backup to the interface's `BackupFile`."""
    stored = backup.label
    label = (
        BackupLabel(stored.environment, stored.time, stored.clusters, stored.volumes, stored.omitted)
        if stored
        else None
    )
    return BackupFile(backup.path, backup.size, backup.format, label, backup.problem, backup.scheduled, backup.hidden)
