"""Checks between the fields of a cluster, and between the cluster and its provider."""

from __future__ import annotations

from collections.abc import Iterator
from ipaddress import IPv4Network
from itertools import combinations

from core.model.base import Path, dotted_path
from core.model.checks.daemons import daemon_contradictions
from core.model.contradiction import Contradiction, repeated
from core.model.schema.cluster import SERVICE_NETWORKS, KubernetesCluster, Network
from core.model.schema.machine_names import potential_machines
from core.model.schema.name_patterns import name_collision
from core.model.schema.providers import ProviderModel
from core.model.schema.registry import registry_contradictions

_BLOCKS: dict[Network, int] = {"calico": 26, "flannel": 24}
"""The prefix length of the block of pod addresses that each machine gets."""

_KEPT_FREE: dict[Network, int] = {"calico": 0, "flannel": 1}
"""The number of unused blocks: Flannel skips the first (flannel, pkg/subnet/config.go, SubnetMin)."""


def cluster_contradictions(
    cluster: KubernetesCluster, here: Path, provider: ProviderModel, services: int
) -> Iterator[Contradiction]:
    """All contradictions of one cluster; `here` is its path, `services` the number of its Services in the document."""
    yield from _counts(cluster, here)
    yield from _patterns(cluster, here)
    yield from _pod_range(cluster, here)
    yield from _service_range(service_network(cluster, provider), here, services)
    yield from _ranges(cluster, here, provider)
    yield from daemon_contradictions(cluster, here)
    yield from registry_contradictions(cluster.registry, here)


def service_network(cluster: KubernetesCluster, provider: ProviderModel) -> str:
    """The Service range of a new cluster: the one in the document, else the widest default without an overlap."""
    if "service_cidr" in cluster.model_fields_set:
        return cluster.service_cidr
    others = [IPv4Network(cluster.pod_cidr), *(theirs for _, theirs in provider.machine_networks())]
    free = (one for one in SERVICE_NETWORKS if not any(IPv4Network(one).overlaps(other) for other in others))
    return next(free, SERVICE_NETWORKS[-1])


def _counts(cluster: KubernetesCluster, here: Path) -> Iterator[Contradiction]:
    groups = [((*here, field), getattr(cluster, field)) for field in ("workers", "gateways")]
    groups += [((*here, "pools", index), pool) for index, pool in enumerate(cluster.pools)]
    yield from repeated((((*path, "name"), pool.name) for path, pool in groups[2:]), "pool name")
    for path, group in groups:
        if group.count > group.max:
            allowed = f"at most {group.max}, which is {dotted_path(path[len(here) :])}.max"
            yield Contradiction((*path, "count"), str(group.count), allowed, ((*path, "max"),))


def _patterns(cluster: KubernetesCluster, here: Path) -> Iterator[Contradiction]:
    """The patterns of a cluster's groups must never produce the same name."""
    patterns: list[tuple[Path, str]] = [(("node_pattern",), cluster.node_pattern)]
    if cluster.control_plane.count > 1:
        patterns.append((("control_plane", "pattern"), cluster.control_plane.pattern))
    patterns += [(("pools", index, "pattern"), pool.pattern) for index, pool in enumerate(cluster.pools)]
    patterns.append((("gateway_pattern",), cluster.gateway_pattern))
    for (first, one), (second, other) in combinations(patterns, 2):
        if name := name_collision(one, other):
            found = f'"{other}", which can result in {name}, like {dotted_path(first)} "{one}"'
            allowed = f"a pattern that never results in the same name as {dotted_path(first)}"
            yield Contradiction((*here, *second), found, allowed, ((*here, *first),))


def _pod_range(cluster: KubernetesCluster, here: Path) -> Iterator[Contradiction]:
    block = _BLOCKS[cluster.network]
    machines = len(potential_machines(cluster))
    free = _KEPT_FREE[cluster.network]
    room = (1 << max(0, block - IPv4Network(cluster.pod_cidr).prefixlen)) - free
    if room < machines:
        found = f"{cluster.pod_cidr}, which has room for {room} machines"
        allowed = f"a range with a /{block} for each of the {machines} machines that the cluster may have"
        allowed += ", and one that Flannel does not use" if free else ""
        about = tuple((*here, *rest) for rest in (("network",), ("workers", "max"), ("pools",), ("gateways", "max")))
        yield Contradiction((*here, "pod_cidr"), found, allowed, about)


def _service_range(service_cidr: str, here: Path, services: int) -> Iterator[Contradiction]:
    # Excluding the network and broadcast addresses, and the Services of Kubernetes and the DNS.
    room = IPv4Network(service_cidr).num_addresses - 4
    if room < services:
        found = f"{service_cidr}, which has room for {room} Services"
        allowed = f"a range for the {services} Services of this document: one for each application with a port"
        yield Contradiction((*here, "service_cidr"), found, allowed)


def _ranges(cluster: KubernetesCluster, here: Path, provider: ProviderModel) -> Iterator[Contradiction]:
    pods, services = (*here, "pod_cidr"), (*here, "service_cidr")
    service_cidr = service_network(cluster, provider)
    if IPv4Network(cluster.pod_cidr).overlaps(IPv4Network(service_cidr)):
        # The error refers to the range that the document sets.
        if "service_cidr" in cluster.model_fields_set:
            path, found = services, f"{service_cidr}, which overlaps the pods' {cluster.pod_cidr}"
        else:
            path, found = pods, f"{cluster.pod_cidr}, which overlaps the services' {service_cidr}"
        yield Contradiction(path, found, "separate ranges for pods and services", (pods, services, (*here, "network")))
    for path, ours in ((pods, cluster.pod_cidr), (services, service_cidr)):
        for other, theirs in provider.machine_networks():
            if IPv4Network(ours).overlaps(theirs):
                found = f"{ours}, which overlaps the machines' {theirs}"
                allowed = f"a range that does not overlap {dotted_path(other)}"
                yield Contradiction(path, found, allowed, (other, (*here, "network")))
