"""The first part of a status: which machines answer, and how their daemons and disks are doing.

The components' contexts keep the result, so that no later check waits for what is known to give no answer.
"""

from __future__ import annotations

import asyncio
from contextlib import suppress
from functools import partial

from core.agent.common.disk_space import HOST_PATHS, NODE_PATHS
from core.cluster.context import ClusterContext
from core.cluster.health.daemons import node_daemons
from core.environment.backups.scheduled.savers import savers
from core.environment.backups.scheduled.service import UNIT
from core.environment.context import EnvironmentContext
from core.environment.docker_hosts.engine import host_daemons
from core.environment.host_context import HostContext
from core.environment.kinds.probing import PROBE_TIMEOUT
from core.kube.client.embedded_kubeconfig import API_PORT
from core.machines.observed import HostFacts
from core.machines.ssh.connection import Connection
from core.machines.ssh.silence import RollCall, Silent
from core.machines.vitals import Daemon, Vitals, examine
from core.providers.machine_context import MachineContext, Node, host_facts
from core.support.errors import Trouble, Unreachable

_KNOCK_DELAY = 0.5
"""Seconds without a control plane's facts after which the port of its API server is tried."""


async def call_roll(context: EnvironmentContext) -> None:
    """Observe the environment for a status."""
    await context.observe(ask=partial(_ask, context, RollCall()))


async def _ask(context: EnvironmentContext, roll_call: RollCall, owner: MachineContext, node: Node) -> HostFacts:
    is_api = isinstance(owner, ClusterContext) and node.is_control_plane
    knock = asyncio.create_task(_knock(context, node)) if is_api else None
    try:
        connection = await owner.connect(node)
        facts, owner.vitals[node.name] = await roll_call.answer(connection, _read(context, owner, node, connection))
    except (Trouble, TimeoutError) as error:
        late = Unreachable(f"no answer within {PROBE_TIMEOUT:.0f} s", where=node.name)
        owner.unanswered[node.name] = error if isinstance(error, Trouble) else late
        if knock and knock.done() and knock.result() and isinstance(error, Silent):
            owner.unanswered[node.name] = Unreachable("its SSH port does not answer", where=node.name)
        raise
    finally:
        if knock:
            knock.cancel()
    return facts


async def _read(
    context: EnvironmentContext, owner: MachineContext, node: Node, connection: Connection
) -> tuple[HostFacts, Vitals]:
    vitals = asyncio.create_task(_examine(context, owner, node, connection))
    try:
        return await host_facts(PROBE_TIMEOUT, owner, node), await vitals
    finally:
        vitals.cancel()


async def _examine(context: EnvironmentContext, owner: MachineContext, node: Node, connection: Connection) -> Vitals:
    saving = [Daemon(UNIT, is_optional=True) for _, saver in savers(context) if saver.name == node.name]
    if isinstance(owner, HostContext):
        return await examine(connection, [*host_daemons(owner.host), *saving], HOST_PATHS)
    if isinstance(owner, ClusterContext) and node in owner.blueprint.layout.nodes:
        return await examine(connection, [*node_daemons(owner.blueprint, node), *saving], NODE_PATHS)
    return Vitals()


async def _knock(context: EnvironmentContext, node: Node) -> bool:
    """Whether a control plane's API port is open: a firewall may drop SSH alone. Behind a jump host, both use SSH."""
    await asyncio.sleep(_KNOCK_DELAY)
    with suppress(Trouble, OSError):
        if (access := context.machine_access.access(node.name)).jump is None:
            _, writer = await asyncio.open_connection(access.address, API_PORT)
            writer.close()
            return True
    return False
