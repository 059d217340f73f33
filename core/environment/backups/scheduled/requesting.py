"""Has the machines write a backup now, as they do on their schedule, and waits for it."""

from __future__ import annotations

import asyncio
import time
from datetime import UTC, datetime

from core.agent.backups.settings import REQUEST
from core.agent.backups.status import BackupStatus
from core.engine.step import Report
from core.environment.backups.scheduled.machine_status import read_status, read_statuses
from core.environment.backups.scheduled.repositories import backups_of
from core.environment.backups.scheduled.savers import savers
from core.environment.backups.scheduled.service import UNIT
from core.environment.context import EnvironmentContext
from core.machines.ssh.connection import Connection
from core.machines.state import File
from core.support.errors import Refusal, Trouble

_PAUSE = 0.5
_STOPPED_LOOKS = 30
"""How often in a row the service may be found not running; systemd starts it again within seconds."""


async def request_backup(context: EnvironmentContext, component: str, report: Report) -> str:
    """Have all machines of an observed environment, or those of one component, write their parts; returns the name.

    Raises:
        Refusal: no machine is able to.
        Trouble: a machine has failed; the others have finished.
    """
    statuses, names = await read_statuses(context), _machines(context, component)
    failures = {name: "it does not answer" for name in names if name not in statuses}
    failures |= {name: "it has no service for that" for name in names if name in statuses and not statuses[name]}
    if not (able := {name: status for name in names if (status := statuses.get(name))}):
        what = f"no machine can write a backup: {_describe(failures) or 'there is none'}"
        raise Refusal(what, where=context.name, fix=f"`gondolier status {context.name}` says more")
    # Later than all that the machines have, whatever their clocks say.
    moment = int(max(time.time(), *(max(status.saved, status.requested) + 1 for status in able.values())))
    outcomes = await asyncio.gather(*(_failure_of(context, name, moment, report) for name in able))
    if failures := failures | {name: failure for name, failure in zip(able, outcomes, strict=True) if failure}:
        raise Trouble(f"the backup lacks the present data of {_describe(failures)}", where=context.name)
    return f"{backups_of(context.declared).bucket}/{context.name}-{datetime.fromtimestamp(moment, UTC):%Y%m%dT%H%M%SZ}"


def _machines(context: EnvironmentContext, component: str) -> list[str]:
    return [node.name for site, node in savers(context) if component in ("", site.component)]


def _describe(failures: dict[str, str]) -> str:
    return "; ".join(f"{machine}: {failure}" for machine, failure in failures.items())


async def _failure_of(context: EnvironmentContext, machine: str, moment: int, report: Report) -> str:
    """Why a machine has not written its part, "" if it has."""
    try:
        connection = await context.connections.get(machine)
        await connection.put(File(REQUEST, f"{moment}\n".encode()))
        report(f"{machine} is writing its part")
        status = await _outcome(connection, moment)
    except Trouble as trouble:
        return str(Trouble(trouble.what, fix=trouble.fix))
    for volume, reason in status.omitted.items():
        report(f"{volume} is not in the backup: {reason}", "warning")
    report(f"{machine} has written its part")
    return ""


async def _outcome(connection: Connection, moment: int) -> BackupStatus:
    """The status once the part is complete. Nothing limits the wait while the service runs: data may be large."""
    stopped = 0
    while stopped < _STOPPED_LOOKS:
        await asyncio.sleep(_PAUSE)
        status = await read_status(connection) or BackupStatus()
        if status.requested >= moment:
            if status.failure:
                raise Trouble(status.failure)
            return status
        is_active = not (await connection.run(f"systemctl is-active {UNIT}", check=False)).status
        stopped = 0 if is_active else stopped + 1
    # Served later, it would give newer data the time of this backup.
    await connection.run(f"rm -f {REQUEST}")
    raise Trouble(f"{UNIT} does not run", fix="deploy the environment to start it")
