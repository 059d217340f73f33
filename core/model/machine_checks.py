"""Checks across the machines of all components: unique names, and enough addresses in the subnet."""

from __future__ import annotations

from collections.abc import Iterator
from ipaddress import IPv4Network
from itertools import groupby
from typing import TYPE_CHECKING

from core.model.base import Path
from core.model.cluster import KubernetesCluster
from core.model.contradiction import Contradiction
from core.model.host import DockerStandaloneHost
from core.model.naming import MachineName, potential_machines

if TYPE_CHECKING:
    from core.model.declaration import Declaration


def machine_name_contradictions(declaration: Declaration) -> Iterator[Contradiction]:
    """Machine names must be unique, as machines share one network; clusters count with their maximum size."""
    first: dict[str, tuple[Path, str]] = {}
    for path, owner, names in _machines(declaration):
        taken = next((name for name in names if name in first), None)
        if taken is not None:
            where, other = first[taken]
            found = f"machine name {taken}, which {other} already uses"
            allowed = "unique machine names: change the pattern or hostname of one of them"
            yield Contradiction(path, found, allowed, _pattern_paths(path, where))
        for name in names:
            first.setdefault(name, (path, owner))


def subnet_contradictions(declaration: Declaration, subnet: str, reserved: int) -> Iterator[Contradiction]:
    """The subnet must have room for the maximum number of machines; `reserved` addresses are not available to them."""
    network = IPv4Network(subnet)
    room = network.num_addresses - reserved
    needed = sum(len(names) for _, _, names in _machines(declaration))
    if needed > room:
        found = f"{network}, which has room for {room} machines"
        about = tuple(_pattern_paths(*(path for path, _, _ in _machines(declaration))))
        allowed = f"a subnet for up to {needed} machines, or smaller maxima"
        yield Contradiction(("provider", "subnet"), found, allowed, about)


def _pattern_paths(*paths: Path) -> tuple[Path, ...]:
    """The paths of these patterns and of the other fields that determine machine names."""
    others = (("workers", "max"), ("gateways", "max"), ("node_pattern",), ("gateway_pattern",), ("name",))
    return (*paths, *((*path[:2], *other) for path in paths for other in others))


def _machines(declaration: Declaration) -> Iterator[tuple[Path, str, tuple[str, ...]]]:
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
