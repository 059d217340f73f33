"""Chooses the addresses at which machines reach each other, and ranges that collide with none of their networks."""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from ipaddress import IPv4Address, IPv4Network

from core.model.schema.cluster import POD_NETWORKS, SERVICE_NETWORKS
from core.model.schema.docker_host import DockerStandaloneHost
from core.support.errors import Refusal

Reaches = Callable[[str, str], Awaitable[bool]]
"""Tests whether another machine can reach the named machine at an address."""

_CLUSTER_RANGES = {
    "pod_cidr": (POD_NETWORKS["calico"], "10.244.0.0/16", "172.28.0.0/16", "100.96.0.0/16"),
    "service_cidr": (SERVICE_NETWORKS[0], "10.96.0.0/16", "172.27.0.0/16", "100.97.0.0/16"),
}
_DOCKER_RANGES = {
    "container_cidr": (DockerStandaloneHost.model_fields["container_cidr"].default, "10.244.0.0/24", "100.96.0.0/24")
}
"""The ranges to choose from, each field's default first."""


@dataclass(frozen=True, slots=True)
class NodeAddress:
    """The address at which other machines reach a machine; `is_reached` if one of them has confirmed it."""

    address: str
    is_reached: bool


def is_private(address: str) -> bool:
    return not IPv4Address(address).is_global


def closest(own: Sequence[str], others: Sequence[str]) -> str:
    """The address that most likely shares a network with `others`: private if they are, with the longest prefix."""

    def distance(address: str) -> tuple[bool, int]:
        return min(
            (
                is_private(address) != is_private(other),
                (int(IPv4Address(address)) ^ int(IPv4Address(other))).bit_length(),
            )
            for other in others
        )

    return min(own, key=distance)


async def node_addresses(own: Mapping[str, Sequence[str]], reaches: Reaches) -> dict[str, NodeAddress]:
    """Choose for each machine one of its `own` addresses, which are listed in order of preference.

    Private addresses win if every machine can be reached at one.
    """
    if len(own) == 1:
        return {name: NodeAddress(addresses[0], True) for name, addresses in own.items()}
    # Machines behind NATs of their own often have the same address, as 10.0.2.15 in VirtualBox.
    counts = Counter(address for addresses in own.values() for address in addresses)
    unique = {name: [address for address in addresses if counts[address] == 1] for name, addresses in own.items()}
    pairs = [(name, address) for name, addresses in unique.items() for address in addresses]
    answers = await asyncio.gather(*(reaches(*pair) for pair in pairs))
    reached = {address for (_, address), answer in zip(pairs, answers, strict=True) if answer}
    private = set(filter(is_private, reached))
    best = private if all(private.intersection(addresses) for addresses in unique.values()) else reached
    chosen = {name: min(unique[name] or own[name], key=lambda address: address not in best) for name in own}
    return {name: NodeAddress(address, address in reached) for name, address in chosen.items()}


def free_ranges(
    networks: Sequence[IPv4Network], declared: Iterable[str], *, docker: bool, pod_cidr: str = POD_NETWORKS["calico"]
) -> dict[str, str]:
    """A free range for each field whose default overlaps the networks, except for the fields already `declared`.

    `pod_cidr` is the default of the cluster's pod network.
    """
    of_cluster = _CLUSTER_RANGES | {"pod_cidr": (pod_cidr, *_CLUSTER_RANGES["pod_cidr"][1:])}
    fields = {}
    for name, ranges in (_DOCKER_RANGES if docker else of_cluster).items():
        free = [cidr for cidr in ranges if not any(map(IPv4Network(cidr).overlaps, networks))]
        if name in declared or ranges[0] in free:
            continue
        if not free:
            raise Refusal(f"the machines have routes to all of {', '.join(ranges)}", fix=f"use --set {name}=RANGE")
        fields[name] = free[0]
    return fields
