"""The routes to the Services and Ingresses of manifests and charts; no I/O."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Any

from core.agent.gateway.decisions import requested_ports
from core.agent.gateway.objects import Service, service_of
from core.cluster.openings import ENTRY_POINTS
from core.environment.http_checks.declared_ports import HTTP, HTTPS
from core.environment.http_checks.route import Backing, Page, Route
from core.kube.client.api import Object
from core.model.ports.nginx import NGINX_CLASS
from core.workloads.object_reference import ObjectRef

CHECK = "gondolier.io/check"
"""The annotation of a Service with the ports that are checked: "80,443" or "none". By default, all are."""

INGRESS_CLASSES = ("", "gondolier", NGINX_CLASS)
"""The classes that our ingress controller serves."""

_WORKLOADS = ("Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "ReplicationController")
_PLAIN_PATH = re.compile(r"/[\w./~%-]*")


@dataclass(frozen=True, slots=True)
class Exposure:
    """The cluster of some objects: whether it has `gateways`, those serve `load_balancers`, and has our `ingress`."""

    name: str
    gateways: bool = False
    load_balancers: bool = False
    ingress: bool = False
    open_ports: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class _Port:
    """A port of a Service, with the route to it before it is known how it is published."""

    service: Service
    fields: Object
    route: Route
    has_workload: bool


def object_routes(component: str, site: Exposure, objects: Mapping[ObjectRef, Object]) -> list[Route]:
    """The routes to a component's Services: those that it publishes, and those in front of its own workloads."""
    ports = [port for name in objects if name.built_in == "Service" for port in _ports(component, site, name, objects)]
    ingresses = [name for name in objects if name.built_in == "Ingress"]
    hosted = [route for name in ingresses for route in _ingress_routes(site, name, objects[name], ports)]
    direct = [route for port in ports if (route := _service_route(site, port))]
    return list(dict.fromkeys([*hosted, *direct]))


def _ports(component: str, site: Exposure, name: ObjectRef, objects: Mapping[ObjectRef, Object]) -> Iterator[_Port]:
    spec, checked = _part(objects[name], "spec"), str(_part(objects[name], "metadata", "annotations").get(CHECK, ""))
    workloads = {each: objects[each] for each in objects if _selects(name, spec, each, objects[each])}
    is_off = workloads and all(_part(workload, "spec").get("replicas") == 0 for workload in workloads.values())
    if is_off or not spec.get("selector"):
        return
    metadata = _part(objects[name], "metadata") | {"namespace": name.namespace}
    service = service_of(objects[name] | {"metadata": metadata})
    containers = [each for body in workloads.values() for each in _template(body, "spec").get("containers") or ()]
    for fields in spec.get("ports") or ():
        if not checked or str(fields["port"]) in re.findall(r"\d+", checked):
            backing = Backing(name.namespace, name.name, fields["port"], proxied=bool(service.options.proxy_protocol))
            application, page = next(iter(workloads), name).name, _page(fields, containers)
            route = Route(component, application, site.name, None, page=page, backing=backing)
            yield _Port(service, fields, route, bool(workloads))


def _selects(service: ObjectRef, spec: Object, name: ObjectRef, workload: Object) -> bool:
    if name.built_in not in _WORKLOADS or name.namespace != service.namespace:
        return False
    return _part(spec, "selector").items() <= _template(workload, "metadata", "labels").items()


def _page(port: Object, containers: list[Object]) -> Page | None:
    """The page of a probe on the port that a Service's port leads to, else "/" if the Service says that it is HTTP."""
    for container in containers:
        names = {each.get("name"): each.get("containerPort") for each in container.get("ports") or ()}
        target = port.get("targetPort") or port["port"]
        for get in (_part(container, probe, "httpGet") for probe in ("readinessProbe", "livenessProbe")):
            if get and not get.get("host") and names.get(get["port"], get["port"]) == names.get(target, target):
                path = "/" + str(get.get("path") or "").removeprefix("/")
                return Page(path, tls=get.get("scheme") == "HTTPS", probed=not get.get("httpHeaders"))
    return Page("/") if port.get("appProtocol") == "http" else None


def _service_route(site: Exposure, port: _Port) -> Route | None:
    """None for a Service that nobody has asked to publish, and whose pods are somebody else's."""
    service, route, number = port.service, port.route, port.fields["port"]
    try:
        is_published = site.gateways and (number, "TCP") in requested_ports(
            service, site.load_balancers, site.open_ports
        )
    except ValueError:
        # The condition `GatewaysServing` reports the annotation.
        is_published = False
    if not (port.has_workload or is_published):
        return None
    if not is_published or port.fields.get("protocol", "TCP") != "TCP":
        return route
    if service.options.sources is not None:
        # The gateway rejects its own requests, too.
        return replace(route, port=number, page=None)
    return replace(route, port=number, public=True, tls=bool(route.page and route.page.tls))


def _ingress_routes(site: Exposure, name: ObjectRef, ingress: Object, ports: list[_Port]) -> Iterator[Route]:
    spec, annotations = _part(ingress, "spec"), _part(ingress, "metadata", "annotations")
    chosen = spec.get("ingressClassName") or annotations.get("kubernetes.io/ingress.class") or ""
    is_visited = site.ingress and chosen in INGRESS_CLASSES
    secured = {host for entry in spec.get("tls") or () for host in entry.get("hosts") or ()}
    for rule in spec.get("rules") or ():
        host = str(rule.get("host") or "")
        tls = host in secured or annotations.get(ENTRY_POINTS) == "websecure"
        for path in _part(rule, "http").get("paths") or ():
            for route in _routes_behind(name, _part(path, "backend", "service"), ports):
                page = _page_below(path, route.page) if is_visited and "*" not in host else None
                port = (HTTPS if tls else HTTP) if page else None
                yield replace(route, port=port, public=True, page=page, ingress=True, host=host, tls=tls)


def _routes_behind(ingress: ObjectRef, backend: Object, ports: list[_Port]) -> Iterator[Route]:
    wanted = _part(backend, "port")
    for port in ports:
        is_service = (port.service.namespace, port.service.name) == (ingress.namespace, backend.get("name"))
        is_port = wanted.get("number") == port.fields["port"] or wanted.get("name", 0) == port.fields.get("name")
        if is_service and is_port and port.route.backing:
            yield replace(port.route, backing=replace(port.route.backing, ingress=ingress.name))


def _page_below(path: Object, probed: Page | None) -> Page | None:
    """The probe's page if the rule leads there, else the rule's own path; None if that is a pattern."""
    prefix = str(path.get("path") or "/")
    if probed and path.get("pathType") != "Exact" and f"{probed.path}/".startswith(f"{prefix.rstrip('/')}/"):
        return probed
    return Page(prefix, tls=bool(probed and probed.tls)) if _PLAIN_PATH.fullmatch(prefix) else None


def _template(workload: Object, *keys: str) -> Object:
    return _part(workload, "spec", "template", *keys)


def _part(value: Any, *keys: str) -> Object:
    """A mapping inside an object, empty if it is missing or null."""
    for key in keys:
        value = value.get(key) if isinstance(value, dict) else None
    return value if isinstance(value, dict) else {}
