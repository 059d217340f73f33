"""The scale subresource: reads and sets the number of replicas."""

from __future__ import annotations

from aiohttp import web

from core.simulator.kubernetes.errors import bad_request, invalid, modified, no_such_path, not_allowed, not_found
from core.simulator.kubernetes.kinds import BY_RESOURCE, Kind
from core.simulator.kubernetes.patching.patch import APPLY_PATCH, MERGE_PATCH, apply_patch
from core.simulator.kubernetes.tables.column import labels, selector
from core.simulator.kubernetes.unstructured import Object
from core.simulator.kubernetes.validation.schemas import check_schema
from core.simulator.kubernetes.web.backend import Backend
from core.simulator.kubernetes.web.bodies import body_of, content
from core.simulator.kubernetes.web.responses import json_response
from core.simulator.kubernetes.web.target import Target
from core.simulator.kubernetes.web.writing import is_dry_run

_SCALE = Kind("autoscaling", "v1", "scales", "Scale")


async def scale(backend: Backend, request: web.Request, kind: Kind, target: Target) -> web.StreamResponse:
    """Read, replace or patch the scale of an object."""
    live = backend.objects.get(target.resource, target.namespace, target.name)
    if not kind.has_scale:
        raise no_such_path()
    if live is None:
        raise not_found(target.resource, target.name)
    if target.verb == "get":
        return json_response(_scale_of(live))
    desired = await _read_desired_scale(request, _scale_of(live), target)
    _check(kind, live, desired)
    updated = live | {"spec": live.get("spec", {}) | {"replicas": desired["spec"]["replicas"]}}
    with backend.objects.dry_run(is_dry_run(request)):
        return json_response(_scale_of(backend.objects.update(kind.resource, updated)))


async def _read_desired_scale(request: web.Request, current: Object, target: Target) -> Object:
    if target.verb == "update":
        desired = await body_of(request)
    elif target.verb == "patch":
        media = MERGE_PATCH if request.content_type == APPLY_PATCH else request.content_type
        desired = apply_patch(_SCALE, current, media, await content(request))
    else:
        raise not_allowed()
    desired = check_schema(_SCALE, desired | {"metadata": desired.get("metadata") or {}})
    return desired | {"spec": desired.get("spec", {})}


def _check(kind: Kind, live: Object, desired: Object) -> None:
    version, name = desired["metadata"].get("resourceVersion", ""), live["metadata"]["name"]
    if version not in ("", live["metadata"]["resourceVersion"]):
        raise modified(kind.resource, name)
    replicas = desired["spec"].setdefault("replicas", 0)
    if not isinstance(replicas, int) or isinstance(replicas, bool):
        raise bad_request(f"Scale cannot be handled: spec.replicas is not a number: {replicas!r}")
    if replicas < 0:
        causes = [("spec.replicas", f"Invalid value: {replicas}: must be greater than or equal to 0")]
        raise invalid("Scale", "autoscaling", name, causes)


def _scale_of(obj: Object) -> Object:
    metadata, spec, status = obj["metadata"], obj.get("spec", {}), obj.get("status", {})
    identity_fields = ("name", "namespace", "uid", "resourceVersion", "creationTimestamp")
    return {
        "kind": "Scale",
        "apiVersion": "autoscaling/v1",
        "metadata": {key: metadata[key] for key in identity_fields if key in metadata},
        "spec": {"replicas": spec.get("replicas", 0)},
        "status": {"replicas": status.get("replicas", 0), "selector": _selector(obj)},
    }


def _selector(obj: Object) -> str:
    declared = obj.get("spec", {}).get("selector") or {}
    if not isinstance(declared, dict):
        return ""
    return labels(declared) if obj["kind"] == BY_RESOURCE["replicationcontrollers"].name else selector(declared)
