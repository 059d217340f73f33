"""The names that `repair.exempt` takes: those of nodes and pools, and the names and addresses in an inventory."""

from __future__ import annotations

from collections.abc import Iterator

from core.model.base import suggestion
from core.model.contradiction import Contradiction
from core.model.schema.cluster import KubernetesCluster
from core.model.schema.declaration import Declaration
from core.model.schema.machine_names import potential_machines
from core.model.schema.providers import Inventory

_MOST_LISTED = 12
_NO_NODE = {"jump", "docker-host"}


def names_of(declaration: Declaration, cluster: KubernetesCluster, machine: str, host: str | None) -> set[str]:
    """All names that exempt a machine; `host` is its id at the provider."""
    pools = {each.pool for each in potential_machines(cluster) if each.name == machine and each.pool}
    return {machine, *pools, *_inventory_names(declaration).get(host or "", ())}


def unknown_exemptions(declaration: Declaration) -> Iterator[Contradiction]:
    """The entries that no machine can have. Only new documents are refused for them: 0.4.0 has stored any name."""
    for index, cluster in enumerate(declaration.components):
        if isinstance(cluster, KubernetesCluster) and cluster.repair:
            known = _possible_names(declaration, cluster)
            for position, name in enumerate(cluster.repair.exempt):
                if name not in known:
                    path = ("components", index, "repair", "exempt", position)
                    yield Contradiction(path, f'"{name}"', _allowed(name, cluster, known))


def exemption_warnings(declaration: Declaration) -> list[str]:
    """What a stored document gets instead of a refusal."""
    mistakes = unknown_exemptions(declaration)
    return [f"{each.found} in `repair.exempt` exempts nothing; allowed: {each.allowed}" for each in mistakes]


def _allowed(name: str, cluster: KubernetesCluster, known: list[str]) -> str:
    listed = ", ".join([*known[:_MOST_LISTED], *["…"] * (len(known) > _MOST_LISTED)])
    return f"a machine or pool of {cluster.name}: {listed}{suggestion(name, known)}"


def _possible_names(declaration: Declaration, cluster: KubernetesCluster) -> list[str]:
    """With the names in `without`, where `remove-node` puts a machine that may be exempt."""
    groups = (cluster.control_plane, cluster.workers, *cluster.pools, cluster.gateways)
    hosts = _inventory_names(declaration)
    names = [*hosts, *(pool.name for pool in cluster.pools), *(each.name for each in potential_machines(cluster))]
    further = [*(name for own in hosts.values() for name in own), *(name for each in groups for name in each.without)]
    return [*dict.fromkeys([*names, *further])]


def _inventory_names(declaration: Declaration) -> dict[str, list[str]]:
    """The name and addresses of each machine that can be a node, by its label."""
    provider = declaration.provider
    return {
        machine.label: [name for name in (machine.name, machine.address, machine.node_address) if name]
        for machine in (provider.machines if isinstance(provider, Inventory) else ())
        if not (machine.roles and _NO_NODE.issuperset(machine.roles))
    }
