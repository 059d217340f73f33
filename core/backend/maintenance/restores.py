"""Restores clusters from snapshots. Each call reads, checks, takes the lock, and then writes."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Collection, Sequence
from contextlib import asynccontextmanager, nullcontext
from dataclasses import replace
from functools import partial
from pathlib import Path

from core.api.home.backups import RestorePoint, VolumeChoice
from core.api.home.foreground import Outcome
from core.api.home.printer import Printer
from core.api.home.prompts import Passphrase
from core.backend.maintenance.restore_draft import save_draft, stored_paths
from core.backend.maintenance.restore_site import Site, open_site, present_document
from core.backend.maintenance.volume_restores import VolumeRestores, extract, narrowed
from core.backend.records import Records
from core.backend.runs.consent import losses_in
from core.backend.runs.foreground import ForegroundRuns
from core.cluster.etcd.quorum_recovery import lost_voters, refuse_recovery
from core.cluster.etcd.restore_request import cancel_restore, request_restore
from core.cluster.updates.upgrade import download_programs
from core.engine.consent import Consent, loss_lines, require_consent
from core.engine.lock import hold_lock, require_no_active_run
from core.engine.run import Run, RunRequest, Stage
from core.engine.step import Graph, Level, Loss, Report
from core.environment.anonymous_volumes.finding import visible_volumes
from core.environment.backups.choosing import choose_backup, is_single_file
from core.environment.backups.coverage import record_restored
from core.environment.backups.freshness import record_verified
from core.environment.backups.opening import reopen_backup
from core.environment.backups.restore_source import (
    RestoreSource,
    backup_source,
    is_recreated,
    lost_keys,
    provisional_import,
    snapshot_source,
)
from core.environment.backups.scheduled.backup import ScheduledBackup
from core.environment.backups.scheduled.folder import with_login
from core.environment.backups.snapshots import named_cluster
from core.environment.backups.volume_index import contents_of
from core.environment.backups.volumes.credentials import RestoredCredentials
from core.environment.backups.volumes.extracting import require_empty_folder
from core.environment.backups.volumes.restore_request import (
    omitted_volumes,
    plan_volume_restore,
    record_volume_restore,
    volume_losses,
    volume_notes,
)
from core.environment.context import EnvironmentContext
from core.environment.firewall.steps import firewall_steps
from core.environment.machine_ownership import reclaim_machines
from core.environment.plan.preflight import preflight
from core.environment.restore.checks import (
    RestoreTarget,
    describe_newer_objects,
    key_warnings,
    restore_losses,
    restore_targets,
)
from core.environment.restore.empty_volumes import empty_volume_losses, recovery_losses
from core.environment.restore.stages import prepare_restores, recovery_stages, requested_restore_stages, restore_stages
from core.environment.restore.undoing_upgrades import (
    former_document,
    record_former_versions,
    rolled_back,
    version_changes,
)
from core.model.attachments.paths import Attachments
from core.operations.journaling import OpenEntry
from core.store.buckets.path import Location
from core.store.documents import parse_stored
from core.store.drafts import Draft
from core.store.keys import keys_directory
from core.store.protection import save_protection


class Restores:
    """Implements `RestoresApi`; its runs are those of `foreground`, so that they can be cancelled there."""

    def __init__(self, records: Records, foreground: ForegroundRuns) -> None:
        self._records = records
        self._foreground = foreground
        self._store = records.store
        self._volumes = VolumeRestores(records, foreground)

    async def restore_point(self, file: Location, passphrase: Passphrase, *, with_volumes: bool = True) -> RestorePoint:
        """Check a snapshot, or unlock a backup; the passphrase is asked for only if the file is complete."""
        if source := await asyncio.to_thread(self._snapshot, file):
            return RestorePoint(source.environment, file, with_volumes)
        chosen = await choose_backup(self._store, file, passphrase)
        source = backup_source(chosen.backup, with_volumes=with_volumes)
        point = RestorePoint(source.environment, chosen.backup.file, with_volumes, chosen.passphrase)
        return replace(point, notes=chosen.notes, paths=tuple(stored_paths(chosen.backup)))

    async def save_draft(self, point: RestorePoint, text: str, file: str, attachments: Attachments) -> str:
        return save_draft(
            self._records, reopen_backup(point.file, point.passphrase, self._store), text, file, attachments
        )

    def _snapshot(self, file: Location) -> RestoreSource | None:
        file = with_login(self._store, file)
        return snapshot_source(self._store, file) if is_single_file(file) else None

    async def volume_point(self, file: Location, passphrase: Passphrase, volume: VolumeChoice) -> RestorePoint:
        point = await self.restore_point(file, passphrase)
        return narrowed(point, self._source(point), volume)

    async def extract_volume(self, file: Location, passphrase: Passphrase, name: str, folder: Path) -> str:
        require_empty_folder(folder)
        point = await self.restore_point(file, passphrase)
        return "\n".join([*point.notes, await extract(self._source(point), name, folder)])

    def _source(self, point: RestorePoint) -> RestoreSource:
        if source := self._snapshot(point.file):
            return source
        return backup_source(reopen_backup(point.file, point.passphrase, self._store), with_volumes=point.with_volumes)

    async def describe_restore(
        self, point: RestorePoint, accepted: Collection[str] = (), *, roll_back: bool = False
    ) -> list[str]:
        """What a restore would do, in sentences. Raises the `Refusal` that it would, as far as that can be known."""
        source = self._source(point)
        if point.volume:
            return await self._volumes.describe(source, point, accepted)
        name, record = source.environment, self._store.environments.get(source.environment)
        is_new = record is None or record.document is None
        intro = self._describe_import(source)
        # Machines can be examined only with the file's keys, which a question must not leave in the home.
        imported = provisional_import(self._store, source, self._clusters(name) if record else (), keep=False)
        with imported if intro else nullcontext():
            onto_draft = point.onto_draft or (is_new and record is not None)
            async with open_site(self._records, source, onto_draft=onto_draft) as site:
                context = site.context
                if is_new:
                    reclaim_machines(context)
                targets, consent = await self._examine(context, source, accepted, roll_back=roll_back)
                counted = [target for target in targets if not intro or context.clusters[target.cluster].api_exists]
                counts = [await describe_newer_objects(context.clusters[each.cluster], each) for each in counted]
                notes = [*volume_notes(source, context), *_notes(context, source, targets, roll_back=roll_back)]
                return [*intro, *loss_lines(consent.planned), *counts, *site.notes, *notes]

    def _describe_import(self, source: RestoreSource) -> list[str]:
        """What the home gets from the file before its machines can be examined. Raises `Refusal` if it may not."""
        name, backup = source.environment, source.backup
        if backup is not None and is_recreated(self._store, source):
            has_draft = self._store.environments.get(name) is not None
            return [
                f"environment {name} is not in this home: it is recreated from the file, "
                f"with its keys and the state of that time{', on the machines of the new document' * has_draft}",
                "machines that it still has elsewhere are taken over; others are recreated",
            ]
        self._refuse_forbidden(name)
        lost = lost_keys(self._store, backup, self._clusters(name)) if backup else {}
        # Machines can be examined without the credentials of applications.
        if any(not path.is_relative_to(keys_directory(self._store.home, name) / "secrets") for path in lost):
            return [f"this home lacks keys of environment {name}: it gets them from the file"]
        return []

    async def restore(
        self, point: RestorePoint, printer: Printer, accepted: Collection[str] = (), *, roll_back: bool = False
    ) -> Outcome:
        """Restore from a file that `restore_point` has checked."""
        source = self._source(point)
        if point.volume:
            return await self._volumes.restore(source, point, printer, accepted)
        outcome = await self.restore_from(source, printer, accepted, roll_back=roll_back, onto_draft=point.onto_draft)
        if outcome.good and source.backup and source.backup.label:
            # The restored records were written before this backup was verified, so record that again.
            record_verified(self._store, source.backup.label, contents_of(source.backup))
        if outcome.good and isinstance(source.backup, ScheduledBackup):
            record_restored(self._store, source.environment, source.backup.times)
        return outcome

    async def restore_from(
        self,
        source: RestoreSource,
        printer: Printer,
        accepted: Collection[str] = (),
        *,
        roll_back: bool = False,
        onto_draft: bool = False,
    ) -> Outcome:
        """Take clusters back to their snapshots, or make a backup's environment again; see `RestorePoint`."""
        name, record = source.environment, self._store.environments.get(source.environment)
        if record is not None or source.backup is None:
            self._refuse_forbidden(name)
        is_new = record is None or record.document is None
        onto_draft |= is_new and record is not None
        with (
            self._records.journal.entry("restore", environment=name, subject=name) as entry,
            provisional_import(self._store, source, self._clusters(name) if record else ()),
        ):
            async with open_site(self._records, source, onto_draft=onto_draft) as site:
                context = site.context
                if is_new:
                    reclaim_machines(context)
                targets, consent = await self._examine(context, source, accepted, roll_back=roll_back)
                notes = [*site.notes, *_notes(context, source, targets, roll_back=roll_back)]
                warnings = [*_loss_warnings(consent), *notes]
                if roll_back:
                    return await self._roll_back(
                        site, source, targets, printer, entry, consent=consent, warnings=warnings
                    )
                stages = _with_warnings(warnings, restore_stages(context, source, targets))
                run = Run(self._store, self._run_request(context, site.draft), stages)
                outcome = await self._execute(context, run, printer, entry, consent)
                return await site.with_addresses(outcome)

    async def _examine(
        self, context: EnvironmentContext, source: RestoreSource, accepted: Collection[str], *, roll_back: bool
    ) -> tuple[list[RestoreTarget], Consent]:
        targets = await restore_targets(context, source)
        if roll_back:
            parse_stored(former_document(context.declared, targets), context.name)
        await preflight(rolled_back(context, targets) if roll_back else context)
        losses = [loss for target in targets for loss in await restore_losses(context.clusters[target.cluster], target)]
        losses += [*await volume_losses(context, source), *await empty_volume_losses(context, source, targets)]
        if volumes := await plan_volume_restore(context, source):
            losses += (await asyncio.to_thread(RestoredCredentials, context, volumes)).losses
        losses += [
            each.loss for each in await visible_volumes(context) if each.has_data and each.component in context.clusters
        ]
        losses += await losses_in(Graph.of(firewall_steps(context)))
        return targets, require_consent(context.name, losses, Consent(frozenset(accepted)))

    async def _roll_back(
        self,
        site: Site,
        source: RestoreSource,
        targets: Sequence[RestoreTarget],
        printer: Printer,
        entry: OpenEntry,
        *,
        consent: Consent,
        warnings: Sequence[str],
    ) -> Outcome:
        """Document, versions and restores are recorded in one transaction: from then on, every run goes back."""
        context = site.context

        def report(text: str, level: Level = "info") -> None:
            printer.line("", "", level, text)

        async with hold_lock(self._store, context.name):
            for target in targets:
                await download_programs(rolled_back(context, targets).clusters[target.cluster])
            restores = await prepare_restores(context, source, targets, report)
            volumes = await plan_volume_restore(context, source)

        present = self._run_request(context, site.draft)

        def prepare() -> None:
            present.prepare()
            for target in targets:
                record_former_versions(context.clusters[target.cluster], target)
                request_restore(context.clusters[target.cluster], replace(restores[target.cluster], begun=True))
            record_volume_restore(context, volumes)

        run_request = replace(present, document=former_document(context.declared, targets), prepare=prepare)
        async with self._records.context(parse_stored(run_request.document, context.name)) as former:
            former.keep_as_installed(rebuild=True)
            former.ownership, former.assumed_gone = context.ownership, context.assumed_gone
            await former.observe()
            stages = _with_warnings(warnings, requested_restore_stages(former, list(restores), volumes))
            outcome = await self._execute(former, Run(self._store, run_request, stages), printer, entry, consent)
            return await replace(site, context=former).with_addresses(outcome)

    async def describe_recovery(self, environment: str, cluster: str, accepted: Collection[str] = ()) -> list[str]:
        """What a recovery would do, in sentences. Raises the `Refusal` that it would."""
        async with self._recoverable(environment, cluster, accepted) as (_, consent):
            return [
                f"etcd of {cluster} restarts from the latest state among its remaining members",
                *loss_lines(consent.planned),
                "these machines must not come back with their data before a deployment has reached them",
            ]

    async def recover(
        self, environment: str, cluster: str, printer: Printer, accepted: Collection[str] = ()
    ) -> Outcome:
        """Restart the etcd of a cluster without a quorum from its remaining members; drafts stay as they are."""
        async with self._recoverable(environment, cluster, accepted) as (context, consent):
            stages = _with_warnings(_loss_warnings(consent), recovery_stages(context, cluster))
            with self._records.journal.entry("restore", environment=environment, subject=environment) as entry:
                run = Run(self._store, self._run_request(context), stages)
                return await self._execute(context, run, printer, entry, consent)

    @asynccontextmanager
    async def _recoverable(
        self, environment: str, name: str, accepted: Collection[str]
    ) -> AsyncIterator[tuple[EnvironmentContext, Consent]]:
        declared = self._records.deployed(environment)
        self._refuse_forbidden(environment)
        async with self._records.context(declared) as context:
            context.keep_as_installed(rebuild=True)
            await context.observe()
            cluster = named_cluster(context, name)
            await refuse_recovery(cluster)
            await preflight(context)
            away = ", ".join(await lost_voters(cluster)) or "none"
            text = f"unreachable: {away}; changes that only they had are lost, usually the last few writes"
            losses = [Loss("cluster", name, text), *await recovery_losses(context)]
            yield context, require_consent(environment, losses, Consent(frozenset(accepted)))

    def _refuse_forbidden(self, environment: str) -> None:
        self._records.require_writable(environment)
        self._records.refuse_guarded("deploy", environment, "")
        require_no_active_run(self._store, environment)

    def _clusters(self, environment: str) -> list[str]:
        declared = parse_stored(present_document(self._records, environment), environment)
        return [cluster.name for cluster in declared.clusters()]

    def _run_request(self, context: EnvironmentContext, draft: Draft | None = None) -> RunRequest:
        record = context.record_at_opening or self._records.record(context.name)
        text = draft.document if draft else record.document or ""
        protect = partial(save_protection, self._store, context.name, (draft and context.declared.protected) or None)
        return RunRequest(context.name, "restore", text, base=record.version, draft=draft, prepare=protect)

    async def _execute(
        self, context: EnvironmentContext, run: Run, printer: Printer, entry: OpenEntry, consent: Consent
    ) -> Outcome:
        try:
            return await self._foreground.execute(context, run, printer, entry, consent)
        finally:
            for cluster in context.clusters.values():
                cancel_restore(cluster)


def _loss_warnings(consent: Consent) -> list[str]:
    return [f"lost: {line}" for line in loss_lines(consent.planned)]


def _notes(
    context: EnvironmentContext, source: RestoreSource, targets: Sequence[RestoreTarget], *, roll_back: bool
) -> list[str]:
    """The notes about volumes, keys and versions."""
    notes = [
        *(source.backup.notes if source.backup else ()),
        *omitted_volumes(source, context),
        *(warning for target in targets for warning in key_warnings(target)),
    ]
    for target in targets:
        if changes := version_changes(context.clusters[target.cluster], target):
            unchanged = f"cluster {target.cluster} keeps its versions; --roll-back would undo its upgrade"
            notes.append(
                f"the upgrade of {target.cluster} is undone: {changes}" if roll_back else f"{unchanged}: {changes}"
            )
    return notes


def _with_warnings(warnings: Sequence[str], stages: Sequence[Stage]) -> list[Stage]:
    """The stages, of which the first begins with these warnings."""

    async def first(report: Report) -> Graph:
        for warning in warnings:
            report(warning, "warning")
        return await stages[0](report)

    return [first, *stages[1:]]
