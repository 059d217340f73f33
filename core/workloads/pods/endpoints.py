"""The endpoints of a pod's applications, from existing services and gateways."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from core.kube.rows import ServiceRow
from core.model.ports.allocation import PortKey
from core.model.ports.endpoint import Endpoint, GatewayAddress, PublishedPort, endpoints
from core.model.schema.container import Application, ApplicationPort
from core.model.schema.pod import KubernetesPod
from core.model.schema.scope import Scope
from core.workloads.place import OWN, Place
from core.workloads.pods.ports import held_ports, is_ours, owner_of


def pod_endpoints(
    pod: KubernetesPod, live: Iterable[ServiceRow], gateways: Sequence[GatewayAddress], place: Place = OWN
) -> list[Endpoint]:
    """The endpoints of all applications of a pod; a port without a service yet has none."""
    mine = {owner_of(row)[1]: row for row in live if is_ours(row, place) and owner_of(row)[0] == pod.name}
    held = held_ports(mine.values(), place)
    found: list[Endpoint] = []
    for application in pod.applications:
        row = mine.get(application.name)
        ports = [port for port in (_published_port(pod, application, each, held) for each in application.ports) if port]
        found += endpoints(pod.name, application.name, ports, row.spec.cluster_ip if row else None, gateways)
    return found


def _published_port(
    pod: KubernetesPod, application: Application, port: ApplicationPort, held: dict[PortKey, int]
) -> PublishedPort | None:
    if port.scope is Scope.HOST:
        return PublishedPort(port)
    allocated = held.get(PortKey(pod.name, application.name, port.port, port.protocol))
    return None if allocated is None else PublishedPort(port, allocated)


def endpoint_lines(found: Iterable[Endpoint]) -> str:
    """Endpoints as lines for a diff, sorted."""
    return "\n".join(sorted(map(_line, found)))


def _line(endpoint: Endpoint) -> str:
    place = f"{endpoint.application} {endpoint.address}:{endpoint.port}/{endpoint.protocol} {endpoint.scope}"
    return f"{place} (port {endpoint.container_port}, asked for {endpoint.port_scope})"
