"""The pods behind a Service, with the ports that they serve."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from core.simulator.kubernetes.pods import PodRow
from core.simulator.kubernetes.unstructured import Object

Ports = tuple[tuple[str, int, str], ...]
"""The name, number and protocol of each port."""


@dataclass(frozen=True, slots=True)
class ServiceBackend:
    """A selected pod with an address. `ready` is True if it accepts new connections."""

    pod: PodRow
    ports: Ports
    ready: bool


def backends(service: Object, pods: Sequence[PodRow]) -> list[ServiceBackend]:
    """The unfinished pods with an address, by name; terminating pods are not ready unless the Service says so."""
    include_unready = bool(service["spec"].get("publishNotReadyAddresses"))
    return [
        ServiceBackend(pod, _resolve_ports(service, pod), include_unready or (pod.ready and not pod.terminating))
        for pod in sorted(pods, key=lambda pod: pod.name)
        if pod.status.pod_ip and not pod.finished
    ]


def by_ports(pod_backends: Sequence[ServiceBackend]) -> dict[Ports, list[ServiceBackend]]:
    """Backends grouped by ports: the same port name may have different numbers in different pods."""
    groups: dict[Ports, list[ServiceBackend]] = {}
    for backend in pod_backends:
        groups.setdefault(backend.ports, []).append(backend)
    return groups


def target(backend: ServiceBackend) -> Object:
    """The endpoint's reference to its pod."""
    pod = backend.pod
    return {"kind": "Pod", "name": pod.name, "namespace": pod.metadata.namespace, "uid": pod.uid}


def host_name(service: Object, backend: ServiceBackend) -> Mapping[str, str]:
    """The pod's host name under the Service, if the pod requests one."""
    spec = backend.pod.spec
    named = spec.hostname and spec.subdomain == service["metadata"]["name"]
    return {"hostname": spec.hostname} if named else {}


def _resolve_ports(service: Object, pod: PodRow) -> Ports:
    return tuple(_find_ports(service["spec"].get("ports") or (), pod))


def _find_ports(ports: Sequence[Object], pod: PodRow) -> Iterator[tuple[str, int, str]]:
    for port in ports:
        protocol: str = port.get("protocol", "TCP")
        target_port: int | str = port.get("targetPort") or port["port"]
        number = target_port if isinstance(target_port, int) else _find_port_number(target_port, protocol, pod)
        if number:
            yield port.get("name", ""), number, protocol


def _find_port_number(name: str, protocol: str, pod: PodRow) -> int:
    ports = (port for container in pod.spec.containers for port in container.ports)
    return next((port.container_port for port in ports if (port.name, port.protocol) == (name, protocol)), 0)
