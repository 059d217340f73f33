"""Checks the host names under which ports are published."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from core.agent.common.probe import concrete_name
from core.model.base import Path
from core.model.contradiction import Contradiction, repeated
from core.model.ports.connections import ApplicationHost
from core.model.ports.nginx import CLASS_ANNOTATION, port_flaws
from core.model.schema.container_port import ApplicationPort
from core.model.schema.declaration import Declaration
from core.model.schema.scope import Protocol, Scope

_ISSUERS = {"cert-manager.io/issuer", "cert-manager.io/cluster-issuer"}
_TRUE_IN_GO = ("1", "t", "T", "true", "True", "TRUE")


def is_left_to_cert_manager(port: ApplicationPort) -> bool:
    """Whether cert-manager owns the Secret of the port's Ingress (`hasShimAnnotation` in its source)."""
    return not _ISSUERS.isdisjoint(port.annotations) or port.annotations.get("kubernetes.io/tls-acme") in _TRUE_IN_GO


def acme_hosts(declaration: Declaration, cluster: str) -> list[str]:
    """The host names that get certificates from `acme`: those whose Secret is neither cert-manager's nor declared."""
    ports = (
        port for pod in declaration.pods(cluster) for application in pod.applications for port in application.ports
    )
    declared = {
        manifest["metadata"]["name"]
        for component in declaration.manifests(cluster)
        for manifest in component.manifests
        if manifest["kind"] == "Secret" and manifest["metadata"].get("namespace", "default") == "default"
    }
    hosts = {host for port in ports if not is_left_to_cert_manager(port) for host in (*port.hosts, *port.redirected)}
    return sorted(host for host in hosts if concrete_name(host) not in declared)


def port_host_contradictions(declaration: Declaration) -> Iterator[Contradiction]:
    """Host names that nothing would serve, or that two ports would share."""
    hosted = list(_hosted_ports(declaration))
    for path, port in hosted:
        if declaration.components[int(path[1])].kind != "KubernetesPod":
            allowed = "no host name: a Docker host has no ingress controller – a cluster of one machine has"
            yield Contradiction((*path, "host"), f'"{port.hosts[0]}"', allowed)
        elif port.scope is not Scope.PUBLIC or port.protocol is not Protocol.TCP:
            actual = f"port {port.port}/{port.protocol} of scope {port.scope}"
            about = ((*path, "scope"), (*path, "protocol"))
            yield Contradiction((*path, "host"), actual, "a host name for a TCP port of scope public", about)
        elif port.redirected and not _has_own_ingress(declaration, path, port):
            allowed = "redirections only with Gondolier's ingress controller; for others, use their annotations"
            yield Contradiction((*path, "redirect_from"), f'"{port.redirected[0]}"', allowed, (("provider", "kind"),))
        yield from _wildcard_misuses(path, port)
    yield from _shared_names(declaration, hosted)
    names = {host: (*path, "host") for path, port in hosted for host in (*port.hosts, *port.redirected)}
    yield from _wildcard_contradictions(declaration, names)


def annotation_contradictions(declaration: Declaration) -> Iterator[Contradiction]:
    """nginx's annotations that Gondolier's ingress controller would pass over; only new documents are checked."""
    for path, port in _hosted_ports(declaration):
        for flaw in port_flaws(port) if _has_own_ingress(declaration, path, port) else ():
            yield Contradiction((*path, "annotations", flaw.key), "an annotation that would do nothing", flaw.allowed)


def _has_own_ingress(declaration: Declaration, path: Path, port: ApplicationPort) -> bool:
    name = getattr(declaration.components[int(path[1])], "cluster", "")
    clusters = (cluster for cluster in declaration.clusters() if cluster.name == name)
    is_off = any(cluster.addons.ingress is False for cluster in clusters)
    return not (declaration.provider.HAS_CLUSTER or is_off or CLASS_ANNOTATION in port.annotations)


def _wildcard_misuses(path: Path, port: ApplicationPort) -> Iterator[Contradiction]:
    if port.has_wildcard and port.paths != ("/",):
        allowed = "a path only without a wildcard: it would also take that path from the names of other ports"
        yield Contradiction((*path, "path"), f'"{port.paths[0]}" for a wildcard', allowed)
    if port.redirected and "*" in port.hosts[0]:
        allowed = "a first name without `*`: visitors of `redirect_from` are sent there"
        yield Contradiction((*path, "host"), f'"{port.hosts[0]}"', allowed)
    for name in (name for name in port.redirected if "*" in name):
        yield Contradiction((*path, "redirect_from"), f'"{name}"', "a name without `*`")


def _shared_names(declaration: Declaration, hosted: Sequence[tuple[Path, ApplicationPort]]) -> Iterator[Contradiction]:
    """Ports may share a name by their paths, if they are in one cluster, and agree on who issues its certificate."""
    routes = [
        ((*path, "host"), f"{host}{prefix.rstrip('/')}")
        for path, port in hosted
        for host in port.hosts
        for prefix in port.paths
    ]
    redirects = [((*path, "redirect_from"), name) for path, port in hosted for name in port.redirected]
    served = {host: (*path, "host") for path, port in hosted for host in port.hosts}
    for clash in (*repeated(routes, "host name of a port"), *repeated(redirects, "redirected name")):
        about = tuple((*place[:-1], "path") for place in (clash.path, *clash.about))
        yield replace(clash, about=(*clash.about, *about))
    for path, name in (redirect for redirect in redirects if redirect[1] in served):
        yield Contradiction(path, f'"{name}"', "a name that is no port's `host`", (served[name],))
    yield from _divided_names(declaration, hosted)


def _divided_names(declaration: Declaration, hosted: Sequence[tuple[Path, ApplicationPort]]) -> Iterator[Contradiction]:
    first: dict[str, tuple[Path, ApplicationPort]] = {}
    for path, port, host in ((path, each, host) for path, each in hosted for host in each.hosts):
        earlier, other = first.setdefault(host, (path, port))
        if not set(other.paths).isdisjoint(port.paths):
            continue
        clusters = {getattr(declaration.components[int(each[1])], "cluster", "") for each in (path, earlier)}
        if len(clusters) > 1:
            allowed = "all paths of a name in one cluster: its DNS record leads to only one"
            yield Contradiction((*path, "host"), f'"{host}" in a second cluster', allowed, (earlier,))
        elif is_left_to_cert_manager(port) != is_left_to_cert_manager(other):
            allowed = "cert-manager's annotation on all ports of a name, or on none: they share its certificate"
            yield Contradiction((*path, "host"), f'"{host}" with another issuer', allowed, (earlier,))


def _wildcard_contradictions(declaration: Declaration, paths: Mapping[str, Path]) -> Iterator[Contradiction]:
    by_http = (cluster.name for cluster in declaration.clusters() if cluster.acme and not cluster.acme.dns)
    unprovable = {host for cluster in by_http for host in acme_hosts(declaration, cluster)}
    for host in (host for host in paths if "*" in host):
        if host in unprovable:
            allowed = "a wildcard only with `acme.dns`: authorities certify it only after a challenge in DNS"
            yield Contradiction(paths[host], f'"{host}"', allowed)
        if (name := concrete_name(host)) in paths:
            allowed = f"another name: the Secret of {host} has this one"
            yield Contradiction(paths[name], f'"{name}"', allowed, (paths[host],))


def _hosted_ports(declaration: Declaration) -> Iterator[tuple[Path, ApplicationPort]]:
    for index, component in enumerate(declaration.components):
        for position, application in enumerate(
            component.applications if isinstance(component, ApplicationHost) else ()
        ):
            for number, port in enumerate(application.ports):
                if port.host:
                    yield ("components", index, "applications", position, "ports", number), port
