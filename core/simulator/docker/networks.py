"""The networks of an engine and their addresses."""

from __future__ import annotations

import ipaddress
from collections.abc import Callable, Iterable

from core.simulator.docker.errors import EngineError, no_such
from core.simulator.docker.records import Body, DockerContainer, Network, NetworkEndpoint, new_id

PREDEFINED = {"bridge": ("bridge", "172.17.0.0/16"), "host": ("host", ""), "none": ("null", "")}
"""The networks of every engine, with their driver and subnet."""

_POOL = [f"172.{number}.0.0/16" for number in range(18, 32)]


class Networks:
    """The networks by name."""

    def __init__(self, stored: list[Network], now: float, changed: Callable[[], None]) -> None:
        self.all = {network.name: network for network in stored}
        self._changed = changed
        for name, (driver, subnet) in PREDEFINED.items():
            self.all.setdefault(name, Network(new_id(), name, now, driver, subnet))

    def find(self, name: str) -> Network:
        """Find a network by name, id or the start of its id. Raises `EngineError` 404."""
        network = self.all.get(name)
        network = network or next(
            (candidate for candidate in self.all.values() if name and candidate.id.startswith(name)), None
        )
        if network is None:
            raise no_such("network", name)
        return network

    def create(self, body: Body, now: float) -> Network:
        """Create a network with the requested subnet or the next free one."""
        name = str(body.get("Name") or "")
        if not name:
            raise EngineError(400, "invalid network name: name is empty")
        if name in self.all:
            raise EngineError(409, f"network with name {name} already exists")
        pools = (body.get("IPAM") or {}).get("Config") or []
        subnet = str(pools[0]["Subnet"]) if pools and pools[0].get("Subnet") else self._free_subnet()
        self._check_subnet(subnet)
        network = Network(new_id(), name, now, body.get("Driver") or "bridge", subnet, body.get("Labels") or {})
        self.all[name] = network
        self._changed()
        return network

    def set_bridge_subnet(self, address: str) -> None:
        """Give the default bridge the subnet of this address ("10.9.0.1/24"), or its default subnet."""
        default_subnet = PREDEFINED["bridge"][1]
        self.all["bridge"].subnet = str(ipaddress.IPv4Interface(address).network) if address else default_subnet
        self._changed()

    def remove(self, name: str, containers: Iterable[DockerContainer]) -> Network:
        """Remove a network. Raises `EngineError` if it is predefined or in use."""
        network = self.find(name)
        if network.name in PREDEFINED:
            raise EngineError(403, f"{network.name} is a pre-defined network and cannot be removed")
        if any(network.name in container.endpoints and container.running for container in containers):
            text = f"network {network.name} id {network.id} has active endpoints"
            raise EngineError(403, f"error while removing network: {text}")
        del self.all[network.name]
        self._changed()
        return network

    def assign_addresses(self, container: DockerContainer, others: Iterable[DockerContainer]) -> None:
        """Assign a container's addresses. Raises `EngineError` if a requested address is in use."""
        used_addresses: dict[str, set[str]] = {}
        for neighbour in others:
            if neighbour.running and neighbour is not container:
                for name, endpoint in neighbour.endpoints.items():
                    used_addresses.setdefault(name, set()).add(endpoint.address)
        for name, endpoint in container.endpoints.items():
            endpoint.address = _address(self.find(name), endpoint, used_addresses.get(name, set()))

    def _free_subnet(self) -> str:
        used = {network.subnet for network in self.all.values()}
        free_subnet = next((subnet for subnet in _POOL if subnet not in used), None)
        if free_subnet is None:
            raise EngineError(500, "all predefined address pools have been fully subnetted")
        return free_subnet

    def _check_subnet(self, subnet: str) -> None:
        try:
            requested = ipaddress.IPv4Network(subnet)
        except ValueError as error:
            raise EngineError(400, f"invalid subnet {subnet}: {error}") from error
        existing = (ipaddress.IPv4Network(network.subnet) for network in self.all.values() if network.subnet)
        if any(requested.overlaps(existing_subnet) for existing_subnet in existing):
            raise EngineError(403, "Pool overlaps with other one on this address space")


def _address(network: Network, endpoint: NetworkEndpoint, used_addresses: set[str]) -> str:
    if not network.subnet:
        return ""
    subnet = ipaddress.IPv4Network(network.subnet)
    if endpoint.requested_address:
        if ipaddress.IPv4Address(endpoint.requested_address) not in subnet:
            raise EngineError(400, f"no configured subnet contains IP address {endpoint.requested_address}")
        if endpoint.requested_address in used_addresses:
            raise EngineError(403, "Address already in use")
        return endpoint.requested_address
    hosts = subnet.hosts()
    next(hosts)  # the host itself
    return next(str(host) for host in hosts if str(host) not in used_addresses)


def gateway_of(network: Network) -> str:
    """The host's address in a network."""
    return str(ipaddress.IPv4Network(network.subnet)[1]) if network.subnet else ""
