"""The endpoints of a pod's applications, from existing services and gateways."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from core.kube.rows import ServiceRow
from core.model.ports.allocation import PortKey
from core.model.ports.endpoint import Endpoint, GatewayAddress, PublishedPort, endpoints
from core.model.schema.container import Application, ApplicationPort
from core.model.schema.pod import KubernetesPod
from core.model.schema.scope import Scope
from core.workloads.pods.ports import allocated_ports, is_application_service, owner_of
from core.workloads.tenant import SOLE_TENANT, Tenant


def pod_endpoints(
    pod: KubernetesPod, live: Iterable[ServiceRow], gateways: Sequence[GatewayAddress], tenant: Tenant = SOLE_TENANT
) -> list[Endpoint]:
    """The endpoints of all applications of a pod; a port without a service yet has none."""
    services = {
        owner_of(row)[1]: row for row in live if is_application_service(row, tenant) and owner_of(row)[0] == pod.name
    }
    service_ports = allocated_ports(services.values(), tenant)
    all_endpoints: list[Endpoint] = []
    for application in pod.applications:
        row = services.get(application.name)
        ports = [
            port
            for port in (
                _published_port(pod, application, declared_port, service_ports) for declared_port in application.ports
            )
            if port
        ]
        all_endpoints += endpoints(pod.name, application.name, ports, row.spec.cluster_ip if row else None, gateways)
    return all_endpoints


def _published_port(
    pod: KubernetesPod, application: Application, port: ApplicationPort, service_ports: dict[PortKey, int]
) -> PublishedPort | None:
    if port.scope is Scope.HOST:
        return PublishedPort(port)
    allocated = service_ports.get(PortKey(pod.name, application.name, port.port, port.protocol))
    return None if allocated is None else PublishedPort(port, allocated)
