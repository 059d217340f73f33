"""The endpoints of the selection, and their addresses."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from core.api.status import EndpointStatus
from core.progress.addresses import endpoint_of
from tui.state.tree import TreeLine
from tui.widgets.glyphs import State
from tui.widgets.health import component_state, instance_state

_ORDER = ("public", "cloud", "internal", "host")


def endpoints_of(line: TreeLine, endpoints: Sequence[EndpointStatus]) -> list[EndpointStatus]:
    """The endpoints of the selected line, those of an application with the widest scope first."""
    names = _components(line)
    selected_endpoints = [endpoint for endpoint in endpoints if endpoint.component in names]
    if application := line.instance if line.kind == "container" else line.container:
        selected_endpoints = [endpoint for endpoint in selected_endpoints if endpoint.application == application]
    return sorted(selected_endpoints, key=_order)


def no_endpoints(line: TreeLine) -> str:
    """Explain why there are no endpoints."""
    if line.environment.status == "deploy failure":
        return "endpoints are unknown because the last deployment failed"
    if line.environment.status == "deploying":
        return "no endpoints yet: the deployment is running"
    if line.environment.deployed:
        return "no endpoints: no ports are published here"
    return "no endpoints yet: deploy the environment first"


def widest_by_port(endpoints: Sequence[EndpointStatus]) -> list[list[EndpointStatus]]:
    """For each port its endpoints of the widest scope, one for each gateway; public ports and URLs come first."""
    ports: dict[tuple[str, str, int, str], list[EndpointStatus]] = {}
    for endpoint in sorted(endpoints, key=lambda endpoint: (scope_rank(endpoint), not endpoint_of(endpoint).url)):
        port = (endpoint.component, endpoint.application, endpoint.container_port, endpoint.protocol)
        ports.setdefault(port, []).append(endpoint)
    return [[endpoint for endpoint in port if endpoint.scope == port[0].scope] for port in ports.values()]


def address_of(endpoint: EndpointStatus) -> str:
    """The URL of a web server, otherwise address and port."""
    host = f"[{endpoint.address}]" if ":" in endpoint.address else endpoint.address
    place = f"{host}:{endpoint.port}" + ("/udp" if endpoint.protocol.lower() == "udp" else "")
    return endpoint_of(replace(endpoint, address=host)).url or place


def name_of(endpoint: EndpointStatus) -> str:
    """An endpoint's name as "component/application", or one name if the two are equal."""
    return "/".join(dict.fromkeys((endpoint.component, endpoint.application)))


def scope_rank(endpoint: EndpointStatus) -> int:
    """The sort rank of an endpoint's scope, 0 for the widest."""
    return _ORDER.index(endpoint.scope)


def _components(line: TreeLine) -> set[str]:
    components = line.environment.components
    if line.component is None:
        return {component.name for component in components}
    name = line.component.name
    return {name, *(component.name for component in components if component.cluster == name)}


def _order(endpoint: EndpointStatus) -> tuple[str, str, int, int, str]:
    return (endpoint.component, endpoint.application, endpoint.container_port, scope_rank(endpoint), endpoint.address)


def state_behind(line: TreeLine, endpoint: EndpointStatus) -> State:
    """The state of what answers at an endpoint: its component, or on a Docker host its container."""
    part = next(part for part in line.environment.components if part.name == endpoint.component)
    if line.branch.for_component(part).stale_since is not None:
        return "stale"
    container = next((each for each in part.instances if part.nodes and each.name == endpoint.application), None)
    return instance_state(container) if container else component_state(line.environment, part)
