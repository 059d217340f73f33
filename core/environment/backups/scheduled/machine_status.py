"""What the machines say of their scheduled backups, and the condition that follows from it."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator, Mapping
from contextlib import suppress

from core.agent.backups.settings import STATUS
from core.agent.backups.status import BackupStatus, backup_problem, clock, decode_status
from core.api.health import BACKUPS_ON_SCHEDULE
from core.api.status import ConditionStatus
from core.environment.backups.scheduled.savers import savers
from core.environment.context import EnvironmentContext
from core.machines.ssh.connection import Connection
from core.support.errors import Trouble

_TIMEOUT = 5.0

Statuses = Mapping[str, BackupStatus | None]
"""By machine; None for one that has no status. One that has not answered is left out."""


async def read_status(connection: Connection) -> BackupStatus | None:
    """A machine's status, None if the service has written none. Raises `Trouble` if it cannot be read."""
    return decode_status((await connection.read(STATUS) or b"").decode(errors="replace"))


async def read_statuses(context: EnvironmentContext) -> Statuses:
    """The statuses of an observed environment's machines; none without `backups`."""
    statuses: dict[str, BackupStatus | None] = {}

    async def read(machine: str) -> None:
        with suppress(Trouble, OSError):
            async with asyncio.timeout(_TIMEOUT):
                statuses[machine] = await read_status(await context.connections.get(machine))

    names = [node.name for _, node in savers(context) if node.name in context.facts]
    await asyncio.gather(*map(read, names))
    return {name: statuses[name] for name in names if name in statuses}


def schedule_conditions(context: EnvironmentContext, statuses: Statuses, now: float) -> tuple[ConditionStatus, ...]:
    """The condition `BackupsOnSchedule`, for an environment whose machines write backups."""
    if not (expected := [node.name for _, node in savers(context)]):
        return ()
    if problems := list(_problems(context.name, statuses, now)):
        return (ConditionStatus(BACKUPS_ON_SCHEDULE, "False", problems[0][0], "; ".join(text for _, text in problems)),)
    if unread := [name for name in expected if name not in statuses]:
        unknown = ConditionStatus(
            BACKUPS_ON_SCHEDULE, "Unknown", "CannotLook", f"{', '.join(unread)}: the backups cannot be checked"
        )
        # A machine that does not answer at all has a condition of its own, which names the cause.
        return (unknown,) if context.facts.keys() >= {*unread} else ()
    known = [status for status in statuses.values() if status]
    saved, due = min(status.saved for status in known), min(status.due for status in known)
    last = f"the last backup of all machines is of {clock(saved)}" if saved else "no backup of all machines exists yet"
    return (ConditionStatus(BACKUPS_ON_SCHEDULE, "True", "OnSchedule", f"{last}; the next is of {clock(due)}"),)


def _problems(environment: str, statuses: Statuses, now: float) -> Iterator[tuple[str, str]]:
    """The reason and the text of each problem."""
    for machine, status in statuses.items():
        if status is None:
            yield "NotSetUp", f"{machine} writes no backups; `gondolier deploy {environment}` sets that up"
        elif problem := backup_problem(status, now):
            yield "Failed" if status.failure else "Late", f"{machine}: {problem}"
        elif status.retention:
            yield "NotPruned", f"{machine}: old backups are not deleted: {status.retention}"
