"""Removes the cluster's daemons from machines that continue to exist after leaving it."""

from __future__ import annotations

import shlex

from core.cluster.templates import TEMPLATES
from core.engine.step import Report
from core.machines.ssh.connections import Connections
from core.support.errors import Trouble

_CONNECT_TIMEOUT = 20.0
"""Seconds to wait for a connection to the machine."""

_SCRIPT = TEMPLATES.joinpath("retire.sh").read_text(encoding="utf-8")


async def clean_up_machine(connections: Connections, environment: str, name: str, report: Report) -> None:
    """Stop the daemons on a machine of the environment, and remove their configuration and state.

    A machine that cannot be reached is left unchanged, with a warning in the report.

    Raises:
        Trouble: a daemon cannot be stopped.
    """
    try:
        connection = await connections.get(name)
        await connection.wait(_CONNECT_TIMEOUT)
    except Trouble as trouble:
        report(f"cannot connect to {name}, so its daemons keep running: {trouble}", "warning")
        return
    await connection.run(f"sh -s {shlex.quote(environment)}", stdin=_SCRIPT, timeout=180)
    report(f"{name}: stopped the cluster's daemons and deleted their state")
