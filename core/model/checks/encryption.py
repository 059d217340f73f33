"""A cluster whose nodes may talk over the internet has to say whether that is encrypted."""

from __future__ import annotations

from collections.abc import Iterator

from core.model.contradiction import Contradiction
from core.model.schema.cluster import KubernetesCluster
from core.model.schema.declaration import Declaration, declared_machines
from core.model.schema.providers import Inventory
from core.model.schema.strings import is_address, is_public

_NODE_ROLES = {"control-plane", "worker", "gateway"}


def undecided_encryption(declaration: Declaration) -> Iterator[Contradiction]:
    """Only new documents are refused for this: a stored one must still open."""
    if not (isinstance(declaration.provider, Inventory) and (public := _public_addresses(declaration.provider))):
        return
    machines = declared_machines(declaration)
    for index, cluster in enumerate(declaration.components):
        is_undecided = isinstance(cluster, KubernetesCluster) and "wireguard" not in cluster.model_fields_set
        if is_undecided and len(machines[cluster.name]) > 1:
            actual = f"no value, although nodes talk over {public[0]}, which may be public"
            allowed = "true to encrypt the traffic between them, or false to send it in clear text"
            yield Contradiction(("components", index, "wireguard"), actual, allowed, (("provider", "machines"),))


def _public_addresses(inventory: Inventory) -> list[str]:
    """A name with a dot may well be public; one without is an alias or a neighbour's."""
    nodes = (machine for machine in inventory.machines if not machine.roles or _NODE_ROLES & set(machine.roles))
    hosts = (machine.node_address or machine.address for machine in nodes)
    return [host for host in hosts if (is_public(host) if is_address(host) else "." in host)]
