"""Refuses an Ingress whose login or address list its controller would pass over, and warns of lesser annotations."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from core.kube.client import paths
from core.kube.client.api import Object
from core.kube.client.errors import Forbidden
from core.model.checks.addons import enabled_addons
from core.model.ports import nginx
from core.model.ports.nginx import CLASS_ANNOTATION, NGINX_CLASS, PREFIX
from core.model.schema.strings import is_dns_name
from core.support.errors import Refusal
from core.workloads.pods.context import WorkloadContext

_DEFAULT = "ingressclass.kubernetes.io/is-default-class"
_TRAEFIK = "traefik.io/ingress-controller"
_BYPASSING = ("canary", "ssl-passthrough")
"""With one of these, or at a `defaultBackend`, Traefik asks for no login (ingress-nginx/build.go)."""


@dataclass(frozen=True, slots=True)
class _Finding:
    """An annotation of the Ingress `name` that may not work. With `is_fatal`, it is a guard that surely does not."""

    name: str
    what: str
    fix: str
    is_fatal: bool = False


async def refuse_open_ingresses(context: WorkloadContext, objects: Iterable[Object]) -> None:
    """Raise `Refusal` if one of these objects is an Ingress that would let in whom it is meant to keep out."""
    for finding in await _findings(context, objects):
        if finding.is_fatal:
            what = f"Ingress {finding.name} would be open: {finding.what}"
            raise Refusal(what, where=context.name, fix=finding.fix)


async def ingress_warnings(context: WorkloadContext, objects: Iterable[Object]) -> list[str]:
    """Warnings about the annotations of these objects that do nothing, or of which that is not known."""
    return [f"Ingress {each.name}: {each.what} – {each.fix}" for each in await _findings(context, objects)]


async def require_logins(context: WorkloadContext, ingresses: Iterable[Object]) -> None:
    """Raise `Refusal` if the Secret of a login is missing: Traefik then serves nobody, before 3.7.5 everybody."""
    for ingress in (each for each in ingresses if _part(each, "spec").get("ingressClassName") == NGINX_CLASS):
        if reference := _annotations(ingress).get(f"{PREFIX}auth-secret"):
            namespace, _, name = reference.rpartition("/")
            is_here = namespace in ("", context.tenant.namespace) and is_dns_name(name)
            if not is_here or await (await context.cluster()).fetch(context.path("v1", "secrets", name)) is None:
                what = f"the login of Ingress {ingress['metadata']['name']} needs the Secret {reference}"
                fix = (
                    f"create it in the namespace {context.tenant.namespace}, by a manifest or kubectl, and deploy again"
                )
                raise Refusal(what, where=context.name, fix=fix)


async def _findings(context: WorkloadContext, objects: Iterable[Object]) -> list[_Finding]:
    ingresses = [each for each in objects if each.get("kind") == "Ingress" and nginx.nginx_keys(_annotations(each))]
    classes = await _controllers(context) if ingresses else {}
    return [finding for ingress in ingresses for finding in _examine(context, ingress, classes)]


def _examine(context: WorkloadContext, ingress: Object, controllers: dict[str, str]) -> Iterator[_Finding]:
    name, annotations = ingress["metadata"]["name"], _annotations(ingress)
    chosen = _part(ingress, "spec").get("ingressClassName") or annotations.get(CLASS_ANNOTATION, "")
    keys, controller = nginx.nginx_keys(annotations), controllers.get(chosen, "")
    guards = list(filter(nginx.is_guard, keys))
    if chosen == NGINX_CLASS and not context.tenant.is_shared:
        yield from _with_traefik(context, name, ingress)
    elif controller and not _is_nginx(controller, guards):
        has_provider = context.has_ingress and controller == _TRAEFIK
        remedy = f"give it the class {NGINX_CLASS}" if has_provider else "give it a class of ingress-nginx"
        what = f"its controller {controller} does not read {', '.join(guards or keys)}"
        yield _Finding(name, what, f"{remedy}, or remove {'it' if len(guards or keys) == 1 else 'them'}", bool(guards))
    elif guards and not controller:
        what = f"it is not known whether its controller reads {', '.join(guards)}"
        yield _Finding(name, what, "try whether strangers are kept out")


def _is_nginx(controller: str, guards: Sequence[str]) -> bool:
    """Whether a controller reads these guards: the community's and F5's each have their own prefix."""
    if controller.startswith("nginx.org/"):
        return all(key.startswith(("nginx.org/", "nginx.com/")) for key in guards)
    return "ingress-nginx" in controller and all(key.startswith(PREFIX) for key in guards)


def _with_traefik(context: WorkloadContext, name: str, ingress: Object) -> Iterator[_Finding]:
    annotations = _annotations(ingress)
    if not context.has_ingress or "nginx" not in enabled_addons(context.declaration, context.cluster_name):
        yield _Finding(name, f"nothing serves the class {NGINX_CLASS}", "set the cluster's `addons.nginx: true`")
    for flaw in nginx.flaws(annotations):
        yield _Finding(name, f"{flaw.key} would do nothing", f"allowed: {flaw.allowed}", flaw.is_guard)
    bypasses = [f"`{each}`" for each in _BYPASSING if annotations.get(PREFIX + each, "").lower() == "true"]
    bypasses += ["a `defaultBackend`"] if _part(ingress, "spec").get("defaultBackend") else []
    if bypasses and any(map(nginx.is_guard, annotations)):
        yield _Finding(name, f"with {bypasses[0]}, Traefik passes over its guards", "remove that", is_fatal=True)


async def _controllers(context: WorkloadContext) -> dict[str, str]:
    """The controller of each known class, and under "" that of Ingresses without one."""
    declared = (each for part in context.manifests for each in part.manifests if each["kind"] == "IngressClass")
    classes = [*await _live_classes(context), *declared]
    controllers = {each["metadata"]["name"]: str(_part(each, "spec").get("controller", "")) for each in classes}
    defaults = [each["metadata"]["name"] for each in classes if _annotations(each).get(_DEFAULT) == "true"]
    own = dict.fromkeys(("", "gondolier", "traefik"), _TRAEFIK) if context.has_ingress else {}
    # The add-on's class gives way to another default one.
    default = max(defaults, key=lambda name: name not in own, default=None)
    return own | controllers | ({"": controllers[default]} if default else {})


async def _live_classes(context: WorkloadContext) -> Sequence[Object]:
    if not context.exists():
        return ()
    try:
        return await (await context.cluster()).list(paths.collection("networking.k8s.io/v1", "ingressclasses"), dict)
    except Forbidden:
        # A user of one namespace gets the warning that the controller is not known.
        return ()


def _annotations(manifest: Object) -> dict[str, str]:
    return {key: str(value) for key, value in _part(_part(manifest, "metadata"), "annotations").items()}


def _part(manifest: Object, key: str) -> dict[str, Any]:
    """Nobody has validated a manifest yet, and templates leave fields empty."""
    value = manifest.get(key)
    return value if isinstance(value, dict) else {}
