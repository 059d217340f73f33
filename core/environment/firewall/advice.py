"""What a plan says of a firewall: what it opens and closes."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from ipaddress import ip_address, ip_network

from core.agent.gateway.objects import service_of
from core.cluster.context import ClusterContext
from core.cluster.firewall.listeners import Listeners
from core.cluster.firewall.rules import API, DECLARED, SSH, OpenPorts, Rules
from core.cluster.plan.served_ports import served_ports
from core.model.audience import Audience, admitted_sources
from core.model.ports.opening import ANYWHERE, CONTROL_PLANES, GATEWAYS, HOST, MACHINES, Opening, newly_open
from core.model.schema.strings import is_address
from core.providers.machine_context import Node

Ports = Mapping[tuple[str, int], str]
"""What has each port, by protocol and number."""

_PLACES = {SSH: MACHINES, API: CONTROL_PLANES, DECLARED: MACHINES}
_DHCP = (("udp", 68), ("udp", 546))
_OF_THE_SYSTEM = ("systemd-", "avahi-daemon", "chronyd", "ntpd")
"""Most machines come with these, as clients. The kernel cuts the name of a program after 15 characters."""
_OF_NODES = ("haproxy", "kube", "etcd", "containerd", "calico", "bird", "flanneld")
"""Gondolier's own; the ports of HAProxy are named after their Services."""


def opened(audience: Audience, before: Sequence[OpenPorts], after: Sequence[OpenPorts]) -> tuple[Opening, ...]:
    """What the new rules open to others than the environment's machines, except what the provider decides on."""
    earlier = [_opening(audience, row) for row in before]
    rows = (row for row in after if row.sources and not row.is_up_to_provider)
    return tuple(
        replace(new, what=row.purpose) for row in rows for new in newly_open(earlier, [_opening(audience, row)])
    )


def _opening(audience: Audience, row: OpenPorts) -> Opening:
    """Without a name, as a port stays open when another application gets it."""
    where = _PLACES.get(row.purpose) or (GATEWAYS if audience.has_gateways else HOST)
    sources = admitted_sources(audience.other if row.purpose in _PLACES else audience.public, row.sources)
    last = row.last if row.last != row.first else None
    return Opening("", row.protocol.upper(), row.first, where, audience.place, sources, last_port=last)


def everything(place: str) -> Opening:
    """What the removal of a firewall opens."""
    return Opening(f"every port of {place}", "", None, MACHINES, place, (ANYWHERE,))


def closed(ports: Ports, before: Sequence[OpenPorts] | None, rules: Rules) -> Ports:
    """Those of the ports that the rules close; `before` is None if the machine has no firewall yet.

    A port that the document has published, and does not any more, is nobody else's.
    """
    inside = rules.cluster.traffic if rules.cluster else ()
    of_cluster = [OpenPorts("", row.protocol, row.first, row.last, ()) for row in inside if row.first and row.last]
    return {
        key: user
        for key, user in sorted(ports.items())
        if before is None or any(row.has(*key) for row in before if row.purpose == DECLARED)
        if not any(row.has(*key) for row in (*rules.open_ports, *of_cluster))
    }


def of_other_programs(listeners: Listeners, *, is_node: bool) -> Ports:
    exempt = (*_OF_THE_SYSTEM, *(_OF_NODES if is_node else ()))
    return {key: name for key, name in listeners.programs.items() if key not in _DHCP and not name.startswith(exempt)}


async def service_ports(cluster: ClusterContext, node: Node) -> Ports:
    """The ports that Services have on a node, most of which have no socket. Nobody uses a load balancer's node port."""
    services = [service_of(dict(item)) for item in await cluster.listed("/api/v1/services")]
    of_nodes = (each for each in services if not each.load_balancer)
    served = await served_ports(cluster, node) if node.is_gateway else {}
    return {
        **{(kind.lower(), port): f"the node port of {each}" for each in of_nodes for port, kind in each.node_ports},
        **{(protocol.lower(), port): service for (protocol, port), service in served.items()},
    }


def is_shut_out(client: str, rules: Rules) -> bool:
    """Whether this address is none of those that may use SSH."""
    sources = [*rules.machines, *(source for row in rules.own if row.purpose == SSH for source in row.sources)]
    address = ip_address(client) if is_address(client) else None
    return address is not None and not address.is_loopback and not any(address in ip_network(s) for s in sources)
