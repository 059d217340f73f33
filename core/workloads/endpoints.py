"""What pods and Docker hosts share about their endpoints and published ports."""

from __future__ import annotations

from collections.abc import Iterable
from functools import partial

from core.model.audience import Audience
from core.model.ports.endpoint import Endpoint
from core.model.ports.opening import GATEWAYS, HOST, Opening, newly_open
from core.model.schema.container import Application, ApplicationPort
from core.model.schema.scope import Scope


async def scope_advice(component: str, *applications: Application) -> list[str]:
    """Warnings about the ports of scope `cloud` in a kubeconfig's cluster, where they are as open as public ones."""
    return [
        f"{component}/{application.name}: the provider kubeconfig cannot enforce the scope `cloud`, so "
        f"everybody who reaches the machines reaches port {port.port}/{port.protocol} – "
        "keep others out with a firewall in front of them, or set the scope to `internal`"
        for application in applications
        for port in application.ports
        if port.scope is Scope.CLOUD
    ]


def port_opening(audience: Audience, component: str, application: str, port: ApplicationPort, number: int) -> Opening:
    """A port of the document that the gateways or the Docker host publish with this `number`."""
    what, where = f"{component}/{application}", GATEWAYS if audience.has_gateways else HOST
    return Opening(what, str(port.protocol), number, where, audience.place, audience.of_port(port, number), port.port)


def widened_ports(
    audience: Audience, applications: Iterable[Application], recorded: Iterable[Endpoint]
) -> tuple[Opening, ...]:
    """The published ports that get a wider scope, for which neither a Service nor a container changes."""
    declared = {
        (application.name, port.port, port.protocol): port
        for application in applications
        for port in application.ports
        if not port.host
    }
    widened: list[Opening] = []
    for endpoint in (endpoint for endpoint in recorded if endpoint.scope is Scope.CLOUD):
        if port := declared.get((endpoint.application, endpoint.container_port, endpoint.protocol)):
            opening = partial(port_opening, audience, endpoint.component, endpoint.application)
            former = port.model_copy(update={"scope": endpoint.port_scope})
            widened += newly_open([opening(former, endpoint.port)], [opening(port, endpoint.port)])
    return tuple(widened)


def endpoint_lines(endpoints: Iterable[Endpoint]) -> str:
    """Endpoints as lines for a diff, sorted."""
    return "\n".join(sorted(map(_line, endpoints)))


def _line(endpoint: Endpoint) -> str:
    address = f"{endpoint.application} {endpoint.address}:{endpoint.port}/{endpoint.protocol} {endpoint.scope}"
    path = f" at {endpoint.path}" if endpoint.path else ""
    return f"{address} (port {endpoint.container_port}{path}, asked for {endpoint.port_scope})"
