"""Checks between the fields of a cluster, and between the cluster and its provider."""

from __future__ import annotations

from collections.abc import Iterator
from ipaddress import IPv4Network
from itertools import combinations

from core.model.base import Path, dotted_path
from core.model.checks.daemons import daemon_contradictions
from core.model.checks.runtime import runtime_contradictions
from core.model.contradiction import Contradiction, repeated
from core.model.schema.cluster import SERVICE_NETWORKS, KubernetesCluster, Network
from core.model.schema.machine_names import potential_machines
from core.model.schema.name_patterns import name_collision
from core.model.schema.providers import ProviderModel
from core.model.schema.registry import registry_contradictions
from core.support.spelling import counted

_BLOCKS: dict[Network, int] = {"calico": 26, "flannel": 24, "none": 24}
"""The prefix length of the block of pod addresses that each machine gets."""

_UNUSED_BLOCKS: dict[Network, int] = {"calico": 0, "flannel": 1, "none": 0}
"""The number of unused blocks: Flannel skips the first (flannel, pkg/subnet/config.go, SubnetMin)."""


def cluster_contradictions(
    cluster: KubernetesCluster, base_path: Path, provider: ProviderModel, services: int
) -> Iterator[Contradiction]:
    """All contradictions of one cluster; `base_path` is its path, `services` its number of declared Services."""
    yield from _check_counts(cluster, base_path)
    yield from _check_patterns(cluster, base_path)
    yield from _check_pod_cidr(cluster, base_path)
    yield from _check_service_cidr(service_network(cluster, provider), base_path, services)
    yield from _check_overlaps(cluster, base_path, provider)
    yield from daemon_contradictions(cluster, base_path)
    yield from runtime_contradictions(cluster, base_path)
    yield from registry_contradictions(cluster.registry, base_path)


def service_network(cluster: KubernetesCluster, provider: ProviderModel) -> str:
    """The Service range of a new cluster: the one in the document, else the widest default without an overlap."""
    if "service_cidr" in cluster.model_fields_set:
        return cluster.service_cidr
    others = [IPv4Network(cluster.pod_cidr), *(network for _, network in provider.machine_networks())]
    free = (cidr for cidr in SERVICE_NETWORKS if not any(IPv4Network(cidr).overlaps(other) for other in others))
    return next(free, SERVICE_NETWORKS[-1])


def _check_counts(cluster: KubernetesCluster, base_path: Path) -> Iterator[Contradiction]:
    groups = [((*base_path, field), getattr(cluster, field)) for field in ("workers", "gateways")]
    groups += [((*base_path, "pools", index), pool) for index, pool in enumerate(cluster.pools)]
    yield from repeated((((*path, "name"), pool.name) for path, pool in groups[2:]), "pool name")
    for path, group in groups:
        if group.count > group.max:
            allowed = f"at most {group.max}, which is {dotted_path(path[len(base_path) :])}.max"
            yield Contradiction((*path, "count"), str(group.count), allowed, ((*path, "max"),))


def _check_patterns(cluster: KubernetesCluster, base_path: Path) -> Iterator[Contradiction]:
    """The patterns of a cluster's groups must never produce the same name."""
    patterns: list[tuple[Path, str]] = [(("node_pattern",), cluster.node_pattern)]
    if cluster.control_plane.count > 1:
        patterns.append((("control_plane", "pattern"), cluster.control_plane.pattern))
    patterns += [(("pools", index, "pattern"), pool.pattern) for index, pool in enumerate(cluster.pools)]
    patterns.append((("gateway_pattern",), cluster.gateway_pattern))
    for (first, first_pattern), (second, second_pattern) in combinations(patterns, 2):
        if name := name_collision(first_pattern, second_pattern):
            actual = f'"{second_pattern}", which can result in {name}, like {dotted_path(first)} "{first_pattern}"'
            allowed = f"a pattern that never results in the same name as {dotted_path(first)}"
            yield Contradiction((*base_path, *second), actual, allowed, ((*base_path, *first),))


def _block(cluster: KubernetesCluster) -> int:
    """The prefix length of each node's block of pod addresses.

    With a custom network, the controller manager assigns the blocks, so its flags decide.
    """
    flags = cluster.daemons.controller_manager if cluster.network == "none" else {}
    size = flags.get("node-cidr-mask-size") or flags.get("node-cidr-mask-size-ipv4", "")
    return int(size) if size in map(str, range(33)) else _BLOCKS[cluster.network]


def _check_pod_cidr(cluster: KubernetesCluster, base_path: Path) -> Iterator[Contradiction]:
    block = _block(cluster)
    machines = len(potential_machines(cluster))
    unused_blocks = _UNUSED_BLOCKS[cluster.network]
    capacity = max(0, (IPv4Network(cluster.pod_cidr).num_addresses >> (32 - block)) - unused_blocks)
    if capacity < machines:
        actual = f"{cluster.pod_cidr}, which has room for {counted(capacity, 'machine')}"
        allowed = f"a range with a /{block} for each of the {machines} machines that the cluster may have"
        allowed += ", and one that Flannel does not use" if unused_blocks else ""
        about = tuple(
            (*base_path, *rest) for rest in (("network",), ("workers", "max"), ("pools",), ("gateways", "max"))
        )
        yield Contradiction((*base_path, "pod_cidr"), actual, allowed, about)


def _check_service_cidr(service_cidr: str, base_path: Path, services: int) -> Iterator[Contradiction]:
    # Excluding the network and broadcast addresses, and the Services of Kubernetes and the DNS.
    capacity = IPv4Network(service_cidr).num_addresses - 4
    if capacity < services:
        actual = f"{service_cidr}, which has room for {capacity} Services"
        allowed = f"a range for the {services} Services of this document: one for each application with a port"
        yield Contradiction((*base_path, "service_cidr"), actual, allowed)


def _check_overlaps(cluster: KubernetesCluster, base_path: Path, provider: ProviderModel) -> Iterator[Contradiction]:
    pods, services = (*base_path, "pod_cidr"), (*base_path, "service_cidr")
    service_cidr = service_network(cluster, provider)
    if IPv4Network(cluster.pod_cidr).overlaps(IPv4Network(service_cidr)):
        # The error refers to the range that the document sets.
        if "service_cidr" in cluster.model_fields_set:
            path, actual = services, f"{service_cidr}, which overlaps the pods' {cluster.pod_cidr}"
        else:
            path, actual = pods, f"{cluster.pod_cidr}, which overlaps the services' {service_cidr}"
        yield Contradiction(
            path, actual, "separate ranges for pods and services", (pods, services, (*base_path, "network"))
        )
    for path, cidr in ((pods, cluster.pod_cidr), (services, service_cidr)):
        for network_path, machine_network in provider.machine_networks():
            if IPv4Network(cidr).overlaps(machine_network):
                actual = f"{cidr}, which overlaps the machines' {machine_network}"
                allowed = f"a range that does not overlap {dotted_path(network_path)}"
                yield Contradiction(path, actual, allowed, (network_path, (*base_path, "network")))
