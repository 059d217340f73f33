"""The parts of the endpoints step that pods and Docker hosts share."""

from __future__ import annotations

from collections.abc import Iterable

from core.model.ports.connections import Unit
from core.model.ports.endpoint import Endpoint


def endpoints_step_id(unit: Unit) -> str:
    """The id of the step that determines a unit's endpoints."""
    return "/".join((*(part for part in unit if part), "endpoints"))


def endpoint_lines(endpoints: Iterable[Endpoint]) -> str:
    """Endpoints as lines for a diff, sorted."""
    return "\n".join(sorted(map(_line, endpoints)))


def _line(endpoint: Endpoint) -> str:
    address = f"{endpoint.application} {endpoint.address}:{endpoint.port}/{endpoint.protocol} {endpoint.scope}"
    return f"{address} (port {endpoint.container_port}, asked for {endpoint.port_scope})"
