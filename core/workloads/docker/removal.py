"""Removes an environment's containers and network from a machine that is kept.

It uses the engine's API, because the machine may have no client: Debian 13's docker.io only recommends one.
"""

from __future__ import annotations

import asyncio

from core.engine.step import Report
from core.machines import agent
from core.machines.facts import gather, gather_host
from core.machines.ssh.connection import Connection
from core.machines.ssh.errors import last_lines
from core.machines.state import DesiredState, Unit
from core.machines.unit_actions import start_command
from core.support.errors import Trouble
from core.workloads.docker import labels
from core.workloads.docker.engine import Engine, open_engine
from core.workloads.docker.network import is_unlabelled

_UNIT = "docker.service"


async def remove_containers(connection: Connection, environment: str, report: Report) -> None:
    """Remove the environment's containers, and its network unless others use it; named volumes stay.

    Raises:
        Trouble: a container is left, or the engine does not start.
    """
    if not await _wake_engine(connection):
        return
    async with open_engine(connection) as engine:
        containers = await engine.containers_of(environment, runs=True)
        await asyncio.gather(*(engine.remove(container.id, container.name) for container in containers))
        if left := ", ".join(container.name for container in await engine.containers_of(environment, runs=True)):
            fix = "see `journalctl -u docker` there, then try again"
            raise Trouble(f"Docker has not removed the containers {left}", where=connection.name, fix=fix)
        await _remove_network(engine, environment)
    for container in containers:
        report(f"container {container.name} removed from {connection.name}")


async def _wake_engine(connection: Connection) -> bool:
    """Make the engine available if necessary; returns whether there is one to ask.

    A stopped engine is started if it has containers, which would otherwise come back when it next starts.
    """
    wanted = DesiredState(packages=(agent.PACKAGE,), units=(Unit(_UNIT),))
    facts, host = await asyncio.gather(gather(connection, wanted), gather_host(connection))
    unit = facts.units[_UNIT]
    if unit.load == "not-found":
        return False
    if not host.hosts:
        # A deployment that failed early may not have installed the relay.
        return unit.active == "active" and (connection.access.user == "root" or agent.PACKAGE in facts.packages)
    started = await connection.run(start_command(_UNIT), check=False, timeout=120)
    if started.status:
        what = f"its containers cannot be removed, because Docker does not start: {last_lines(started.stderr, 2)}"
        raise Trouble(what, where=connection.name, fix="see `journalctl -u docker` there, then try again")
    return True


async def _remove_network(engine: Engine, environment: str) -> None:
    network = (await engine.networks()).get(labels.NETWORK)
    if network is None or await engine.containers_in(network["Id"]):
        return
    if (network.get("Labels") or {}).get(labels.ENVIRONMENT) == environment or is_unlabelled(network):
        await engine.remove_network(network["Id"])
