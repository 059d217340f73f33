"""The routes to the ports that a document declares, in pods and on Docker hosts; no I/O."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from core.environment.http_checks.route import Backing, Page, Route
from core.model.checks.ingress_hosts import is_left_to_cert_manager
from core.model.ports.endpoint import Endpoint
from core.model.ports.nginx import PREFIX
from core.model.schema.container import Application, ApplicationPort, HttpProbe
from core.model.schema.docker_host import DockerStandaloneHost
from core.model.schema.pod import KubernetesPod
from core.model.schema.scope import Protocol, Scope
from core.workloads.pods.ingress.manifests import ingress_name

HTTP, HTTPS = 80, 443


def pod_routes(pod: KubernetesPod, recorded: Sequence[Endpoint], namespace: str, *, acme: bool) -> Iterator[Route]:
    """A route for each port that has a Service; `recorded` are the pod's endpoints, with the gateways' ports."""
    for application, port in _checked_ports(pod.applications):
        if port.scope is not Scope.HOST:
            route = _route(pod.name, pod.cluster, application, port, recorded)
            route = replace(route, backing=Backing(namespace, "", port.port))
            yield from _at_host_names(route, namespace, port, acme=acme) if port.host else [route]


def container_routes(host: DockerStandaloneHost, recorded: Sequence[Endpoint]) -> Iterator[Route]:
    """A route for each TCP port that a Docker host publishes."""
    for application, port in _checked_ports(host.applications):
        route = _route(host.name, host.name, application, port, recorded)
        inside = next((each for each in _endpoints(recorded, application, port) if each.scope is Scope.HOST), None)
        if route.port and inside:
            yield replace(route, container=(inside.address, inside.port))


def _checked_ports(applications: Sequence[Application]) -> Iterator[tuple[Application, ApplicationPort]]:
    return ((application, port) for application in applications for port in application.ports if port.check)


def _route(
    component: str, site: str, application: Application, port: ApplicationPort, recorded: Sequence[Endpoint]
) -> Route:
    published = (each.port for each in _endpoints(recorded, application, port) if each.scope >= Scope.CLOUD)
    number = next(published, None) if port.protocol is Protocol.TCP else None
    page = _page(application, port)
    return Route(component, application.name, site, number, public=port.scope is Scope.PUBLIC, page=page)


def _at_host_names(route: Route, namespace: str, port: ApplicationPort, *, acme: bool) -> Iterator[Route]:
    """The route under each name and path of its port."""
    is_certified = acme or is_left_to_cert_manager(port)
    tls = is_certified or port.https_only
    route = replace(route, port=HTTPS if tls else HTTP, ingress=True, tls=tls, self_signed=tls and not is_certified)
    for host in (*port.hosts, *port.redirected):
        backing = Backing(namespace, "", port.port, ingress_name(route.component, route.application, port, host))
        if host in port.redirected:
            yield replace(
                route, backing=backing, host=host, page=Page(route.page.path if route.page else "/", probed=True)
            )
        for prefix in (path.rstrip("/") for path in port.paths if host in port.hosts):
            yield replace(route, backing=backing, host=host, prefix=prefix, page=_page_at(prefix, route.page, port))


def _page_at(prefix: str, probed: Page | None, port: ApplicationPort) -> Page:
    """The probe's page if it lies below the prefix. A login answers for every page, so a 404 means a missing route."""
    if probed and f"{probed.path}/".startswith(f"{prefix}/") and f"{PREFIX}rewrite-target" not in port.annotations:
        return probed
    return Page(prefix or "/", probed=f"{PREFIX}auth-type" in port.annotations)


def _endpoints(recorded: Sequence[Endpoint], application: Application, port: ApplicationPort) -> Iterator[Endpoint]:
    key = application.name, port.port, port.protocol
    return (each for each in recorded if (each.application, each.container_port, each.protocol) == key)


def _page(application: Application, port: ApplicationPort) -> Page | None:
    probes = (probe for probe in (application.probe, application.liveness) if isinstance(probe, HttpProbe))
    return next((Page(probe.path, probed=True) for probe in probes if probe.port == port.port), None)
