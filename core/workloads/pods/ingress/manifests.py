"""The Ingresses of an application's ports with host names; no I/O."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from core.agent.common.probe import concrete_name
from core.cluster.openings import ENTRY_POINTS
from core.model.checks.ingress_hosts import is_left_to_cert_manager
from core.model.ports.nginx import NGINX_CLASS, PREFIX, needs_nginx
from core.model.schema.container import Application, ApplicationPort
from core.workloads.pods.rendering import service_name

REDIRECT = f"{PREFIX}configuration-snippet"
"""The annotation of an Ingress that only redirects. Unlike `permanent-redirect`, it keeps the path in all of 3.7."""

_AFTER_NAMES = {"traefik.ingress.kubernetes.io/router.priority": "30"}
"""Puts a wildcard below every exact name: Traefik ranks routes by the length of their rules, however general."""


@dataclass(frozen=True, slots=True)
class Serving:
    """How a cluster serves host names: with `https` only, with Secrets of `own_certificates`, and by `own_ingress`."""

    https: bool = False
    own_certificates: bool = True
    own_ingress: bool = True


@dataclass(frozen=True, slots=True)
class Ingress:
    """What an Ingress consists of, without the labels of its owner."""

    name: str
    spec: dict[str, Any]
    annotations: dict[str, str]


@dataclass(frozen=True, slots=True)
class IngressTarget:
    """An application's Service, with its number for each of the container's TCP ports."""

    service: str
    numbers: Mapping[int, int]

    def backend(self, port: ApplicationPort) -> dict[str, Any]:
        return {"service": {"name": self.service, "port": {"number": self.numbers.get(port.port, port.port)}}}


def ingress_name(pod: str, application: str, port: ApplicationPort, host: str) -> str:
    """The name of the Ingress with one of a port's names.

    Annotations apply to a whole Ingress, so a port with annotations, its wildcards and its redirected names each get
    their own, named with a dot, which no Service's name has.
    """
    base, has_exact_names = service_name(pod, application), any("*" not in each for each in port.hosts)
    if host in port.redirected:
        return f"{base}.{port.port}.redirect"
    if "*" in host:
        return f"{base}.{port.port}.wildcard" if has_exact_names else f"{base}.{port.port}"
    return f"{base}.{port.port}" if port.annotations else base


def ingresses(pod: str, application: Application, target: IngressTarget, serving: Serving) -> Iterator[Ingress]:
    """The Ingresses of an application; its Service is the `target`."""
    groups: dict[str, list[tuple[ApplicationPort, str]]] = {}
    for port in application.ports:
        for host in (*port.hosts, *port.redirected):
            groups.setdefault(ingress_name(pod, application.name, port, host), []).append((port, host))
    for name, members in groups.items():
        yield Ingress(name, _spec(members, target, serving), _annotations(*members[0], serving))


def _spec(members: Sequence[tuple[ApplicationPort, str]], target: IngressTarget, serving: Serving) -> dict[str, Any]:
    port, host = members[0]
    spec: dict[str, Any] = {"rules": [_rule(*member, target) for member in members]}
    if serving.own_certificates or is_left_to_cert_manager(port):
        names = dict.fromkeys(name for _, name in members)
        spec["tls"] = [{"hosts": [name], "secretName": concrete_name(name)} for name in names]
    is_for_nginx = serving.own_ingress and (needs_nginx(port) or host in port.redirected)
    return spec | ({"ingressClassName": NGINX_CLASS} if is_for_nginx else {})


def _rule(port: ApplicationPort, host: str, target: IngressTarget) -> dict[str, Any]:
    prefixes = ("/",) if host in port.redirected else port.paths
    paths = [{"path": prefix, "pathType": "Prefix", "backend": target.backend(port)} for prefix in prefixes]
    return {"host": host, "http": {"paths": paths}}


def _annotations(port: ApplicationPort, host: str, serving: Serving) -> dict[str, str]:
    serving = replace(serving, https=serving.https or port.https_only)
    if host in port.redirected:
        return _redirection(port, serving)
    if serving.own_ingress and needs_nginx(port):
        return {f"{PREFIX}ssl-redirect": str(serving.https).lower()} | port.annotations
    entry_points = {ENTRY_POINTS: "websecure"} if serving.https else {}
    if port.https_only and not serving.own_ingress:
        # Without a certificate, ingress-nginx redirects only if forced (its user guide, "Annotations").
        entry_points[f"{PREFIX}force-ssl-redirect"] = "true"
    return entry_points | (_AFTER_NAMES if "*" in host else {}) | port.annotations


def _redirection(port: ApplicationPort, serving: Serving) -> dict[str, str]:
    """Of the port's annotations, it needs those for its certificates; a login is asked where it leads."""
    kept = ("cert-manager.io/", "acme.cert-manager.io/", "kubernetes.io/tls-acme", "external-dns.")
    scheme = "https" if serving.https else "$scheme"
    return {key: value for key, value in port.annotations.items() if key.startswith(kept)} | {
        REDIRECT: f"return 308 {scheme}://{port.hosts[0]}$request_uri;",
        f"{PREFIX}ssl-redirect": "false",
    }
