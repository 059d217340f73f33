"""Handlers that delete an object or a collection."""

from __future__ import annotations

from aiohttp import web

from core.simulator.kubernetes.errors import ApiError, bad_request, conflict, forbidden, invalid, not_found
from core.simulator.kubernetes.kinds import Kind
from core.simulator.kubernetes.objects import Objects
from core.simulator.kubernetes.unstructured import Object
from core.simulator.kubernetes.web.backend import Backend
from core.simulator.kubernetes.web.bodies import body_of
from core.simulator.kubernetes.web.reading import selection_of
from core.simulator.kubernetes.web.responses import json_response, list_response, object_response
from core.simulator.kubernetes.web.target import Target
from core.simulator.kubernetes.web.writing import is_dry_run

FOREGROUND, ORPHAN = "Foreground", "Orphan"
_FINALIZER = "foregroundDeletion"
_POLICIES = ("", FOREGROUND, "Background", ORPHAN)
_PROTECTED_NAMESPACES = ("default", "kube-system", "kube-public")


async def delete(backend: Backend, request: web.Request, kind: Kind, target: Target) -> web.StreamResponse:
    """Delete an object; the response is the object if it remains for a while, else a Status."""
    options = await options_of(request)
    if kind.resource == "namespaces" and target.name in _PROTECTED_NAMESPACES:
        raise forbidden("namespaces", target.name, "this namespace may not be deleted")
    with backend.objects.dry_run(is_dry_run(request) or options.get("dryRun") == ["All"]):
        deleted = delete_object(backend.objects, kind, target.namespace, target.name, options)
    if backend.objects.raw(target.resource, target.namespace, target.name) is not None or kind.resource == "pods":
        return object_response(request, kind, deleted)
    metadata = deleted["metadata"]
    details = {"name": metadata["name"], "group": kind.group, "kind": kind.plural, "uid": metadata["uid"]}
    status = {"kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Success"}
    return json_response(status | {"details": {key: value for key, value in details.items() if value}})


async def delete_all(backend: Backend, request: web.Request, kind: Kind, target: Target) -> web.StreamResponse:
    """Delete all selected objects of a collection."""
    if kind.namespaced and not target.namespace:
        raise ApiError(405, "MethodNotAllowed", "the server does not allow this method on the requested resource")
    options, selection = await options_of(request), selection_of(request, target)
    items = backend.objects.items(target.resource, target.namespace)
    selected = [(key, raw) for key, raw in items if selection.matches(key, raw)]
    with backend.objects.dry_run(is_dry_run(request)):
        for (namespace, name), _ in selected:
            delete_object(backend.objects, kind, namespace, name, options)
    meta = {"resourceVersion": str(backend.objects.version)}
    return list_response(request, kind, [raw for _, raw in selected], meta)


def delete_object(objects: Objects, kind: Kind, namespace: str, name: str, options: Object) -> Object:
    """Delete an object according to DeleteOptions. ApiError 404, or 409 if a precondition fails."""
    live = objects.get(kind.resource, namespace, name)
    if live is None:
        raise not_found(kind.resource, name)
    _check_preconditions(kind, live, options.get("preconditions") or {})
    policy = options.get("propagationPolicy") or (ORPHAN if options.get("orphanDependents") else "")
    if policy == ORPHAN:
        _orphan(objects, live)
    if policy == FOREGROUND and _has_dependents(objects, live):
        metadata = live["metadata"]
        finalizers = [
            *(finalizer for finalizer in metadata.get("finalizers") or () if finalizer != _FINALIZER),
            _FINALIZER,
        ]
        objects.update(kind.resource, live | {"metadata": metadata | {"finalizers": finalizers}}, expected="")
    return objects.delete(kind.resource, namespace, name, grace=options.get("gracePeriodSeconds"))


async def options_of(request: web.Request) -> Object:
    """The DeleteOptions in a request's body and query. ApiError 400 if they are invalid."""
    options = await body_of(request)
    for name in ("propagationPolicy", "gracePeriodSeconds"):
        if name in request.query:
            options[name] = request.query[name]
    grace = options.get("gracePeriodSeconds")
    if isinstance(grace, str) and grace.isdecimal():
        options["gracePeriodSeconds"] = int(grace)
    check_options(options)
    return options


def check_options(options: Object) -> None:
    """Validate DeleteOptions. ApiError 400 or 422."""
    policy, grace = options.get("propagationPolicy") or "", options.get("gracePeriodSeconds", 0)
    if policy not in _POLICIES:
        policies = ", ".join(f'"{supported}"' for supported in (*_POLICIES[1:], "nil"))
        cause = f'Unsupported value: "{policy}": supported values: {policies}'
        raise invalid("DeleteOptions", "meta.k8s.io", "", [("propagationPolicy", cause)])
    if not isinstance(grace, int) or not isinstance(options.get("preconditions") or {}, dict):
        raise bad_request("DeleteOptions cannot be read: gracePeriodSeconds is a number, preconditions an object")


def _check_preconditions(kind: Kind, live: Object, preconditions: Object) -> None:
    metadata = live["metadata"]
    for key, label in (("uid", "UID"), ("resourceVersion", "ResourceVersion")):
        expected, actual = preconditions.get(key), metadata[key]
        if expected and expected != actual:
            reason = (
                f"the {label} in the precondition ({expected}) does not match the {label} in record ({actual}). "
                "The object might have been deleted and then recreated"
            )
            raise conflict(kind.resource, metadata["name"], reason)


def _dependents(objects: Objects, owner: Object) -> list[tuple[str, Object]]:
    uid: str = owner["metadata"]["uid"]
    marker, dependents = uid.encode(), []
    for kind in objects.kinds:
        # Search the JSON for the uid first: most objects do not contain it and need not be decoded.
        for key, raw in objects.items(kind.resource):
            if marker in raw and (obj := objects.get(kind.resource, *key)) is not None:
                owners = obj["metadata"].get("ownerReferences") or ()
                dependents += [(kind.resource, obj)] if any(reference["uid"] == uid for reference in owners) else []
    return dependents


def _has_dependents(objects: Objects, owner: Object) -> bool:
    return bool(_dependents(objects, owner))


def _orphan(objects: Objects, owner: Object) -> None:
    """Remove the object from the owners of its dependents, so that they remain."""
    uid = owner["metadata"]["uid"]
    for resource, obj in _dependents(objects, owner):
        owners = [reference for reference in obj["metadata"]["ownerReferences"] if reference["uid"] != uid]
        metadata = {key: value for key, value in obj["metadata"].items() if key != "ownerReferences"}
        metadata |= {"ownerReferences": owners} if owners else {}
        objects.update(resource, obj | {"metadata": metadata})
