"""Restores one volume of a backup. Each call reads, checks, takes the lock, and then writes."""

from __future__ import annotations

import asyncio
import shlex
from collections.abc import AsyncIterator, Collection
from contextlib import asynccontextmanager
from dataclasses import replace
from pathlib import Path

from core.api.home.backups import RestorePoint, VolumeChoice
from core.api.home.foreground import Outcome
from core.api.home.printer import Printer
from core.backend.records import Records
from core.backend.runs.foreground import ForegroundRuns
from core.engine.consent import Consent, loss_lines, require_consent
from core.engine.lock import require_no_active_run
from core.engine.run import Run, RunRequest
from core.environment.backups.importing import UnlockedExport
from core.environment.backups.restore_source import RestoreSource
from core.environment.backups.volume_index import Volume
from core.environment.backups.volumes.choosing import chosen_name
from core.environment.backups.volumes.credentials import declared_users
from core.environment.backups.volumes.extracting import extract_volume
from core.environment.backups.volumes.restore_request import outdated_units, unpacked_volumes
from core.environment.context import EnvironmentContext
from core.environment.restore.one_volume import ACTION, OneVolume, examine, one_volume_stages
from core.support.errors import NotFound, Refusal


class VolumeRestores:
    """The calls of `RestoresApi` for a point with a `volume`."""

    def __init__(self, records: Records, foreground: ForegroundRuns) -> None:
        self._records, self._foreground = records, foreground

    async def describe(self, source: RestoreSource, point: RestorePoint, accepted: Collection[str]) -> list[str]:
        async with self._checked(source, point, accepted) as (_, checked):
            return [*loss_lines(checked.losses), *checked.notes, *checked.warnings]

    async def restore(
        self, source: RestoreSource, point: RestorePoint, printer: Printer, accepted: Collection[str]
    ) -> Outcome:
        name, store = point.environment, self._records.store
        self._refuse_forbidden(name)
        with self._records.journal.entry(ACTION, environment=name, subject=name, command=_command(point)) as entry:
            async with self._checked(source, point, accepted) as (context, checked):
                record = context.record_at_opening or self._records.record(name)
                request = RunRequest(name, ACTION, record.document or "", base=record.version)
                run = Run(store, request, one_volume_stages(context, checked))
                outcome = await self._foreground.execute(context, run, printer, entry, Consent(frozenset(accepted)))
                if outcome.good:
                    entry.text = f"{checked.target.title} of {name} is restored"
                    return replace(outcome, message=entry.text)
        if unpacked_volumes(store, name) or outdated_units(store, name):
            advice = f"the restore has begun: the same command finishes it, and so does `gondolier deploy {name}`"
            return replace(outcome, message=f"{outcome.message}\n{advice}")
        return outcome

    @asynccontextmanager
    async def _checked(
        self, source: RestoreSource, point: RestorePoint, accepted: Collection[str]
    ) -> AsyncIterator[tuple[EnvironmentContext, OneVolume]]:
        name, choice = point.environment, point.volume or VolumeChoice("")
        backup, volume = _chosen(source, choice.name)
        self._refuse_forbidden(name)
        async with self._records.context(self._records.deployed(name)) as context:
            context.keep_as_installed()
            await context.observe()
            checked = await examine(context, backup, volume, choice.place)
            users = (host.name for host, _ in declared_users(context.environment, checked.target))
            for component in sorted({*checked.components, *users}):
                self._records.refuse_guarded("deploy", name, component)
            require_consent(name, checked.losses, Consent(frozenset(accepted)))
            yield context, checked

    def _refuse_forbidden(self, environment: str) -> None:
        if self._records.store.environments.get(environment) is None:
            fix = "`gondolier import` the backup if its machines run, or use `--to ENVIRONMENT` or `--to ./FOLDER`"
            raise NotFound(f"there is no environment {environment} to restore the volume into", fix=fix)
        self._records.require_writable(environment)
        self._records.refuse_guarded("deploy", environment, "")
        require_no_active_run(self._records.store, environment)


def narrowed(point: RestorePoint, source: RestoreSource, choice: VolumeChoice) -> RestorePoint:
    """The point of a whole backup, for one of its volumes."""
    volume = replace(choice, name=_chosen(source, choice.name)[1].path)
    return replace(point, environment=choice.environment or point.environment, volume=volume)


async def extract(source: RestoreSource, name: str, folder: Path) -> str:
    return await asyncio.to_thread(extract_volume, *_chosen(source, name), folder)


def _chosen(source: RestoreSource, name: str) -> tuple[UnlockedExport, Volume]:
    if source.backup is None or not source.volumes:
        raise Refusal("the file has no volumes", fix="use a backup that was written without `--no-volumes`")
    by_path = {volume.path: volume for volume in source.volumes}
    return source.backup, by_path[chosen_name(by_path, name, "the backup")]


def _command(point: RestorePoint) -> str:
    choice = point.volume or VolumeChoice("")
    target = ["--to", choice.target] if choice.target else []
    return shlex.join(["gondolier", "restore", str(point.file), "--volume", choice.name, *target])
