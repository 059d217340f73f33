"""The parts of the endpoints step that pods and Docker hosts share."""

from __future__ import annotations

from collections.abc import Iterable

from core.model.ports.endpoint import Endpoint
from core.model.schema.container import Application
from core.model.schema.declaration import Declaration
from core.model.schema.scope import Scope


async def scope_advice(document: Declaration, component: str, *applications: Application) -> list[str]:
    """Warnings about the ports of scope `cloud` that the provider leaves as open as public ones."""
    return [
        f"{component}/{application.name}: the provider {document.provider.kind} cannot enforce the scope `cloud`, so "
        f"everybody who reaches the machines reaches port {port.port}/{port.protocol} – "
        "keep others out with a firewall in front of them, or set the scope to `internal`"
        for application in applications
        for port in application.ports
        if port.scope is Scope.CLOUD and not document.provider.LIMITS_CLOUD_SCOPE
    ]


def endpoint_lines(endpoints: Iterable[Endpoint]) -> str:
    """Endpoints as lines for a diff, sorted."""
    return "\n".join(sorted(map(_line, endpoints)))


def _line(endpoint: Endpoint) -> str:
    address = f"{endpoint.application} {endpoint.address}:{endpoint.port}/{endpoint.protocol} {endpoint.scope}"
    return f"{address} (port {endpoint.container_port}, asked for {endpoint.port_scope})"
