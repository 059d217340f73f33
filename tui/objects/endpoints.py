"""Formats the endpoints of the selection as a table."""

from __future__ import annotations

from collections.abc import Sequence

from core.api.status import EndpointStatus
from tui.state.tree import TreeLine
from tui.widgets.glyphs import Glyphs
from tui.widgets.text import Line, Span, Tone, table, table_width

_HEADER = ("application", "address", "port", "scope", "port scope", "container", "protocol")
_OPTIONAL = ("port scope", "protocol", "container")
"""Columns that a narrow screen omits, in this order, because addresses are never truncated."""

_ORDER = ("public", "cloud", "internal", "host")
_TONES: dict[str, Tone] = {"public": "accent", "cloud": "strong"}


def endpoints_of(line: TreeLine, endpoints: Sequence[EndpointStatus]) -> list[EndpointStatus]:
    """The endpoints of the selected line, those of an application with the widest scope first."""
    names = _components(line)
    selected_endpoints = [endpoint for endpoint in endpoints if endpoint.component in names]
    return sorted(selected_endpoints, key=_order)


def no_endpoints(line: TreeLine) -> str:
    """Explain why there are no endpoints."""
    if line.environment.status == "deploy failure":
        return "endpoints are unknown because the last deployment failed"
    if line.environment.deployed:
        return "no endpoints: no ports are published here"
    return "no endpoints yet: deploy the environment first"


def endpoint_lines(
    line: TreeLine, endpoints: Sequence[EndpointStatus] | None, width: int, glyphs: Glyphs
) -> list[Line]:
    """The endpoints as a table, or a message if there are none; `None` means that they are still loading."""
    if endpoints is None:
        return [(Span("loading endpoints", "dim"),)]
    selected_endpoints = endpoints_of(line, endpoints)
    if not selected_endpoints:
        return [(Span(no_endpoints(line), "dim"),)]
    several = len({endpoint.component for endpoint in selected_endpoints}) > 1
    header = ["component", *_HEADER] if several else list(_HEADER)
    rows = [_row(endpoint, several) for endpoint in selected_endpoints]
    for column in _OPTIONAL:
        if table_width(header, rows) > width:
            number = header.index(column)
            del header[number]
            rows = [[*row[:number], *row[number + 1 :]] for row in rows]
    return table(header, rows, width, glyphs.ellipsis)


def _components(line: TreeLine) -> set[str]:
    components = line.environment.components
    if line.component is None:
        return {component.name for component in components}
    name = line.component.name
    return {name, *(component.name for component in components if component.cluster == name)}


def _order(endpoint: EndpointStatus) -> tuple[str, str, int, int, str]:
    rank = _ORDER.index(endpoint.scope) if endpoint.scope in _ORDER else len(_ORDER)
    return (endpoint.component, endpoint.application, endpoint.container_port, rank, endpoint.address)


def _row(endpoint: EndpointStatus, several: bool) -> list[Span]:
    tone = _TONES.get(endpoint.scope, "text")
    row = [
        Span(endpoint.application),
        Span(endpoint.address, tone),
        Span(str(endpoint.port), tone),
        Span(endpoint.scope, tone),
        Span(endpoint.port_scope, "dim"),
        Span(str(endpoint.container_port), "dim"),
        Span(endpoint.protocol.upper(), "dim"),
    ]
    return [Span(endpoint.component, "strong"), *row] if several else row
