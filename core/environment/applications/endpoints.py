"""Recorded endpoints of an environment."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import asdict

import msgspec

from core.environment.context import EnvironmentContext
from core.model.ports.endpoint import Endpoint
from core.store.endpoints import EndpointRecord
from core.support.decodable import decodable


def record_endpoints(context: EnvironmentContext, component: str, endpoints: Sequence[Endpoint]) -> None:
    """Replace the recorded endpoints of a component."""
    records = [EndpointRecord(**msgspec.to_builtins(endpoint)) for endpoint in endpoints]
    context.store.endpoints.replace(context.name, component, records)


def recorded_endpoints(context: EnvironmentContext, component: str) -> list[Endpoint]:
    """The recorded endpoints of a component."""
    return [_endpoint(record) for record in context.store.endpoints.list(context.name) if record.component == component]


def endpoints_by_component(context: EnvironmentContext) -> dict[str, list[Endpoint]]:
    """The recorded endpoints of all components."""
    endpoints: dict[str, list[Endpoint]] = {}
    for record in context.store.endpoints.list(context.name):
        endpoints.setdefault(record.component, []).append(_endpoint(record))
    return endpoints


def _endpoint(record: EndpointRecord) -> Endpoint:
    return msgspec.convert(asdict(record), decodable(Endpoint))
