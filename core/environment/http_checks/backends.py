"""What a cluster has behind its routes: Services, Ingresses and ready pods."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from typing import TypeVar

from core.cluster.health.topology import INGRESS
from core.environment.http_checks.declared_objects import INGRESS_CLASSES
from core.environment.http_checks.route import Backing, Route
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.rows import EndpointSliceRow, IngressRow, ServiceRow
from core.workloads.pods.ports import is_application_service, owner_of
from core.workloads.tenant import Tenant

Row = TypeVar("Row")
Key = tuple[str, str]
"""A namespace and a name."""

_SERVICE_NAME = "kubernetes.io/service-name"
_CONTROLLER: Key = INGRESS.partition("/")[::2]


@dataclass(frozen=True, slots=True)
class Backend:
    """The port of a ready pod or a container, on a machine."""

    address: str
    port: int
    machine: str


@dataclass(frozen=True, slots=True)
class Objects:
    """The objects in the namespaces of some routes; `of_pods` has the Services of pods by component and application."""

    services: dict[Key, ServiceRow] = field(default_factory=dict)
    of_pods: dict[Key, ServiceRow] = field(default_factory=dict)
    slices: dict[Key, list[EndpointSliceRow]] = field(default_factory=dict)
    ingresses: dict[Key, IngressRow] = field(default_factory=dict)

    def gap(self, route: Route) -> str:
        """What a route lacks, or "" if it leads to a ready pod."""
        if (backing := route.backing) is None:
            return ""
        if (service := self._service(route, backing)) is None:
            return f"Service {backing.service} is missing" if backing.service else "its Service is missing"
        if backing.ingress and (backing.namespace, backing.ingress) not in self.ingresses:
            return f"Ingress {backing.ingress} is missing"
        if not self._port_names(service, backing):
            return f"Service {service.metadata.name} has no port for it"
        return "" if self.backends(route) else f"Service {service.metadata.name} selects no ready pod"

    def is_foreign(self, route: Route) -> bool:
        """Whether the cluster has given a route's Ingress to another controller, as the default one."""
        ingress = self.ingresses.get((route.backing.namespace, route.backing.ingress)) if route.backing else None
        return ingress is not None and ingress.spec.ingress_class_name not in INGRESS_CLASSES

    def backends(self, route: Route) -> tuple[Backend, ...]:
        """The ready pods of a route's application."""
        service = self._service(route, route.backing) if route.backing else None
        return self._ready(service, self._port_names(service, route.backing)) if service and route.backing else ()

    def controllers(self, route: Route) -> tuple[Backend, ...]:
        """The ready pods of our ingress controller, at the port that a route takes."""
        service = self.services.get(_CONTROLLER)
        return self._ready(service, {"https" if route.tls else "http"}) if service else ()

    def _service(self, route: Route, backing: Backing) -> ServiceRow | None:
        if backing.service:
            return self.services.get((backing.namespace, backing.service))
        return self.of_pods.get((route.component, route.application))

    @staticmethod
    def _port_names(service: ServiceRow, backing: Backing) -> set[str]:
        ports = service.spec.ports
        return {port.name for port in ports if (port.port if backing.service else port.target_port) == backing.number}

    def _ready(self, service: ServiceRow, names: set[str]) -> tuple[Backend, ...]:
        """Pods that end and still answer count while no other is ready, as they do for gateways and kube-proxy."""
        slices = self.slices.get((service.metadata.namespace, service.metadata.name), ())
        candidates = [
            (endpoint.conditions, Backend(endpoint.addresses[0], port.port, endpoint.node_name))
            for piece in slices
            for port in piece.ports or ()
            for endpoint in piece.endpoints or ()
            if port.name in names and port.port and endpoint.addresses
        ]
        ready = [backend for state, backend in candidates if state.ready is not False]
        return tuple(dict.fromkeys(ready or (backend for state, backend in candidates if state.serving)))


async def read_objects(api: Cluster, tenant: Tenant, routes: Sequence[Route]) -> Objects:
    """The objects behind the routes of one cluster. Raises `Trouble` if they cannot be listed."""
    namespaces = {route.backing.namespace for route in routes if route.backing}
    hosted = {route.backing.namespace for route in routes if route.backing and route.backing.ingress}
    namespaces |= {_CONTROLLER[0]} if hosted and not tenant.is_shared else set()
    services, slices, ingresses = await asyncio.gather(
        _list(api, "v1", "services", ServiceRow, namespaces),
        _list(api, "discovery.k8s.io/v1", "endpointslices", EndpointSliceRow, namespaces),
        _list(api, "networking.k8s.io/v1", "ingresses", IngressRow, hosted),
    )
    return objects_of(tenant, services, slices, ingresses)


def objects_of(
    tenant: Tenant, services: Sequence[ServiceRow], slices: Iterable[EndpointSliceRow], ingresses: Iterable[IngressRow]
) -> Objects:
    objects = Objects(
        services={(row.metadata.namespace, row.metadata.name): row for row in services},
        of_pods={owner_of(row): row for row in services if is_application_service(row, tenant)},
        ingresses={(row.metadata.namespace, row.metadata.name): row for row in ingresses},
    )
    for row in slices:
        key = row.metadata.namespace, row.metadata.labels.get(_SERVICE_NAME, "")
        objects.slices.setdefault(key, []).append(row)
    return objects


async def _list(api: Cluster, version: str, resource: str, row: type[Row], namespaces: Iterable[str]) -> list[Row]:
    lists = await asyncio.gather(*(api.list(paths.collection(version, resource, each), row) for each in namespaces))
    return [item for items in lists for item in items]
