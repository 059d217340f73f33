"""Creates the names of a cluster's machines from patterns.

The defaults are kube-1 for the first control plane and control-2 and up for others, kube-2 and up for workers, the
pool's name with a number for other pools, gateway-1 and up for gateways.
"""

from __future__ import annotations

import itertools
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass

from core.model.schema.cluster import KubernetesCluster
from core.model.schema.name_patterns import expand_pattern
from core.model.schema.node_groups import Gateways, Pool, Workers
from core.model.schema.role import Role


@dataclass(frozen=True, slots=True)
class MachineName:
    """A declared machine: `name` is also its host name, `index` its number within its group, starting at 1.

    `pool` is the name of its pool, empty for a group without a name.
    """

    name: str
    role: Role
    index: int
    pool: str = ""


def machines(cluster: KubernetesCluster) -> tuple[MachineName, ...]:
    """The machines for the cluster's current counts: control planes, workers by pool, gateways."""
    return _machines(cluster, largest=False)


def potential_machines(cluster: KubernetesCluster) -> tuple[MachineName, ...]:
    """The machines of the cluster at its maximum size."""
    return _machines(cluster, largest=True)


def _machines(cluster: KubernetesCluster, *, largest: bool) -> tuple[MachineName, ...]:
    def size(group: Workers | Gateways | Pool) -> int:
        return group.max if largest else group.count

    control, workers, gateways = cluster.control_plane, cluster.workers, cluster.gateways
    return (
        *_named(_control_plane_name(cluster), control.count, "control-plane", control.without),
        *_named(lambda n: expand_pattern(cluster.node_pattern, n + 1), size(workers), "worker", workers.without),
        *(machine for pool in cluster.pools for machine in _pool_machines(pool, size(pool))),
        *_named(lambda n: expand_pattern(cluster.gateway_pattern, n), size(gateways), "gateway", gateways.without),
    )


def _control_plane_name(cluster: KubernetesCluster) -> Callable[[int], str]:
    """The first control plane is named like a worker: it was the only one when the pattern was chosen."""
    return lambda n: expand_pattern(cluster.node_pattern if n == 1 else cluster.control_plane.pattern, n)


def _pool_machines(pool: Pool, size: int) -> Iterator[MachineName]:
    return _named(lambda n: expand_pattern(pool.pattern, n), size, "worker", pool.without, pool.name)


def _named(
    name: Callable[[int], str], size: int, role: Role, without: Sequence[str], pool: str = ""
) -> Iterator[MachineName]:
    """The first `size` machines of a group whose names may be used."""
    numbered = ((n, name(n)) for n in itertools.count(1))
    allowed = (MachineName(text, role, n, pool) for n, text in numbered if text not in without)
    return itertools.islice(allowed, size)
