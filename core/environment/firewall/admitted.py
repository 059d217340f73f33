"""The rules of a machine, from the document, the table of roles and ports, and the recorded endpoints."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass

from core.cluster.context import ClusterContext
from core.cluster.firewall.rules import API, DECLARED, SSH, Cluster, OpenPorts, Rules
from core.cluster.networks import network_of
from core.environment.context import EnvironmentContext
from core.model.checks.addons import ingress_ports
from core.model.ports.connections import ApplicationHost
from core.model.schema.container import Application, ApplicationPort
from core.model.schema.duties import EVERYBODY, Firewall
from core.model.schema.role import Role
from core.model.schema.scope import Scope
from core.providers.machine_context import MachineContext
from core.providers.traffic import AllowedTraffic, TrafficSource, role_traffic

_ROLES: tuple[Role, ...] = ("control-plane", "worker", "gateway")
_OUTSIDE = (TrafficSource.OPERATORS, TrafficSource.BALANCERS)


@dataclass(frozen=True, slots=True)
class Addresses:
    """The addresses of the machines of one component, and of the whole environment."""

    members: Sequence[str]
    machines: Sequence[str]


def machine_rules(
    context: EnvironmentContext, site: MachineContext, roles: Collection[Role], addresses: Addresses, ssh_port: int
) -> Rules:
    """The rules of a machine with these roles, in an environment with a firewall."""
    firewall = context.environment.firewall or Firewall()
    own = [OpenPorts(SSH, "tcp", ssh_port, ssh_port, firewall.ssh)]
    if isinstance(site, ClusterContext):
        own += _of_roles(firewall, site, roles)
    if {"gateway", "docker-host"} & set(roles):
        own += (ports for ports in _published(context, site, firewall) if not _is_declared(firewall, ports))
    return Rules(
        own=list(dict.fromkeys(own)),
        declared=[
            OpenPorts(DECLARED, str(entry.protocol).lower(), entry.port, entry.last, entry.sources)
            for entry in firewall.ports
        ],
        machines=addresses.machines,
        interfaces=firewall.interfaces,
        cluster=_cluster(site, addresses.members) if isinstance(site, ClusterContext) else None,
        containers=context.hosts[site.component].host.container_cidr if site.component in context.hosts else "",
    )


def _is_declared(firewall: Firewall, ports: OpenPorts) -> bool:
    return firewall.entry_for(ports.first, ports.protocol) is not None


def _traffic(context: ClusterContext, roles: Collection[Role]) -> list[AllowedTraffic]:
    cluster = context.blueprint.cluster
    options = {
        "metrics": cluster.expose_metrics,
        "node_ports": cluster.addons.octavia,
        "acme": cluster.acme is not None,
        "vrrp": cluster.gateways.address is not None,
    }
    return list(dict.fromkeys(row for role in roles for row in role_traffic(role, cluster.network, **options)))


def _of_roles(firewall: Firewall, context: ClusterContext, roles: Collection[Role]) -> Iterator[OpenPorts]:
    """The API, and the node ports of OpenStack's load balancers, which its security groups limit."""
    for row in _traffic(context, roles):
        if row.first and row.last and row.source in _OUTSIDE and row.purpose != SSH:
            is_api = row.source is TrafficSource.OPERATORS
            purpose, sources = (API, firewall.api) if is_api else (row.purpose, EVERYBODY)
            yield OpenPorts(purpose, row.protocol, row.first, row.last, sources, is_up_to_provider=not is_api)


def _cluster(context: ClusterContext, members: Sequence[str]) -> Cluster:
    """Every node has the rows of all roles for all members, so that no handover of a role depends on the firewall."""
    cluster, network = context.blueprint.cluster, network_of(context.blueprint)
    inside = (row for row in _traffic(context, _ROLES) if row.source not in _OUTSIDE)
    return Cluster(
        members=members,
        traffic=list({(row.protocol, row.first, row.last): row for row in inside}.values()),
        pod_cidr=cluster.pod_cidr,
        service_cidr=cluster.service_cidr,
        interfaces=network.interfaces,
        tunnel_ports=network.tunnel_ports,
        routers=cluster.internal_networks,
    )


def _published(context: EnvironmentContext, site: MachineContext, firewall: Firewall) -> Iterator[OpenPorts]:
    if isinstance(site, ClusterContext):
        for web_port in ingress_ports(context.environment, site.name):
            yield OpenPorts("the ingress controller", "tcp", web_port, web_port, EVERYBODY)
        for entry in site.blueprint.cluster.gateways.open_ports:
            yield OpenPorts("gateways.open_ports", str(entry.protocol).lower(), entry.port, entry.port, EVERYBODY)
    numbers = _recorded_numbers(context)
    is_limited = context.environment.provider.LIMITS_CLOUD_SCOPE
    by_scope = {Scope.PUBLIC: EVERYBODY, Scope.CLOUD: firewall.cloud_sources(limited_by_provider=is_limited)}
    for component, application, port in _published_ports(context, site.component):
        name, protocol = f"{component}/{application.name}", str(port.protocol)
        number = numbers.get((component, application.name, port.port, protocol))
        # Until its number is known, the likely one is open to the environment, whose applications may wait for it.
        sources, number = (by_scope[port.scope], number) if number else ((), port.published or port.port)
        yield OpenPorts(name, protocol.lower(), number, number, sources, is_limited and port.scope is Scope.CLOUD)


def _published_ports(context: EnvironmentContext, site: str) -> Iterator[tuple[str, Application, ApplicationPort]]:
    environment = context.environment
    hosts = (host for host in environment.hosts() if host.name == site)
    components: list[ApplicationHost] = [*environment.pods(site), *hosts]
    for component in components:
        for application in component.applications:
            published = (port for port in application.ports if port.scope >= Scope.CLOUD and not port.host)
            yield from ((component.name, application, port) for port in published)


def _recorded_numbers(context: EnvironmentContext) -> dict[tuple[str, str, int, str], int]:
    return {
        (record.component, record.application, record.container_port, record.protocol): record.port
        for record in context.store.endpoints.list(context.name)
        if record.scope == str(Scope.CLOUD)
    }
