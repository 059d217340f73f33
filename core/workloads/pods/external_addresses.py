"""Waits for the addresses of published ports, and lists the endpoints at which they can be reached."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Iterator, Mapping, Sequence
from itertools import product

import msgspec

from core.agent.common.probe import concrete_name
from core.engine.step import Change, Report
from core.kube.client import paths
from core.kube.client.errors import Forbidden
from core.kube.rows import EventRow, IngressRow, NodeRow, PodRow, ServiceRow
from core.model.checks.ingress_hosts import is_left_to_cert_manager
from core.model.ports.endpoint import Endpoint, GatewayAddress
from core.model.schema.container import ApplicationPort
from core.model.schema.pod import KubernetesPod
from core.model.schema.scope import Scope
from core.support.decodable import decodable
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.ingress.manifests import ingress_name
from core.workloads.pods.publishing import Key, PublishingRow, live_publishing_objects
from core.workloads.tenant import APPLICATION, SCOPE

_POLL_INTERVAL = 1.0
_HTTP, _HTTPS = 80, 443
_NODE_PAGE_SIZE = 20
_MAX_NODES = 3
"""The number of nodes whose addresses are listed for a node port; all nodes of a cluster answer there."""


class Addresses:
    """Probe and apply of a step that waits for the addresses of a pod's load balancers and Ingresses."""

    def __init__(self, context: WorkloadContext, pod: KubernetesPod) -> None:
        self._context = context
        self._pod = pod
        self._timeout = context.address_timeouts

    async def probe(self) -> Sequence[Change]:
        return [Change("wait", f"address of {' '.join(key)}", after=reason) for key, reason in await self._pending()]

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        reported: set[str] = set()
        while pending := await self._pending():
            for key, reason in pending:
                if reason not in reported:
                    report(f"{' '.join(key)}: {reason}")
                    reported.add(reason)
            await asyncio.sleep(_POLL_INTERVAL)
        for (kind, name), row in (await live_publishing_objects(self._context, self._pod.name)).items():
            if _lacks_address(row):
                report(f"{kind} {name}: {await self._reason(kind, name)}", "warning")

    async def _pending(self) -> list[tuple[Key, str]]:
        """The objects that may still get an address, with what is known about it."""
        live = await live_publishing_objects(self._context, self._pod.name)
        pending = []
        for key, row in live.items():
            created = row.metadata.creation_timestamp
            age = time.time() - created.timestamp() if created else 0.0
            if _lacks_address(row) and age < self._timeout.working:
                events = await self._events(*key)
                if events or age < self._timeout.silent:
                    pending.append((key, events[-1].message if events else "waiting for an address"))
        return pending

    async def _reason(self, kind: str, name: str) -> str:
        events = await self._events(kind, name)
        last_event = f" ({events[-1].message})" if events else ""
        if kind == "Ingress":
            hint = "" if self._context.tenant.is_shared else "; it needs the gateways' ports 80 and 443"
            return f"no ingress controller has assigned an address{last_event}{hint}"
        return f"the cluster has assigned no address{last_event}: the ports are reached on its nodes"

    async def _events(self, kind: str, name: str) -> Sequence[EventRow]:
        fields = f"involvedObject.kind={kind},involvedObject.name={name}"
        return await (await self._context.cluster()).list(
            paths.events(self._context.tenant.namespace), EventRow, fields=fields
        )


def _lacks_address(row: PublishingRow) -> bool:
    needs_address = isinstance(row, IngressRow) or row.spec.type == "LoadBalancer"
    return needs_address and not row.status.load_balancer.ingress


async def external_endpoints(context: WorkloadContext, pod: KubernetesPod) -> list[Endpoint]:
    """The endpoints of a pod's published ports, as far as they have an address."""
    live = await live_publishing_objects(context, pod.name)
    needs_nodes = any(isinstance(row, ServiceRow) and not row.status.load_balancer.ingress for row in live.values())
    nodes = await _nodes(context, pod) if needs_nodes else []
    return [
        Endpoint(pod.name, application, address, number, scope, port.scope, port.port, port.protocol)
        for row in live.values()
        if isinstance(row, ServiceRow)
        for application, port in _published_ports(pod, row)
        for scope, address, number in _addresses(row, port, nodes)
    ] + list(_named_endpoints(context, pod, live))


def _named_endpoints(
    context: WorkloadContext, pod: KubernetesPod, live: Mapping[Key, PublishingRow]
) -> Iterator[Endpoint]:
    """The endpoints at each host name and path whose Ingress has an address; a redirected name is none."""
    served = {name for (kind, name), row in live.items() if kind == "Ingress" and not _lacks_address(row)}
    for application in pod.applications:
        for port in application.ports:
            has_tls = context.has_acme or port.https_only or is_left_to_cert_manager(port)
            numbers = (_HTTPS, _HTTP) if has_tls else (_HTTP,)
            hosts = (host for host in port.hosts if ingress_name(pod.name, application.name, port, host) in served)
            for host, path, number in product(map(concrete_name, hosts), port.paths, numbers):
                place = pod.name, application.name, host, number
                yield Endpoint(*place, Scope.PUBLIC, port.scope, port.port, port.protocol, path.rstrip("/"))


def _published_ports(pod: KubernetesPod, row: ServiceRow) -> Iterator[tuple[str, ApplicationPort]]:
    """The ports that an object publishes, with the names of their applications."""
    labels = row.metadata.labels
    for application in pod.applications:
        if application.name == labels[APPLICATION]:
            for port in application.ports:
                if not port.host and labels[SCOPE] == str(port.scope):
                    yield application.name, port


def _addresses(
    row: ServiceRow, port: ApplicationPort, nodes: Sequence[GatewayAddress]
) -> Iterator[tuple[Scope, str, int]]:
    assigned = [ingress.ip or ingress.hostname for ingress in row.status.load_balancer.ingress]
    yield from ((Scope.PUBLIC, address, port.published or port.port) for address in assigned)
    if not assigned:
        matching_ports = (
            service_port
            for service_port in row.spec.ports
            if (service_port.target_port or service_port.port, service_port.protocol) == (port.port, str(port.protocol))
        )
        number = next((service_port.node_port for service_port in matching_ports), 0)
        for node in nodes if number else ():
            public = port.scope is Scope.PUBLIC
            yield (port.scope, (node.floating if public else None) or node.fixed, number)


async def _nodes(context: WorkloadContext, pod: KubernetesPod) -> list[GatewayAddress]:
    """The addresses of some nodes: those that were recorded before, as long as they exist.

    A user who may not read nodes still sees on which ones the pod's replicas run.
    """
    cluster = await context.cluster()
    try:
        # A large cluster has thousands of nodes; the first ones by name are enough.
        listing = await cluster.get(paths.collection("v1", "nodes"), [("limit", str(_NODE_PAGE_SIZE))])
        nodes = [
            _node_address(row) for row in msgspec.convert((listing or {}).get("items", ()), decodable(list[NodeRow]))
        ]
    except Forbidden:
        replicas = await cluster.list(context.path("v1", "pods"), PodRow, labels=context.tenant.selector(pod.name))
        nodes = [GatewayAddress(address) for address in {row.status.host_ip for row in replicas}]
    nodes = sorted((node for node in nodes if node.fixed), key=lambda node: node.fixed)
    recorded = {endpoint.address for endpoint in context.recorded(pod.name)}
    recorded_nodes = [node for node in nodes if recorded & {node.fixed, node.floating}]
    return (recorded_nodes or nodes)[:_MAX_NODES]


def _node_address(row: NodeRow) -> GatewayAddress:
    addresses = {entry.type: entry.address for entry in row.status.addresses}
    return GatewayAddress(addresses.get("InternalIP", ""), addresses.get("ExternalIP"))
