"""The ports that Kubernetes objects open: Services, Ingresses, and pods with ports of their node; no I/O."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import replace
from functools import partial
from typing import Any

import msgspec

from core.agent.gateway.decisions import publications
from core.agent.gateway.objects import Service, service_of
from core.api.built_in import built_in
from core.cluster.daemons.gateway import RESERVED_PORTS
from core.kube.client.api import Object
from core.model.audience import Audience
from core.model.ports.nginx import NGINX_CLASS, allowed_networks, redirects_to_https
from core.model.ports.opening import (
    ANYWHERE,
    BALANCER,
    GATEWAYS,
    INGRESS,
    NETWORK,
    NODES,
    Opening,
    Sources,
    common_sources,
    newly_open,
    sources_of,
)
from core.support.decodable import decodable

ENTRY_POINTS = "traefik.ingress.kubernetes.io/router.entrypoints"
"""The annotation that limits an Ingress to some of Traefik's ports."""

_INTERNAL_BALANCER = "service.beta.kubernetes.io/openstack-internal-load-balancer"

_POD_SPECS: dict[str, tuple[str, ...]] = {
    "Pod": ("spec",),
    "CronJob": ("spec", "jobTemplate", "spec", "template", "spec"),
    **dict.fromkeys(
        ("Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "ReplicationController", "Job"),
        ("spec", "template", "spec"),
    ),
}


class _Part(msgspec.Struct, frozen=True, rename="camel", omit_defaults=True):
    """The fields of an object that decide what it opens."""


class _Port(_Part, frozen=True):
    """A port of a Service or a container."""

    protocol: str = ""
    port: int = 0
    node_port: int = 0
    container_port: int = 0
    host_port: int = 0


class _Container(_Part, frozen=True):
    ports: tuple[_Port, ...] = ()


class _PodSpec(_Part, frozen=True):
    host_network: bool = False
    containers: tuple[_Container, ...] = ()
    init_containers: tuple[_Container, ...] = ()


class _ServiceSpec(_Part, frozen=True):
    type: str = ""
    cluster_ip: str = msgspec.field(default="", name="clusterIP")
    ports: tuple[_Port, ...] = ()
    external_ips: tuple[str, ...] = msgspec.field(default=(), name="externalIPs")
    external_traffic_policy: str = ""
    health_check_node_port: int = 0
    allocate_load_balancer_node_ports: bool = True
    load_balancer_class: str = ""
    load_balancer_source_ranges: tuple[str, ...] = ()


class _Path(_Part, frozen=True):
    path: str = ""


class _Paths(_Part, frozen=True):
    paths: tuple[_Path, ...] = ()


class _Rule(_Part, frozen=True):
    host: str = ""
    http: _Paths = _Paths()


class _IngressSpec(_Part, frozen=True):
    ingress_class_name: str = ""
    tls: tuple[dict[str, Any], ...] = ()
    rules: tuple[_Rule, ...] = ()
    default_backend: dict[str, Any] = {}


_Open = Callable[..., Opening]
"""Makes an opening of one object from protocol, port, where, and the keyword `sources`."""


def opened_by(
    audience: Audience, what: str, namespace: str, before: Object | None, after: Object
) -> tuple[Opening, ...]:
    """What the change of an object in this namespace opens or widens; `before` is None for a new object."""
    if built_in(after["apiVersion"], after["kind"]) not in ("Service", "Ingress", *_POD_SPECS):
        return ()
    of_object = partial(_openings, audience, what, namespace, after["kind"])
    return newly_open(of_object(before) if before else (), of_object(after))


def opened_by_balancing(audience: Audience, service: Object) -> tuple[Opening, ...]:
    """What a Service of the cluster opens once the gateways serve load balancers without a class."""
    namespace, name = service["metadata"]["namespace"], service["metadata"]["name"]
    before, after = (
        _openings(replace(audience, is_balancing=state), f"Service {namespace}/{name}", namespace, "Service", service)
        for state in (False, True)
    )
    return newly_open(before, after)


def ingress_openings(audience: Audience, what: str, route: str, *, https_only: bool) -> list[Opening]:
    """The openings of one host name and path."""
    ports = (443,) if https_only else (80, 443)
    return [
        Opening(what, "TCP", port, INGRESS, audience.place, audience.at_ingress(port), route=route.rstrip("/"))
        for port in ports
    ]


def _openings(audience: Audience, what: str, namespace: str, kind: str, manifest: Object) -> list[Opening]:
    manifest = _without_nulls(manifest)
    opening = partial(Opening, what, place=audience.place)
    try:
        if kind in _POD_SPECS:
            return list(_host_ports(audience, opening, _read(manifest, _POD_SPECS[kind], _PodSpec)))
        annotations = _read(manifest, ("metadata", "annotations"), dict[str, str])
        if kind == "Ingress":
            return list(_routes(audience, what, _read(manifest, ("spec",), _IngressSpec), annotations))
        metadata = {"name": manifest["metadata"]["name"], "namespace": namespace, "annotations": annotations}
        return list(_service_ports(audience, opening, metadata, _read(manifest, ("spec",), _ServiceSpec)))
    except msgspec.ValidationError:
        # The API server refuses an object with a field of the wrong type, and names the field.
        return []


def _read(manifest: Any, path: tuple[str, ...], part: type[Any]) -> Any:
    for key in path:
        manifest = msgspec.convert(manifest, dict[str, Any]).get(key, {})
    return msgspec.convert(manifest, decodable(part))


def _without_nulls(data: Any) -> Any:
    """Templates leave fields empty, which means the same as leaving them out."""
    if isinstance(data, dict):
        return {key: _without_nulls(value) for key, value in data.items() if value is not None}
    return [_without_nulls(item) for item in data if item is not None] if isinstance(data, list | tuple) else data


def _host_ports(audience: Audience, opening: _Open, pod: _PodSpec) -> Iterator[Opening]:
    """In the node's network, a pod opens whatever it listens on; only the ports that it declares are known."""
    for port in (port for container in (*pod.init_containers, *pod.containers) for port in container.ports):
        if number := port.container_port if pod.host_network else port.host_port:
            protocol = port.protocol or "TCP"
            yield opening(
                protocol, number, NODES, sources=audience.at_nodes(number, protocol), target_port=port.container_port
            )


def _routes(audience: Audience, what: str, spec: _IngressSpec, annotations: dict[str, str]) -> Iterator[Opening]:
    routes = [f"{rule.host or '*'}{path.path}" for rule in spec.rules for path in rule.http.paths or (_Path(),)]
    networks = allowed_networks(annotations) if spec.ingress_class_name == NGINX_CLASS else None
    for route in (*routes, *(["*"] if spec.default_backend else [])):
        for opening in ingress_openings(audience, what, route, https_only=_is_https_only(spec, annotations)):
            limited = opening.sources if networks is None else common_sources(opening.sources, sources_of(networks))
            yield replace(opening, sources=limited)


def is_https_only(ingress: Object) -> bool:
    """Whether Gondolier's ingress controller answers plain HTTP for an Ingress at most with a redirection."""
    annotations = _read(ingress, ("metadata", "annotations"), dict[str, str])
    return _is_https_only(_read(ingress, ("spec",), _IngressSpec), annotations)


def _is_https_only(spec: _IngressSpec, annotations: dict[str, str]) -> bool:
    if spec.ingress_class_name == NGINX_CLASS:
        return redirects_to_https(annotations, has_tls=bool(spec.tls))
    return annotations.get(ENTRY_POINTS) == "websecure"


def _service_ports(audience: Audience, opening: _Open, metadata: Object, spec: _ServiceSpec) -> Iterator[Opening]:
    service = service_of({"metadata": metadata, "spec": msgspec.to_builtins(spec)})
    is_served = audience.has_gateways and service.load_balancer and (audience.is_balancing or service.classed)
    if audience.has_gateways:
        yield from _gateway_ports(audience, opening, service, is_served=is_served)
    for _, number, protocol in service.ports:
        addresses = dict.fromkeys(spec.external_ips, audience.at_nodes(number, protocol))
        if spec.type == "LoadBalancer" and not is_served:
            is_internal = metadata["annotations"].get(_INTERNAL_BALANCER) == "true"
            addresses[BALANCER] = _limited((NETWORK if is_internal else ANYWHERE,), service)
        for where, sources in addresses.items():
            yield opening(protocol, number, where, sources=sources, target_port=number)
    yield from _node_ports(audience, opening, spec)


def _gateway_ports(audience: Audience, opening: _Open, service: Service, *, is_served: bool) -> Iterator[Opening]:
    """The gateways' own agent decides, so plans and gateways cannot differ in their rules."""
    for requested in publications([service], (), RESERVED_PORTS, (), is_served, open_ports=audience.open_ports):
        if requested.has_port:
            sources = _limited(audience.at_gateways(requested.port, requested.protocol), service)
            yield opening(requested.protocol, requested.port, GATEWAYS, sources=sources, target_port=requested.port)


def _limited(sources: Sources, service: Service) -> Sources:
    ranges = service.options.sources
    return sources if ranges is None else common_sources(sources, sources_of(ranges))


def _node_ports(audience: Audience, opening: _Open, spec: _ServiceSpec) -> Iterator[Opening]:
    """Source ranges do not apply to node ports (kubernetes.io, "Service": "Type LoadBalancer")."""
    is_balancer = spec.type == "LoadBalancer"
    for port in spec.ports:
        if spec.type == "NodePort" or (is_balancer and (spec.allocate_load_balancer_node_ports or port.node_port)):
            protocol = port.protocol or "TCP"
            sources = audience.at_nodes(port.node_port, protocol)
            yield opening(protocol, port.node_port or None, NODES, sources=sources, target_port=port.port)
    if is_balancer and spec.external_traffic_policy == "Local":
        number = spec.health_check_node_port or None
        yield opening("TCP", number, NODES, sources=audience.at_nodes(number, "TCP"))
