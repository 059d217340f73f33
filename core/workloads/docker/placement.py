"""Allocates ports and addresses to a Docker host's applications: existing ones are kept, others are the first free."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from ipaddress import IPv4Address, IPv4Network

from core.model.ports.allocation import AvailablePorts, PortKey, allocate
from core.model.schema.container import Application, ApplicationPort
from core.model.schema.docker_host import FIRST_ADDRESS, DockerStandaloneHost
from core.model.schema.scope import Protocol
from core.workloads.docker import labels
from core.workloads.docker.configuration import Placement, host_ports


def place_applications(
    host: DockerStandaloneHost, held: Mapping[PortKey, int], addresses: Mapping[str, str], room: AvailablePorts
) -> dict[str, Placement]:
    """The address and ports of each application, by name.

    `held` are previously allocated ports, `addresses` those of existing containers, by application.

    Raises:
        NoFreePort: no port of the host is free.
    """
    keys = {
        _key(host.name, application, port): port
        for application in host.applications
        for port in host_ports(application)
    }
    given = allocate(keys, held, room)
    names = [application.name for application in host.applications]
    places = _addresses(IPv4Network(host.container_cidr), names, addresses)
    return {
        application.name: Placement(
            places[application.name],
            {port: given[_key(host.name, application, port)] for port in host_ports(application)},
        )
        for application in host.applications
    }


def allocated_ports(host: str, containers: Iterable[Mapping[str, str]]) -> dict[PortKey, int]:
    """The ports allocated to the host's containers, read from their labels."""
    found: dict[PortKey, int] = {}
    for marks in containers:
        if labels.APPLICATION in marks:
            found |= _held(host, marks)
    return found


def _held(host: str, marks: Mapping[str, str]) -> dict[PortKey, int]:
    found: dict[PortKey, int] = {}
    for entry in filter(None, marks.get(labels.ALLOCATED, "").split(",")):
        number, _, port = entry.partition(":")
        inside, _, protocol = port.partition("/")
        key = PortKey(host, marks[labels.APPLICATION], int(inside), Protocol(protocol.upper()))
        found[key] = int(number)
    return found


def _key(host: str, application: Application, port: ApplicationPort) -> PortKey:
    return PortKey(host, application.name, port.port, port.protocol)


def _addresses(network: IPv4Network, names: Iterable[str], known: Mapping[str, str]) -> dict[str, str]:
    first, usable = int(network.network_address), range(FIRST_ADDRESS, network.num_addresses - 1)
    kept = {name: known[name] for name in names if name in known and int(IPv4Address(known[name])) - first in usable}
    places = (str(network[number]) for number in usable)
    taken = set(known.values())
    free = (address for address in places if address not in taken)
    return {name: kept.get(name) or next(free) for name in names}
