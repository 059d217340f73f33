"""The names of all machines that a declaration can have, and the fields that they come from."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import groupby
from typing import TYPE_CHECKING

from core.model.base import Path
from core.model.schema.cluster import KubernetesCluster
from core.model.schema.host import DockerStandaloneHost
from core.model.schema.naming import MachineName, potential_machines

if TYPE_CHECKING:
    from core.model.schema.declaration import Declaration


def pattern_paths(*paths: Path) -> tuple[Path, ...]:
    """The paths of these patterns and of the other fields that determine machine names."""
    others = (("workers", "max"), ("gateways", "max"), ("node_pattern",), ("gateway_pattern",), ("name",))
    return (*paths, *((*path[:2], *other) for path in paths for other in others))


def declared_machines(declaration: Declaration) -> Iterator[tuple[Path, str, tuple[str, ...]]]:
    for index, part in enumerate(declaration.components):
        here: Path = ("components", index)
        if isinstance(part, KubernetesCluster):
            # Collisions between a cluster's own patterns are reported by the cluster's checks.
            names = {machine.name: (*here, *_pattern_field(part, machine)) for machine in potential_machines(part)}
            for path, found in groupby(names, names.__getitem__):
                yield path, part.name, tuple(found)
        elif isinstance(part, DockerStandaloneHost):
            yield (*here, "hostname"), part.name, (part.machine,)


def _pattern_field(cluster: KubernetesCluster, machine: MachineName) -> Path:
    """The field with the pattern of a machine's name."""
    if machine.pool:
        return "pools", [pool.name for pool in cluster.pools].index(machine.pool), "pattern"
    return ("gateway_pattern",) if machine.role == "gateway" else ("node_pattern",)
