"""Which Ingresses Gondolier's ingress controller serves, and which rule a request takes; as Traefik 3.7 decides."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass

from core.simulator.kubernetes.unstructured import Object, annotations_of

RESOURCE = "ingresses.networking.k8s.io"
CONTROLLER = ("kube-system", "gondolier-ingress")
"""The namespace and name of its Deployment and its Service."""

NGINX = "nginx.ingress.kubernetes.io/"
TRAEFIK = "traefik.ingress.kubernetes.io/"

Find = Callable[[str, str, str], Object | None]
"""Returns the object of a resource, namespace and name."""


@dataclass(frozen=True, slots=True)
class Rule:
    """One host name and path of an `ingress`; without a name, it has every name."""

    ingress: Object
    host: str
    path: Object

    @property
    def prefix(self) -> str:
        return str(self.path.get("path") or "/")

    def matches(self, host: str, path: str, *, by_elements: bool) -> bool:
        if self.host not in ("", host, f"*.{host.partition('.')[2]}"):
            return False
        if self.path.get("pathType") == "Exact":
            return path == self.prefix
        if by_elements or is_for_nginx(self.ingress):
            return f"{path}/".startswith(f"{self.prefix.rstrip('/')}/")
        return path.startswith(self.prefix)


def is_for_nginx(ingress: Object) -> bool:
    return _class_of(ingress) == "gondolier-nginx"


def nginx_setting(ingress: Object, name: str) -> str:
    """One of nginx's annotations; other classes pass over them."""
    return annotations_of(ingress).get(NGINX + name, "") if is_for_nginx(ingress) else ""


def has_flag(find: Find, flag: str) -> bool:
    """Whether the controller exists, and has an argument with this text."""
    deployment = find("deployments.apps", *CONTROLLER)
    containers = deployment["spec"]["template"]["spec"]["containers"] if deployment else ()
    return any(flag in argument for container in containers for argument in container.get("args", ()))


def is_served(find: Find, ingress: Object) -> bool:
    """Whether it has one of the controller's classes, and the Secret of its login."""
    if not is_for_nginx(ingress):
        return _class_of(ingress) in ("", "gondolier", "traefik") and has_flag(find, "kubernetesIngress.")
    secret = nginx_setting(ingress, "auth-secret").rpartition("/")[2]
    has_logins = not nginx_setting(ingress, "auth-type") or find("secrets", ingress["metadata"]["namespace"], secret)
    return bool(has_logins) and has_flag(find, "kubernetesIngressNGINX.")


def choose(find: Find, ingresses: Iterable[Object], host: str, path: str, *, tls: bool) -> Rule | None:
    """The rule for a request: an exact name before a wildcard, and then the longest path."""
    by_elements = has_flag(find, "strictPrefixMatching")
    served = (each for each in ingresses if is_served(find, each) and _has_entry_point(each, tls=tls))
    rules = (rule for each in served for rule in _rules(each) if rule.matches(host, path, by_elements=by_elements))
    return max(rules, key=lambda rule: (rule.host == host, bool(rule.host), len(rule.prefix)), default=None)


def _class_of(ingress: Object) -> str:
    return ingress["spec"].get("ingressClassName") or annotations_of(ingress).get("kubernetes.io/ingress.class", "")


def _has_entry_point(ingress: Object, *, tls: bool) -> bool:
    named = annotations_of(ingress).get(f"{TRAEFIK}router.entrypoints", "")
    return is_for_nginx(ingress) or not named or ("websecure" if tls else "web") in named.replace(" ", "").split(",")


def _rules(ingress: Object) -> Iterator[Rule]:
    for rule in ingress["spec"].get("rules") or ():
        yield from (Rule(ingress, rule.get("host") or "", path) for path in (rule.get("http") or {}).get("paths") or ())
    if backend := ingress["spec"].get("defaultBackend"):
        yield Rule(ingress, "", {"backend": backend})
