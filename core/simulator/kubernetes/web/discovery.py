"""API discovery: groups, versions and resources."""

from __future__ import annotations

from core.simulator.kubernetes.errors import no_such_path
from core.simulator.kubernetes.kinds import Kind
from core.simulator.kubernetes.unstructured import Object
from core.simulator.kubernetes.web.backend import Backend
from core.simulator.kubernetes.web.metrics import GROUP as METRICS
from core.simulator.kubernetes.web.reviews import REVIEWS

_ALL_VERBS = ("create", "delete", "deletecollection", "get", "list", "patch", "update", "watch")
_SUBRESOURCE_VERBS = ("get", "patch", "update")
# Subresources of pods and service accounts: (name, kind, group and version if they differ, verbs).
_SUBRESOURCES: tuple[tuple[str, str, tuple[str, str], tuple[str, ...]], ...] = (
    ("namespaces/finalize", "Namespace", ("", ""), ("update",)),
    ("pods/attach", "PodAttachOptions", ("", ""), ("create", "get")),
    ("pods/binding", "Binding", ("", ""), ("create",)),
    ("pods/ephemeralcontainers", "Pod", ("", ""), _SUBRESOURCE_VERBS),
    ("pods/eviction", "Eviction", ("policy", "v1"), ("create",)),
    ("pods/exec", "PodExecOptions", ("", ""), ("create", "get")),
    ("pods/log", "Pod", ("", ""), ("get",)),
    ("pods/portforward", "PodPortForwardOptions", ("", ""), ("create", "get")),
    ("serviceaccounts/token", "TokenRequest", ("authentication.k8s.io", "v1"), ("create",)),
)


def core_versions(backend: Backend) -> Object:
    """The versions of the core group."""
    address = f"{backend.settings.address}:{backend.settings.port}"
    served = [{"clientCIDR": "0.0.0.0/0", "serverAddress": address}]
    return {"kind": "APIVersions", "versions": ["v1"], "serverAddressByClientCIDRs": served}


def groups(backend: Backend) -> Object:
    """All groups except the core group."""
    versions_by_group: dict[str, list[str]] = {}
    for kind in _kinds(backend):
        versions = versions_by_group.setdefault(kind.group, [])
        if kind.version not in versions:
            versions.append(kind.version)
    api_groups = [_group(name, versions) for name, versions in versions_by_group.items() if name]
    return {"kind": "APIGroupList", "apiVersion": "v1", "groups": api_groups}


def group(backend: Backend, name: str) -> Object:
    """One group. ApiError 404 if it does not exist."""
    api_group = next((candidate for candidate in groups(backend)["groups"] if candidate["name"] == name), None)
    if api_group is None:
        raise no_such_path()
    return {"kind": "APIGroup", "apiVersion": "v1", **api_group}


def resources(backend: Backend, group: str, version: str) -> Object:
    """The resources of a group's version. ApiError 404 if it does not exist."""
    kinds = [kind for kind in _kinds(backend) if (kind.group, kind.version) == (group, version)]
    if not kinds:
        raise no_such_path()
    api_resources = [resource for kind in kinds for resource in _resource(kind)]
    envelope = {"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": kinds[0].api_version}
    return envelope | {"resources": api_resources}


def _kinds(backend: Backend) -> list[Kind]:
    return [*backend.objects.kinds, *REVIEWS.values()]


def _group(name: str, versions: list[str]) -> Object:
    group_versions = [{"groupVersion": f"{name}/{version}", "version": version} for version in versions]
    return {"name": name, "versions": group_versions, "preferredVersion": group_versions[0]}


def _resource(kind: Kind) -> list[Object]:
    resource: Object = {
        "name": kind.plural,
        "singularName": kind.singular_name,
        "namespaced": kind.namespaced,
        "kind": kind.name,
        "verbs": list(_verbs(kind)),
    }
    resource |= {"shortNames": list(kind.short)} if kind.short else {}
    resource |= {"categories": list(kind.categories)} if kind.categories else {}
    return [resource, *_subresources(kind)]


def _verbs(kind: Kind) -> tuple[str, ...]:
    if (kind.group, kind.plural) in REVIEWS:
        return ("create",)
    return ("get", "list") if kind.group == METRICS else _ALL_VERBS


def _subresources(kind: Kind) -> list[Object]:
    common = {"singularName": "", "namespaced": kind.namespaced}
    subresources = (
        [common | {"name": f"{kind.plural}/status", "kind": kind.name, "verbs": list(_SUBRESOURCE_VERBS)}]
        if kind.status
        else []
    )
    if kind.has_scale:
        scale = {"name": f"{kind.plural}/scale", "group": "autoscaling", "version": "v1", "kind": "Scale"}
        subresources.append(common | scale | {"verbs": list(_SUBRESOURCE_VERBS)})
    for name, kind_name, (group, version), verbs in _SUBRESOURCES:
        if name.partition("/")[0] == kind.plural and not kind.group:
            group_version = {"group": group, "version": version} if group else {}
            subresources.append(common | group_version | {"name": name, "kind": kind_name, "verbs": list(verbs)})
    return subresources
