"""The machines of a cluster, derived from its spec and from the machines that exist."""

from __future__ import annotations

import ipaddress
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass

from core.model.schema.role import Role
from core.providers.machine_context import Node

__all__ = ["Layout", "Node", "Role", "assign_addresses", "free_addresses"]


@dataclass(frozen=True, slots=True)
class Layout:
    """The desired nodes, in the order in which they become etcd voters, and the nodes to remove, last one first.

    `undeclared` are the names of those `nodes` that only stay for now. The `stand_in` is a worker among them
    that is there only while another is replaced.
    """

    nodes: tuple[Node, ...]
    leaving: tuple[Node, ...] = ()
    undeclared: frozenset[str] = frozenset()
    stand_in: str = ""

    def with_stand_in(self, node: Node) -> Layout:
        """The layout with this worker as its stand-in, which therefore does not leave."""
        leaving = tuple(other for other in self.leaving if other.name != node.name)
        return Layout((*self.nodes, node), leaving, self.undeclared, node.name)

    def keeping(self, existing: Collection[str]) -> Layout:
        """The layout without removals: leaving nodes whose machines exist stay, after the others of their role."""
        nodes, staying = list(self.nodes), [node for node in reversed(self.leaving) if node.name in existing]
        for node in staying:
            positions = [position for position, peer in enumerate(nodes, start=1) if peer.role == node.role]
            nodes.insert(max(positions, default=len(nodes)), node)
        return Layout(tuple(nodes), undeclared=frozenset(node.name for node in staying))

    @property
    def control_planes(self) -> tuple[Node, ...]:
        return self.of("control-plane")

    @property
    def api_servers(self) -> tuple[Node, ...]:
        """The nodes that may have an API server: the control planes, and those that leave."""
        return (*self.control_planes, *(node for node in self.leaving if node.is_control_plane))

    def of(self, role: Role) -> tuple[Node, ...]:
        """The nodes that have this role, whatever others they have."""
        return tuple(node for node in self.nodes if role in node.roles)

    def node(self, name: str) -> Node:
        """The desired or leaving node with this name. Raises KeyError."""
        for node in (*self.nodes, *self.leaving):
            if node.name == name:
                return node
        raise KeyError(name)


def free_addresses(subnet: str, used: Collection[str], first: int = 11) -> Iterable[str]:
    """The subnet's unused addresses, starting with its host number `first`, lowest first."""
    network = ipaddress.ip_network(subnet)
    for number in range(first, network.num_addresses - 1):
        address = str(network[number])
        if address not in used:
            yield address


def assign_addresses(names: Iterable[str], assigned: Mapping[str, str], subnet: str) -> dict[str, str]:
    """An address for every name: the known one, else the lowest free one, in the order of `names`."""
    free = iter(free_addresses(subnet, set(assigned.values())))
    return {name: assigned.get(name) or next(free) for name in names}
