"""Names and ports of the services of a cluster's pods, kept between deployments."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass

from core.kube.rows import IPV6, PUBLISH, ServiceRow
from core.model.checks.addons import ingress_ports
from core.model.ports.allocation import ALL_PORTS, AvailablePorts, NoFreePort, PortKey, allocate, published_ports
from core.model.schema.container import Application, ApplicationPort
from core.model.schema.declaration import Declaration
from core.model.schema.pod import KubernetesPod
from core.model.schema.scope import Protocol, Scope
from core.support.errors import Refusal
from core.workloads.pods.rendering import NOT_PUBLISHED, Manifest, has_service, service_name, with_digest
from core.workloads.tenant import APPLICATION, ID, MANIFEST, SCOPE, SOLE_TENANT, Tenant

_PROTOCOLS = {str(protocol): protocol for protocol in Protocol}


@dataclass(frozen=True, slots=True)
class DesiredService:
    """The desired Service of an application, with the number of each of its `ports`, and the existing one."""

    application: str
    manifest: Manifest
    live: ServiceRow | None
    ports: Mapping[ApplicationPort, int]

    @property
    def hidden_numbers(self) -> list[ApplicationPort]:
        """The ports that siblings do not reach by their own number, because another port has kept that one."""
        owners = {(number, port.protocol): port for port, number in self.ports.items()}
        return [port for port in self.ports if owners.get((port.port, port.protocol), port) != port]

    @property
    def newly_published(self) -> dict[ApplicationPort, int]:
        """The ports without a host name at which the gateways do not serve the same container port yet."""
        served = _published_ports(self.live) if self.live else []
        numbers = allocated_ports([self.live]) if self.live else {}
        current = {(key.container_port, key.protocol, number) for key, number in numbers.items()}
        return {
            port: number
            for port, number in self.ports.items()
            if port.scope >= Scope.CLOUD and not port.host
            if (number, port.protocol) not in served or (port.port, port.protocol, number) not in current
        }


def is_application_service(row: ServiceRow, tenant: Tenant = SOLE_TENANT) -> bool:
    """Whether a service belongs to a declared application; these services are all in one namespace."""
    labels = row.metadata.labels
    is_owned = tenant.owns(labels) and {ID, APPLICATION} <= labels.keys() and not {MANIFEST, SCOPE} & labels.keys()
    return is_owned and row.metadata.namespace == tenant.namespace


def is_alias(row: ServiceRow, tenant: Tenant = SOLE_TENANT) -> bool:
    """Whether a service is the plain name of an application."""
    return tenant.owns_alias(row.metadata.labels) and row.metadata.namespace == tenant.namespace


def in_namespace(live: Iterable[ServiceRow], tenant: Tenant) -> list[ServiceRow]:
    """The services in the environment's namespace."""
    return [row for row in live if row.metadata.namespace == tenant.namespace]


def owner_of(row: ServiceRow) -> tuple[str, str]:
    """The pod and application to which a service belongs."""
    return row.metadata.labels[ID], row.metadata.labels[APPLICATION]


def desired_services(
    declaration: Declaration,
    cluster: str,
    pod: KubernetesPod,
    live: Sequence[ServiceRow],
    available: AvailablePorts = ALL_PORTS,
    *,
    tenant: Tenant = SOLE_TENANT,
) -> list[DesiredService]:
    """The desired services of a pod; existing services keep their names and allocated ports.

    `live` are the services of all namespaces, because the gateway ports that they publish are taken. `available` are
    the ports that the gateways offer. In a shared cluster, which has no gateways, services use their containers' ports.
    Raises `Refusal` if no port of the gateways is free, or a chosen one is not.
    """
    port_keys = published_ports(declaration, cluster)
    if tenant.is_shared:
        ports = {key: key.container_port for key in port_keys}
    else:
        ports = _allocate_ports(port_keys, cluster, live, available, ingress_ports(declaration, cluster))
    existing = {owner_of(row): row for row in live if is_application_service(row, tenant)}
    names = service_names(declaration, cluster, live, tenant)
    services = []
    for application in pod.applications:
        if has_service(application):
            key = (pod.name, application.name)
            application_ports = _ports_of(pod.name, application, ports)
            manifest = service_manifest(pod, application, names[key], application_ports, tenant)
            services.append(DesiredService(application.name, manifest, existing.get(key), application_ports))
    return services


def service_manifest(
    pod: KubernetesPod,
    application: Application,
    name: str,
    allocated: Mapping[ApplicationPort, int],
    tenant: Tenant = SOLE_TENANT,
) -> Manifest:
    """The Service of one application in a pod; `allocated` maps its ports, except host ports, to service ports."""
    ports = [port for port in application.ports if port.scope is not Scope.HOST]
    # Only gateways read this annotation, also those of a cluster that other environments use.
    published = [port for port in ports if port.scope >= Scope.CLOUD and not (tenant.is_shared or port.host)]
    labels = tenant.labels(pod.name) | {APPLICATION: application.name}
    metadata = {"name": name, "namespace": tenant.namespace, "labels": labels}
    manifest: Manifest = {"apiVersion": "v1", "kind": "Service", "metadata": metadata}
    annotation = ",".join(f"{allocated[port]}/{port.protocol}" for port in published)
    manifest["metadata"]["annotations"] = {PUBLISH: annotation or NOT_PUBLISHED}
    # The scope `cloud` is the machines' network, which is one of IPv4.
    if public := [port for port in published if (port.scope, port.protocol) == (Scope.PUBLIC, Protocol.TCP)]:
        manifest["metadata"]["annotations"][IPV6] = ",".join(f"{allocated[port]}/TCP" for port in public)
    manifest["spec"] = {
        "type": "ClusterIP",
        "selector": tenant.replica_labels(pod.name),
        "ports": [*(_service_port(port, allocated[port]) for port in ports), *_own_ports(allocated)],
    }
    return with_digest(manifest)


def _own_ports(allocated: Mapping[ApplicationPort, int]) -> list[Manifest]:
    """The container's own numbers, which siblings use, where the Service lacks them; gateways do not publish these."""
    numbers = {(number, port.protocol) for port, number in allocated.items()}
    return [_service_port(port, port.port) for port in allocated if (port.port, port.protocol) not in numbers]


def _service_port(port: ApplicationPort, allocated: int) -> Manifest:
    return {
        "name": f"{allocated}-{str(port.protocol).lower()}",
        "port": allocated,
        "targetPort": port.port,
        "protocol": str(port.protocol),
    }


def obsolete_services(pod: KubernetesPod, live: Iterable[ServiceRow], tenant: Tenant = SOLE_TENANT) -> list[ServiceRow]:
    """Services of the pod that no application needs any more."""
    desired = {application.name for application in pod.applications if has_service(application)}
    pod_services = (row for row in live if is_application_service(row, tenant) and owner_of(row)[0] == pod.name)
    return [row for row in pod_services if owner_of(row)[1] not in desired]


def allocated_ports(live: Iterable[ServiceRow], tenant: Tenant = SOLE_TENANT) -> dict[PortKey, int]:
    """The current ports of the applications' services; a container's own number counts only if it is the only one."""
    return {
        PortKey(*owner_of(row), int(port.target_port), _PROTOCOLS[port.protocol]): port.port
        for row in live
        if is_application_service(row, tenant)
        for port in sorted(row.spec.ports, key=lambda port: port.port != port.target_port)
        if port.protocol in _PROTOCOLS and str(port.target_port).isdecimal()
    }


def _allocate_ports(
    desired: Mapping[PortKey, ApplicationPort],
    cluster: str,
    live: Sequence[ServiceRow],
    available: AvailablePorts,
    ingress: Sequence[int],
) -> dict[PortKey, int]:
    reserved = _foreign_ports(live) | {
        PortKey("", "kube-system/gondolier-ingress", port, Protocol.TCP): port for port in ingress
    }
    previous = reserved | allocated_ports(live)
    chosen = {key: port.published for key, port in desired.items() if port.published}
    inner = {key for key, port in desired.items() if port.scope < Scope.CLOUD or port.host}
    try:
        # Foreign ports come last, so that our services keep the ports that they have.
        return allocate((*desired, *reserved), previous, available, chosen=chosen, inner=inner)
    except NoFreePort as error:
        raise Refusal(str(error), where=cluster) from None


def _foreign_ports(live: Iterable[ServiceRow]) -> dict[PortKey, int]:
    """The ports that the gateways publish for services that are not ours."""
    ports: dict[PortKey, int] = {}
    for row in live:
        if not is_application_service(row):
            name = f"{row.metadata.namespace}/{row.metadata.name}"
            for number, protocol in _published_ports(row):
                ports[PortKey("", name, number, protocol)] = number
    return ports


def _published_ports(row: ServiceRow) -> list[tuple[int, Protocol]]:
    """The ports that the gateway's agent publishes for a service: those in its annotation, else all of them."""
    ports = [(port.port, _PROTOCOLS[port.protocol]) for port in row.spec.ports if port.protocol in _PROTOCOLS]
    requested = row.metadata.annotations.publish
    if requested is not None:
        return [(port, protocol) for port, protocol in ports if f"{port}/{protocol}" in _parse_ports(requested)]
    if row.status.load_balancer.ingress:
        return ports
    is_published_by_default = row.metadata.namespace == "default" and row.metadata.name != "kubernetes"
    return (
        ports if is_published_by_default and row.spec.type != "ExternalName" and row.spec.cluster_ip != "None" else []
    )


def _parse_ports(text: str) -> set[str]:
    entries = {entry.strip(' "[]').upper() for entry in text.split(",")} - {"", NOT_PUBLISHED.upper()}
    return {entry if "/" in entry else f"{entry}/TCP" for entry in entries}


def _ports_of(pod: str, application: Application, ports: Mapping[PortKey, int]) -> dict[ApplicationPort, int]:
    return {
        port: ports[PortKey(pod, application.name, port.port, port.protocol)]
        for port in application.ports
        if port.scope is not Scope.HOST
    }


def service_names(
    declaration: Declaration, cluster: str, live: Iterable[ServiceRow], tenant: Tenant
) -> dict[tuple[str, str], str]:
    """A service name for each application: its existing one, else a unique one."""
    names = {owner_of(row): row.metadata.name for row in live if is_application_service(row, tenant)}
    used_names = {row.metadata.name for row in in_namespace(live, tenant)}
    for pod in declaration.pods(cluster):
        for application in pod.applications:
            key = (pod.name, application.name)
            if key not in names:
                plain = service_name(*key)
                names[key] = plain if plain not in used_names else service_name(*key, unique=False)
                used_names.add(names[key])
    return names
