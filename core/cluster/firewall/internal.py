"""Keeps machines outside the cluster from its pods, its Services and the pod network's tunnel.

A node forwards packets, so without these rules a neighbour needs only a route through it.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from functools import partial
from ipaddress import collapse_addresses, ip_network

from core.cluster.context import ClusterContext
from core.cluster.firewall.metadata import metadata_state
from core.cluster.firewall.tables import load_tables, table_state
from core.cluster.networks import network_of
from core.cluster.spec.blueprint import Blueprint
from core.engine.step import Step
from core.machines.state import DesiredState, combine
from core.model.phases import Phase
from core.model.schema.strings import is_address


def merged(networks: Iterable[str], version: int = 4) -> list[str]:
    """The networks and addresses of one IP version, in order and without the overlaps that nftables refuses."""
    of_version = [network for network in map(ip_network, networks) if network.version == version]
    collapsed = collapse_addresses(of_version)  # type: ignore[type-var]
    return [str(network if network.num_addresses > 1 else network[0]) for network in collapsed]


def member_addresses(blueprint: Blueprint) -> list[str]:
    """The addresses of the cluster's machines, also of those that leave.

    The public ones count, because a custom network may send from the interface of the default route.
    """
    public = (address for name, address in blueprint.floating.items() if name in blueprint.addresses)
    return list(filter(is_address, (*blueprint.addresses.values(), *public)))


def internal_state(blueprint: Blueprint) -> DesiredState:
    """The rules, which are the same on every node."""
    cluster, network = blueprint.cluster, network_of(blueprint)
    internal = table_state(
        "internal",
        cluster=cluster,
        admitted=merged([*member_addresses(blueprint), *cluster.internal_networks]),
        interfaces=network.interfaces,
        tunnel_ports=network.tunnel_ports,
    )
    return combine([internal, metadata_state(is_allowed=cluster.metadata_service)])


def internal_steps(context: ClusterContext) -> Iterator[Step]:
    """A step on each node, and another for the time when machines have left.

    A leaving machine has the first one, too: its pods still serve while a successor joins.
    """
    layout, state = context.blueprint.layout, partial(internal_state, context.blueprint)
    for node in (*layout.nodes, *(node for node in layout.leaving if node.name in context.boot_ids)):
        title = f"protect the pod network on {node.name}"
        yield context.state_step(Phase.INTERNAL, title, node, state, verify=load_tables)
    for node in layout.nodes if layout.leaving else ():
        title = f"close the pod network on {node.name} to former machines"
        yield context.state_step(Phase.INTERNAL_AFTER_REMOVAL, title, node, state, verify=load_tables)
