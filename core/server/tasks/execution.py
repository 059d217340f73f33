"""Carries out a task's order with the backend, as the command of the same name would."""

from __future__ import annotations

import asyncio
import dataclasses
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path

from core.api.home import orders
from core.api.home.backups import RestorePoint, VolumeChoice
from core.api.home.foreground import Outcome
from core.api.home.maintenance import Destination, Retention
from core.api.home.orders import Order
from core.api.home.prompts import known_passphrase
from core.api.team.tasks import StoredPlan
from core.backend import Backend
from core.backend.guards import READ_ONLY
from core.backend.maintenance.moves import export_for_move, import_moved
from core.backend.runs.repair import MachineRepair
from core.backend.runs.runner import perform
from core.engine.consent import Consent, loss_lines, not_accepted
from core.engine.lock import hold_lock
from core.engine.step import Loss
from core.server.service import Service
from core.server.settings import read_own_secret
from core.server.state.tasks import TaskRecord
from core.server.tasks import plans, stored_backups
from core.server.tasks.reports import OUTPUT, ReportWriter, task_directory
from core.store.buckets.path import Location, expand_location
from core.store.environments import EnvironmentRecord
from core.support.errors import Refusal

PASSPHRASE = "passphrase"
"""The purpose with which the passphrase of an order is sealed."""


class Execution:
    """One attempt at a task, in the task's process. Errors of the backend are passed on."""

    def __init__(self, service: Service, backend: Backend, record: TaskRecord, printer: ReportWriter) -> None:
        self._service, self._backend, self._printer = service, backend, printer
        self._task, self._order = record.task, record.order
        self._name = record.task.environment

    async def run(self) -> Outcome:
        if self._order.plan is not None:
            await self._check_plan(self._order.plan)
        handlers: dict[str, Callable[[], Awaitable[Outcome]]] = {
            orders.MAINTAIN: self._maintain,
            orders.CHECK_DRIFT: self._check_drift,
            orders.REPAIR: self._repair,
            orders.ROTATE: self._rotate,
            orders.RESTORE: self._restore,
            orders.RECOVER: self._recover,
            orders.EXPORT: self._export,
            orders.BACKUP: self._backup,
            orders.REQUEST_BACKUP: self._request_backup,
            orders.VERIFY_BACKUP: self._verify_backup,
            orders.FETCH_BACKUP: self._fetch_backup,
            orders.IMPORT: self._import,
            orders.HAND_OVER: self._hand_over,
        }
        return await handlers.get(self._order.action, self._perform)()

    async def _check_plan(self, number: int) -> None:
        service, record = self._service, self._backend.records.record(self._name)
        stored = plans.find_plan(service, record, number)
        if reason := plans.staleness(service, record, stored):
            raise plans.stale(stored.plan, reason)
        if self._order.action in (orders.RESTORE, orders.RECOVER):
            return
        present = await plans.probe(self._backend, self._name, self._order)
        if reason := plans.further_changes(stored.plan, present):
            # Mark the plan as used, or a repeated request would get it again.
            service.state.plans.use(number, self._task.id)
            raise plans.stale(stored.plan, reason)
        self._require_consent(record, stored.plan, plans.unseen_losses(stored.plan, present))

    def _require_consent(self, record: EnvironmentRecord, plan: StoredPlan, unseen: Sequence[Loss]) -> None:
        """Refuse the losses that a blind plan could not show, unless the order accepts them by name.

        An approval does not cover them, because the approver never saw them.
        """
        if not (missing := Consent(frozenset(self._order.accepted), planned=plan.losses).missing(unseen)):
            return
        heading = f"plan {plan.id} was made without secrets and without `lookup`, and could not see these losses:"
        what = "\n".join([heading, *(f"  {line}" for line in loss_lines(missing))])
        if not plans.asks_approval(self._service, record):
            raise not_accepted(self._name, what, [*plan.losses, *unseen])
        self._service.state.plans.use(plan.id, self._task.id)
        raise Refusal(what, where=self._name, fix="let somebody who may deploy make the plan, and have that approved")

    async def _perform(self) -> Outcome:
        return await perform(self._backend.foreground, self._name, self._order, self._printer)

    async def _maintain(self) -> Outcome:
        settings = self._service.settings
        backup, retention = settings.backup, Retention(*(self._order.retention or (settings.keep, settings.days)))
        destination = None
        if backup is not None:
            passphrase = read_own_secret(backup.passphrase_file)
            destination = Destination(expand_location(backup.directory), passphrase, backup.volumes)
        return await self._backend.maintenance.maintain(self._name, self._printer, retention, destination)

    async def _check_drift(self) -> Outcome:
        """Plan the deployed document, ignoring drafts, and fail if any step would change something."""
        with self._backend.records.journal.entry(
            orders.CHECK_DRIFT, environment=self._name, subject=self._name
        ) as entry:
            plan = (await plans.make_plan(self._service, self._task.owner, self._name, Order(orders.DEPLOY))).plan
            for step in plan.steps:
                self._printer.line(step.component, step.target, "warning", f"{step.title}: {step.trouble or 'differs'}")
            drift = f"{len(plan.steps)} {'step differs' if len(plan.steps) == 1 else 'steps differ'} from the document"
            entry.text = (
                f"drift: {drift}; `gondolier plans {self._name} {plan.id}` shows how" if plan.steps else "no drift"
            )
            entry.errors += [entry.text] if plan.steps else []
        return Outcome("failed" if plan.steps else "succeeded", entry.text, plan.simulated)

    async def _repair(self) -> Outcome:
        backend, (cluster, _, machine) = self._backend, self._order.target.partition("/")
        return await MachineRepair(
            backend.records, backend.foreground, self._printer, self._name, cluster, machine
        ).run()

    async def _rotate(self) -> Outcome:
        return await self._backend.maintenance.rotate(self._name, self._order.target, self._order.keys, self._printer)

    async def _restore(self) -> Outcome:
        point = await restore_point(self._service, self._backend, self._name, self._order, await self._passphrase())
        return await self._backend.restores.restore(
            point, self._printer, self._order.accepted, roll_back=self._order.roll_back
        )

    async def _recover(self) -> Outcome:
        return await self._backend.restores.recover(self._name, self._order.target, self._printer, self._order.accepted)

    async def _export(self) -> Outcome:
        await self._backend.transfer.export(self._name, self._output(), self._passphrase)
        return self._written()

    async def _backup(self) -> Outcome:
        target, backup = f"{self._name}/{self._order.target}".rstrip("/"), self._backend.transfer.backup
        file, report = self._output(), self._printer.report
        written = await backup(target, file, self._passphrase, report, with_volumes=self._order.volumes)
        return dataclasses.replace(self._written(), downtimes=written.downtimes)

    async def _request_backup(self) -> Outcome:
        target = f"{self._name}/{self._order.target}".rstrip("/")
        return Outcome("succeeded", await self._backend.transfer.request_backup(target, self._printer.report))

    async def _verify_backup(self) -> Outcome:
        record, name = self._backend.records.record(self._name), self._order.target
        problem = await asyncio.to_thread(stored_backups.verify_stored, self._service, record, name)
        return Outcome("failed" if problem else "succeeded", problem or f"{name} is verified")

    async def _fetch_backup(self) -> Outcome:
        records, name, passphrase = self._backend.records, self._order.target, await self._passphrase()
        with records.journal.entry(orders.FETCH_BACKUP, environment=self._name, subject=self._name) as entry:
            copy = partial(stored_backups.copy_stored, self._service, records.record(self._name), name)
            await asyncio.to_thread(copy, self._output(), passphrase)
            entry.text = f"{name} was copied with its keys"
        return self._written()

    async def _import(self) -> Outcome:
        file, check = self._service.home / self._order.file, self._service.confinement(self._name).admit
        records, report, passphrase = self._backend.records, self._printer.report, await self._passphrase()
        message = await import_moved(records, file, passphrase, report, author=self._order.author, check=check)
        origin = records.record(self._name).id
        self._service.state.tasks.change(self._task.id, lambda stored: dataclasses.replace(stored, origin=origin))
        file.unlink()
        return Outcome("succeeded", message)

    async def _hand_over(self) -> Outcome:
        """Export the environment and make it read-only, so that its new home misses no later change."""
        store = self._service.store
        async with hold_lock(self._backend.store, self._name):
            export_for_move(self._backend.records, self._name, self._output(), await self._passphrase())
            if not store.values.get(self._name, "", READ_ONLY):
                await self._backend.guards.set_read_only(self._name, True)
        return self._written()

    async def _passphrase(self) -> str:
        sealed = self._order.passphrase
        return self._service.state.secrets.unseal(sealed, PASSPHRASE).decode() if sealed else ""

    def _output(self) -> Path:
        """The path of the task's output file, after deleting any that an earlier attempt left."""
        (file := task_directory(self._service, self._task.id) / OUTPUT).unlink(missing_ok=True)
        return file

    def _written(self) -> Outcome:
        return Outcome("succeeded", f"the file of environment {self._name} is ready to be downloaded")


async def restore_point(
    service: Service, backend: Backend, environment: str, order: Order, passphrase: str
) -> RestorePoint:
    """Raises `Refusal` unless the file of a restore can be read, and is of this environment."""
    file: Location = service.home / order.file
    if order.file.startswith(stored_backups.PREFIX):
        record, name = backend.records.record(environment), order.file.removeprefix(stored_backups.PREFIX)
        file, passphrase = await service.call(stored_backups.readable_backup, service, record, name)
    if order.volume:
        choice = VolumeChoice(order.volume, order.into)
        return await backend.restores.volume_point(file, known_passphrase(passphrase), choice)
    point = await backend.restores.restore_point(file, known_passphrase(passphrase), with_volumes=order.volumes)
    if point.environment != environment:
        raise Refusal(f"the file is of environment {point.environment}", where=environment)
    return replace(point, onto_draft=order.document is not None)
