"""The endpoints of a Docker host's applications: on the host's container network, at the machine, and public."""

from __future__ import annotations

from core.model.ports.endpoint import Endpoint, GatewayAddress
from core.model.schema.container import Application, ApplicationPort
from core.model.schema.scope import Scope
from core.workloads.docker.configuration import Placement


def application_endpoints(
    host: str, application: Application, placement: Placement, machine: GatewayAddress
) -> list[Endpoint]:
    """The endpoints of one application, for each port with the widest scope first.

    Every port has an endpoint of scope `host` at the container's address. A port of scope `internal` has no other,
    because a Docker host is not a cluster. A public port is published at the floating address, or at the machine's own
    address if it has no floating one.
    """
    return [
        Endpoint(host, application.name, address, number, scope, port.scope, port.port, port.protocol)
        for port in application.ports
        for scope, address, number in _addresses(port, placement, machine)
    ]


def _addresses(port: ApplicationPort, placement: Placement, machine: GatewayAddress) -> list[tuple[Scope, str, int]]:
    addresses = []
    if port.scope is Scope.PUBLIC:
        addresses.append((Scope.PUBLIC, machine.floating or machine.fixed, placement.ports[port]))
    if port.scope.includes(Scope.CLOUD):
        addresses.append((Scope.CLOUD, machine.fixed, placement.ports[port]))
    return [*addresses, (Scope.HOST, placement.address, port.port)]
