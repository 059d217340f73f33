"""Starts and follows the console's orders, and maps each action to the backend call that its process makes."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Mapping

from core.api.backend import BackendApi
from core.api.home import orders
from core.api.home.backups import RestorePoint, VolumeChoice
from core.api.home.foreground import Outcome
from core.api.home.maintenance import Retention
from core.api.home.orders import Order
from core.api.home.printer import Printer
from core.api.home.prompts import known_passphrase
from core.backend.runs.process import POLL_SECONDS, BackgroundProcess, background_process
from core.engine.consent import Consent
from core.engine.step import Level, Report
from core.store.buckets.path import location
from core.store.store import Store
from core.support.errors import Refusal


class Orders:
    """Implements `OrdersApi`."""

    def __init__(self, store: Store) -> None:
        self._store = store
        self._followed: dict[tuple[str, Order], BackgroundProcess] = {}

    async def run(self, environment: str, order: Order, printer: Printer) -> Outcome:
        if (environment, order) in self._followed:
            raise Refusal("this is already in progress", where=environment)
        with background_process(self._store, environment, order) as process:
            self._followed[environment, order] = process
            try:
                return await _follow(process, printer)
            finally:
                del self._followed[environment, order]

    async def cancel(self, environment: str, order: Order) -> None:
        if (environment, order) not in self._followed:
            raise Refusal("this is not in progress", where=environment)
        self._followed[environment, order].cancel()


async def _follow(process: BackgroundProcess, printer: Printer) -> Outcome:
    while True:
        # Check before reading, or the last lines of the report could be missed.
        has_ended = process.has_ended
        for line in process.new_lines():
            printer.line(*line)
        if has_ended:
            return process.outcome()
        await asyncio.sleep(POLL_SECONDS)


def _report_to(printer: Printer) -> Report:
    def report(text: str, level: Level = "info") -> None:
        printer.line("", "", level, text)

    return report


async def _request_backup(backend: BackendApi, environment: str, order: Order, printer: Printer) -> Outcome:
    return Outcome("succeeded", await backend.transfer.request_backup(environment, _report_to(printer)))


async def _backup(backend: BackendApi, environment: str, order: Order, printer: Printer) -> Outcome:
    passphrase = known_passphrase(order.passphrase.decode())
    target = f"{environment}/{order.target}".rstrip("/")
    written = await backend.transfer.backup(
        target, location(order.file), passphrase, _report_to(printer), with_volumes=order.volumes
    )
    return Outcome("succeeded", written.message, downtimes=written.downtimes)


async def _export(backend: BackendApi, environment: str, order: Order, printer: Printer) -> Outcome:
    passphrase = known_passphrase(order.passphrase.decode())
    return Outcome("succeeded", await backend.transfer.export(environment, location(order.file), passphrase))


async def _maintain(backend: BackendApi, environment: str, order: Order, printer: Printer) -> Outcome:
    return await backend.maintenance.maintain(environment, printer, Retention(*order.retention or ()))


async def _rotate(backend: BackendApi, environment: str, order: Order, printer: Printer) -> Outcome:
    return await backend.maintenance.rotate(environment, order.target, order.keys, printer)


async def _restore(backend: BackendApi, environment: str, order: Order, printer: Printer) -> Outcome:
    volume = VolumeChoice(order.volume, order.into) if order.volume else None
    point = RestorePoint(environment, location(order.file), order.volumes, order.passphrase.decode(), volume=volume)
    return await backend.restores.restore(point, printer, order.accepted, roll_back=order.roll_back)


async def _recover(backend: BackendApi, environment: str, order: Order, printer: Printer) -> Outcome:
    return await backend.restores.recover(environment, order.target, printer, order.accepted)


async def _move(backend: BackendApi, environment: str, order: Order, printer: Printer) -> Outcome:
    move = backend.team.move_to_server if order.action == orders.MOVE_TO_SERVER else backend.team.move_home
    return await move(environment, printer)


async def _deploy_plan(backend: BackendApi, environment: str, order: Order, printer: Printer) -> Outcome:
    assert order.plan is not None, "this order names its plan"
    consent = Consent(frozenset(order.accepted))
    return await backend.team.deploy_plan(environment, order.plan, printer, consent)


COMMANDS: Mapping[str, Callable[[BackendApi, str, Order, Printer], Awaitable[Outcome]]] = {
    orders.BACKUP: _backup,
    orders.REQUEST_BACKUP: _request_backup,
    orders.EXPORT: _export,
    orders.MAINTAIN: _maintain,
    orders.ROTATE: _rotate,
    orders.RESTORE: _restore,
    orders.RECOVER: _recover,
    orders.MOVE_TO_SERVER: _move,
    orders.MOVE_HOME: _move,
    orders.DEPLOY_PLAN: _deploy_plan,
}
"""The actions that run like a command: their process opens the backend with the home's login to a server, if any."""
