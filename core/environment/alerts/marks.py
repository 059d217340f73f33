"""Holds back the machines' alerts and backups by touching files repeatedly, so they resume if this program dies."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager, suppress

from core.agent.alerts.settings import RUN_MARK, SERVER_MARK
from core.agent.backups import settings as backup
from core.environment.context import EnvironmentContext, MachineOwner
from core.model.schema.duties import Alerts
from core.store.secrets import read_secret_url
from core.support.errors import Trouble

_DELAY, _PAUSE, _TIMEOUT = 2.0, 8.0, 5.0
"""Seconds before the first mark, so that a refused run leaves none; between two marks; and for a command."""

_log = logging.getLogger(__name__)


@asynccontextmanager
async def marking_run(context: EnvironmentContext) -> AsyncIterator[None]:
    """While this lasts, the machines raise no alarm, since a run reports downtime, and begin no scheduled backup."""
    marked: set[tuple[str, str]] = set()

    async def keep_marked(machine: str, mark: str) -> None:
        await asyncio.sleep(_DELAY)
        while True:
            marked.add((machine, mark))
            await _run(context, machine, f"touch {mark}")
            await asyncio.sleep(_PAUSE)

    tasks = [asyncio.create_task(keep_marked(*place)) for place in _run_marks(context)]
    try:
        yield
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)
        await _unmark(context, marked)


async def _unmark(context: EnvironmentContext, marked: set[tuple[str, str]]) -> None:
    remaining = marked.intersection(_run_marks(context))
    with suppress(TimeoutError):
        async with asyncio.timeout(_TIMEOUT):
            await asyncio.gather(*(_run(context, machine, f"rm -f {mark}") for machine, mark in remaining))


def _run_marks(context: EnvironmentContext) -> list[tuple[str, str]]:
    """The recorded machines that heed a mark, each with its path."""
    records = context.store.machines.list(context.name) if context.declared.backups else ()
    savers = [(record.name, backup.RUN_MARK) for record in records if record.role != "gateway" and record.address]
    return [*((machine, RUN_MARK) for machine in _senders(context, lambda _: True)), *savers]


async def mark_served(context: EnvironmentContext, webhook: str) -> None:
    """Tell the machines that post to a server's own `webhook` that the server does it for now."""
    senders = _senders(context, lambda alerts: bool(alerts.webhook and read_secret_url(alerts.webhook) == webhook))
    await asyncio.gather(*(_run(context, machine, f"touch {SERVER_MARK}") for machine in senders))


def _senders(context: EnvironmentContext, matches: Callable[[Alerts], bool]) -> list[str]:
    """The recorded machines that may send alerts."""
    declared: list[MachineOwner] = [*context.declared.clusters(), *context.declared.hosts()]
    names = {component.name for component in declared if component.alerts and matches(component.alerts)}
    records = context.store.machines.list(context.name) if names else ()
    senders = (record for record in records if record.role in ("control-plane", "docker-host") and record.address)
    return [record.name for record in senders if record.component in names]


async def _run(context: EnvironmentContext, machine: str, command: str) -> None:
    """A machine that cannot be marked is down or has no agent yet; at worst it sends an event too many."""
    try:
        connection = await context.connections.get(machine)
        await connection.run(command, timeout=_TIMEOUT)
    except (Trouble, OSError) as trouble:
        _log.debug("%s: `%s` failed: %s", machine, command, trouble)
