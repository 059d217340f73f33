"""Handlers for create, replace and patch."""

from __future__ import annotations

from aiohttp import web

from core.simulator.kubernetes.defaults import with_defaults
from core.simulator.kubernetes.errors import bad_request, modified, not_allowed, not_found
from core.simulator.kubernetes.kinds import Kind
from core.simulator.kubernetes.objects import now
from core.simulator.kubernetes.patching.apply import apply_manifest
from core.simulator.kubernetes.patching.patch import APPLY_PATCH, apply_patch
from core.simulator.kubernetes.patching.updates import with_update
from core.simulator.kubernetes.unstructured import Object
from core.simulator.kubernetes.validation.rules import validate, validate_status
from core.simulator.kubernetes.validation.schemas import check_schema, without_nulls
from core.simulator.kubernetes.web.admission import admit
from core.simulator.kubernetes.web.backend import Backend
from core.simulator.kubernetes.web.bodies import body_of, check_identity, content, parse_object
from core.simulator.kubernetes.web.responses import object_response
from core.simulator.kubernetes.web.target import Target, flag

_SERVER_FIELDS = (
    "uid",
    "creationTimestamp",
    "generation",
    "deletionTimestamp",
    "deletionGracePeriodSeconds",
    "selfLink",
)
STATUS = "status"


async def create(backend: Backend, request: web.Request, kind: Kind, target: Target) -> web.StreamResponse:
    """Create an object."""
    if kind.namespaced and not target.namespace:
        raise not_allowed()
    obj = await body_of(request)
    check_identity(kind, target, obj)
    created = create_object(backend, kind, target, obj, dry_run=is_dry_run(request))
    return object_response(request, kind, created, 201)


def create_object(backend: Backend, kind: Kind, target: Target, obj: Object, *, dry_run: bool) -> Object:
    """Validate, admit and store a new object."""
    new = check_schema(kind, obj)
    metadata = {key: value for key, value in new["metadata"].items() if key not in _SERVER_FIELDS}
    if metadata.pop("resourceVersion", ""):
        raise bad_request("resourceVersion should not be set on objects to be created")
    if kind.namespaced:
        metadata["namespace"] = target.namespace
    new["metadata"] = metadata
    if kind.status:
        new.pop(STATUS, None)
    new = backend.objects.completed(kind, new)
    validate(kind, new)
    admit(backend, kind, new, None)
    with backend.objects.dry_run(dry_run):
        return _encrypted(backend, kind, backend.objects.create(kind.resource, new))


async def replace(backend: Backend, request: web.Request, kind: Kind, target: Target) -> web.StreamResponse:
    """Replace an object or, at its subresource, its status. ApiError 409 if it has changed in the meantime."""
    obj = await body_of(request)
    check_identity(kind, target, obj)
    _check_name(target, obj)
    live = _live(backend, target)
    saved = _save(backend, kind, target, _noted(request, kind, live, obj), live, dry_run=is_dry_run(request))
    return object_response(request, kind, saved)


async def patch(backend: Backend, request: web.Request, kind: Kind, target: Target) -> web.StreamResponse:
    """Patch an object or, at its subresource, its status; a server-side apply may create the object."""
    sent, dry_run = await content(request), is_dry_run(request)
    if request.content_type == APPLY_PATCH:
        return _apply(backend, request, kind, target, parse_object(sent, lenient=True))
    live = _live(backend, target)
    patched = apply_patch(kind, live, request.content_type, sent)
    check_identity(kind, target, patched)
    patched = _noted(request, kind, live, patched)
    return object_response(request, kind, _save(backend, kind, target, patched, live, dry_run=dry_run))


def _noted(request: web.Request, kind: Kind, live: Object, written: Object) -> Object:
    """Without a `fieldManager`, the manager is the beginning of the user agent."""
    if kind.resource != "configmaps":
        return written
    manager = request.query.get("fieldManager") or request.headers.get("User-Agent", "").partition("/")[0]
    return with_update(live, check_schema(kind, written), manager, now())


def _apply(backend: Backend, request: web.Request, kind: Kind, target: Target, manifest: Object) -> web.StreamResponse:
    manager, dry_run = request.query.get("fieldManager", ""), is_dry_run(request)
    if not manager:
        raise bad_request(
            "PatchOptions.meta.k8s.io is invalid: fieldManager: Required value: is required for apply patch"
        )
    check_identity(kind, target, manifest)
    _check_name(target, manifest)
    applied = without_nulls(manifest)
    if applied["metadata"].get("managedFields"):
        raise bad_request("metadata.managedFields must be nil")
    live = backend.objects.get(target.resource, target.namespace, target.name)
    if live is None and target.subresource:
        raise not_found(target.resource, target.name)
    merged = apply_manifest(live, applied, manager=manager, force=flag(request.query, "force"), at=now())
    if live is None:
        # The version is dropped for a new object (k8s.io/apiserver, registry/generic/registry/store.go, Update).
        merged["metadata"].pop("resourceVersion", None)
        created = create_object(backend, kind, target, merged, dry_run=dry_run)
        return object_response(request, kind, created, 201)
    return object_response(request, kind, _save(backend, kind, target, merged, live, dry_run=dry_run))


def _save(backend: Backend, kind: Kind, target: Target, obj: Object, live: Object, *, dry_run: bool) -> Object:
    _check_name(target, obj)
    updated = check_schema(kind, obj)
    metadata = updated["metadata"]
    if kind.namespaced:
        metadata["namespace"] = target.namespace
    expected = metadata.get("resourceVersion", "")
    if expected not in ("", live["metadata"]["resourceVersion"]):
        raise modified(target.resource, target.name)
    with backend.objects.dry_run(dry_run):
        if target.subresource == STATUS:
            validate_status(kind, target.name, status := updated.get(STATUS) or {})
            return backend.objects.update_status(target.resource, target.namespace, target.name, status)
        identity = {key: live["metadata"][key] for key in _SERVER_FIELDS if key in live["metadata"]}
        updated = with_defaults(kind, updated | {"metadata": metadata | identity})
        admit(backend, kind, updated, live)
        validate(kind, updated, live)
        saved = backend.objects.update(target.resource, updated | {"metadata": metadata}, expected=expected)
        return _encrypted(backend, kind, saved, unchanged=saved == live)


def _live(backend: Backend, target: Target) -> Object:
    live = backend.objects.get(target.resource, target.namespace, target.name)
    if live is None:
        raise not_found(target.resource, target.name)
    return live


def _check_name(target: Target, obj: Object) -> None:
    name = obj["metadata"].setdefault("name", target.name)
    if name != target.name:
        text = f"the name of the object ({name}) does not match the name on the URL ({target.name})"
        raise bad_request(text)


def is_dry_run(request: web.Request) -> bool:
    """Whether the request is a dry run. ApiError 400 for an unsupported value."""
    modes = request.query.getall("dryRun", [])
    if modes and modes != ["All"]:
        raise bad_request(f'Invalid value: "dryRun": Unsupported value: "{modes[0]}": supported values: "All"')
    return bool(modes)


def _encrypted(backend: Backend, kind: Kind, saved: Object, *, unchanged: bool = False) -> Object:
    """A Secret gets the first key, also if nothing else changes (k8s.io/apiserver, etcd3/store.go, `stale`)."""
    if kind.resource != "secrets" or not backend.settings.keys:
        return saved
    return backend.objects.record_encryption_key(saved, backend.settings.keys[0], unchanged=unchanged)
