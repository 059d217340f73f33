"""The ports that a gateway serves now, and what a change of its `open_ports` does to them."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import replace

from core.agent.gateway.decisions import publications
from core.agent.gateway.objects import service_of
from core.cluster.context import ClusterContext
from core.cluster.daemons.gateway import CONFIGURATION, RESERVED_PORTS, STATUS
from core.cluster.firewall.rules import NAME as FIREWALL
from core.cluster.firewall.tables import table_path
from core.cluster.spec.layout import Node
from core.engine.step import Change, Loss, Step, closed_port
from core.model.audience import Audience
from core.model.phases import Phase
from core.model.ports.opening import GATEWAYS, Opening

Served = dict[tuple[str, int], str]
"""The Service that has each port, by protocol and number."""

_HAVING = ("served", "no endpoints")


async def served_ports(context: ClusterContext, node: Node) -> Served:
    """What the node's gateway agent has last reported."""
    status = await (await context.connect(node)).read(STATUS) if context.exists(node) else None
    rows = (row for row in json.loads(status or b"{}").get("services", ()) if row["state"] in _HAVING)
    return {(row["protocol"], row["port"]): f"Service {row['namespace']}/{row['name']}" for row in rows}


def with_served_ports(context: ClusterContext, audience: Audience, step: Step) -> Step:
    """The step, which names the ports that come and go if it configures a gateway."""
    if step.phase is not Phase.GATEWAY:
        return step
    node = next(node for node in context.blueprint.layout.nodes if node.name == step.target)

    async def with_ports(change: Change) -> Change:
        if (change.action, change.subject) != ("update", f"file {CONFIGURATION}"):
            return change
        opening, closing = await _differences(context, audience, node)
        return replace(change, opens=_openings(audience, opening), closes=_openings(audience, closing))

    async def probe() -> Sequence[Change]:
        return [await with_ports(change) for change in await step.probe()]

    async def losses() -> Sequence[Loss]:
        if not (audience.other and await _serves_unasked(context, node)):
            return ()
        text = "{} is no longer published at {}/{}; to keep that, add the port to `gateways.open_ports`"
        return [
            closed_port(context.name, node.name, port, protocol, text.format(service, port, protocol))
            for (protocol, port), service in (await _differences(context, audience, node))[1].items()
        ]

    return replace(step, probe=probe, losses=losses)


async def _serves_unasked(context: ClusterContext, node: Node) -> bool:
    """Up to 0.5.0, an agent served every Service of the namespace default, and only a firewall hid them."""
    if not context.exists(node):
        return False
    connection = await context.connect(node)
    configuration = await connection.read(CONFIGURATION)
    return bool(
        configuration and b'"open_ports"' not in configuration and not await connection.read(table_path(FIREWALL))
    )


async def _differences(context: ClusterContext, audience: Audience, node: Node) -> tuple[Served, Served]:
    """The ports of the existing Services that the node will newly serve, and those that it will serve no more."""
    services = [service_of(dict(item)) for item in await context.listed("/api/v1/services")]
    decided = publications(services, (), RESERVED_PORTS, (), audience.is_balancing, open_ports=audience.open_ports)
    wanted = {(each.protocol, each.port): f"Service {each.namespace}/{each.name}" for each in decided if each.has_port}
    existing = {f"Service {each.namespace}/{each.name}" for each in services if not each.classed}
    served = await served_ports(context, node)
    opening = {
        key: name for key, name in wanted.items() if key not in served and f"{key[1]}/{key[0]}" in audience.open_ports
    }
    return opening, {key: name for key, name in served.items() if key not in wanted and name in existing}


def _openings(audience: Audience, ports: Served) -> tuple[Opening, ...]:
    return tuple(
        Opening(service, protocol, port, GATEWAYS, audience.place, sources, port)
        for (protocol, port), service in sorted(ports.items())
        if (sources := audience.at_gateways(port, protocol))
    )
