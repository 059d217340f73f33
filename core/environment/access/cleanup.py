"""Removes an environment's containers and daemons from machines that continue to exist after leaving it."""

from __future__ import annotations

from core.cluster.templates import TEMPLATES
from core.engine.step import Report
from core.machines.settings.applying import apply_settings
from core.machines.settings.declared import Declared
from core.machines.settings.record import RECORD, parse_record
from core.machines.ssh.connection import Connection
from core.machines.ssh.connections import Connections
from core.model.checks.reserved_settings import RUNTIMES
from core.support.errors import Trouble
from core.workloads.docker.removal import remove_containers

_CONNECT_TIMEOUT = 20.0
"""Seconds to wait for a connection to the machine."""

_SCRIPT = TEMPLATES.joinpath("retire.sh").read_text(encoding="utf-8")
_REMOVE_BACKUPS = TEMPLATES.joinpath("remove-backups.sh").read_text(encoding="utf-8")


async def clean_up_machine(connections: Connections, environment: str, name: str, report: Report) -> None:
    """Remove the containers of a machine of the environment and its daemons, and undo its settings.

    A machine that cannot be reached is left unchanged, with a warning in the report.

    Raises:
        Trouble: a container is left, or a daemon cannot be stopped; the machine then keeps its mark.
    """
    try:
        connection = await connections.get(name)
        await connection.wait(_CONNECT_TIMEOUT)
    except Trouble as trouble:
        report(f"cannot connect to {name}, so its daemons and containers keep running: {trouble}", "warning")
        return
    # First: it may have frozen a container, and must not save a machine that is being emptied.
    await remove_backup_service(connection)
    await remove_containers(connection, environment, report)
    await _undo_settings(connection, report)
    await connection.run("sh -s", stdin=_SCRIPT, timeout=240)
    report(f"{name}: stopped the environment's daemons and deleted their state")


async def remove_backup_service(connection: Connection) -> None:
    """Remove the service for scheduled backups, if the machine has it; the bucket stays as it is."""
    await connection.run("sh -s", stdin=_REMOVE_BACKUPS, timeout=600)


async def _undo_settings(connection: Connection, report: Report) -> None:
    """Undo the machine's declared settings, if it has a record of any.

    Pods and daemons are removed first, since a declared unit may provide their disks, unless a declared file may be
    keeping their runtime from starting.
    """
    if (record := await connection.read(RECORD)) is None:
        return
    if parse_record(connection.name, record).restarts.isdisjoint(RUNTIMES):
        await connection.run("sh -s keep-mark", stdin=_SCRIPT, timeout=240)
    await apply_settings(connection, Declared(), report)
