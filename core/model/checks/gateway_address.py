"""Checks the address that a cluster's gateways share."""

from __future__ import annotations

from collections.abc import Iterator
from ipaddress import IPv4Address, IPv4Network

from core.model.contradiction import Contradiction, repeated
from core.model.schema.cluster import KubernetesCluster
from core.model.schema.declaration import Declaration
from core.model.schema.providers import ProviderModel

_SPARE = range(2, 11)
"""The host numbers of an assigned subnet between its bridge and its first machine."""

_SIMULATED = IPv4Network("127.1.0.0/16")
"""The range of shared gateway addresses in the simulator: on the loopback interface, below the machines' networks."""

_FIRST_IN_CLOUD = 5
"""The lowest usable host number in a cloud's subnet. Lower ones are left to its router and DHCP agents."""


def shared_address_contradictions(declaration: Declaration) -> Iterator[Contradiction]:
    """Find shared addresses that gateways cannot use, or that are already in use."""
    shared = [
        (("components", index, "gateways", "address"), component.gateways.address)
        for index, component in enumerate(declaration.components)
        if isinstance(component, KubernetesCluster) and component.gateways.address
    ]
    yield from repeated(shared, "address of gateways")
    for path, address in shared:
        if allowed := _allowed_instead(IPv4Address(address), declaration.provider):
            yield Contradiction(path, str(address), allowed, (("provider",),))


def _allowed_instead(address: IPv4Address, provider: ProviderModel) -> str:
    if provider.SIMULATED:
        return "" if address in _SIMULATED else f"an address in {_SIMULATED}, which no simulated machine gets"
    if provider.assigned_subnet:
        spare = [IPv4Network(provider.assigned_subnet).network_address + number for number in _SPARE]
        return "" if address in spare else f"an address from {spare[0]} to {spare[-1]}, which no machine gets"
    for _, subnet in provider.machine_networks() if provider.cloud_reach else ():
        first, last = subnet[_FIRST_IN_CLOUD], subnet[-2]
        return "" if first <= address <= last else f"an address from {first} to {last} that no machine has"
    in_use = any(address in network for _, network in provider.machine_networks())
    special = address.is_loopback or address.is_multicast or address.is_unspecified
    return "an address in the gateways' network that no machine has" if in_use or special else ""
