"""The step in which control planes that have stood in for gateways stop publishing ports."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from core.cluster.context import ClusterContext
from core.cluster.daemons.gateway import AGENT_STOPPED, CONFIGURATION, NO_GATEWAY
from core.cluster.daemons.shared_address import NO_SHARED_ADDRESS
from core.cluster.health.conditions import read_gateway
from core.cluster.spec.certificates import delete_leaf
from core.cluster.spec.layout import Node
from core.cluster.waiting import wait_until_done
from core.engine.step import Change, Report, Step
from core.machines.apply_state import apply_state
from core.machines.facts import gather
from core.machines.ssh.connection import Connection
from core.machines.state import DesiredState
from core.model.phases import Phase

_TRACE = DesiredState(absent=(CONFIGURATION,))
"""This file tells a former gateway from a control plane with a user's HAProxy, so it is removed last."""

_DELETE_RULES = "/usr/sbin/nft 'add table inet gondolier_gateway; delete table inet gondolier_gateway'"
"""The command that deletes the gateway's table. It adds it first, as only an existing one can be deleted.

Source: nft(8), "Tables".
"""


def former_gateways_step(context: ClusterContext) -> Step:
    """Remove keepalived, HAProxy and its agent from the control planes, once all gateways serve."""

    async def probe() -> Sequence[Change]:
        return [Change("delete", f"role gateway of {node.name}") for node in await former_gateways(context)]

    async def apply(_: Sequence[Change], report: Report) -> None:
        await wait_until_done(partial(_not_serving, context), report)
        nodes = await former_gateways(context)
        # The shared address must be on a gateway that stays before any HAProxy stops.
        for node in nodes:
            await _apply(context, node, NO_SHARED_ADDRESS, report)
        for node in nodes:
            await _retire(context, node, report)

    return context.step(Phase.FORMER_GATEWAYS, "stop publishing ports on the control planes", probe, apply)


async def former_gateways(context: ClusterContext) -> list[Node]:
    """The control planes that answer and still have the agent."""
    nodes = (
        node
        for node in context.blueprint.layout.control_planes
        if node.name in context.boot_ids and context.exists(node)
    )
    return [node for node in nodes if await has_gateway_agent(await context.connect(node))]


async def has_gateway_agent(connection: Connection) -> bool:
    return CONFIGURATION in (await gather(connection, _TRACE)).paths


async def _not_serving(context: ClusterContext) -> list[Change]:
    states = {node.name: await read_gateway(context, node) for node in context.blueprint.layout.of("gateway")}
    return [Change("wait", f"gateway {name}", after=state.problem) for name, state in states.items() if state.problem]


async def _retire(context: ClusterContext, node: Node, report: Report) -> None:
    await _apply(context, node, AGENT_STOPPED, report)
    await _apply(context, node, NO_GATEWAY, report)
    await (await context.connect(node)).run(_DELETE_RULES)
    delete_leaf(context.blueprint.pki, f"gateway-{node.name}")
    await _apply(context, node, _TRACE, report)
    report(f"{node.name} is no longer a gateway")


async def _apply(context: ClusterContext, node: Node, state: DesiredState, report: Report) -> None:
    connection = await context.connect(node)
    await apply_state(connection, state, await gather(connection, state), context.artifacts, report)
