"""Handlers for get and list."""

from __future__ import annotations

import base64
import binascii

import msgspec
from aiohttp import web

from core.simulator.kubernetes.errors import ApiError, bad_request, not_found
from core.simulator.kubernetes.kinds import Kind
from core.simulator.kubernetes.objects import Objects
from core.simulator.kubernetes.selectors import Selection
from core.simulator.kubernetes.unstructured import Object
from core.simulator.kubernetes.web.backend import Backend
from core.simulator.kubernetes.web.responses import list_response, object_response, raw_response, requested_format
from core.simulator.kubernetes.web.target import Target, number


class _Token(msgspec.Struct):
    """A continue token: the start of the next page, and the version of the first one."""

    v: int
    namespace: str
    name: str


def selection_of(request: web.Request, target: Target) -> Selection:
    """The selection of a request for a collection."""
    query = request.query
    return Selection(target.resource, target.namespace, query.get("labelSelector", ""), query.get("fieldSelector", ""))


async def get(backend: Backend, request: web.Request, kind: Kind, target: Target) -> web.StreamResponse:
    """Return an object. ApiError 404 if it does not exist."""
    raw = backend.objects.raw(target.resource, target.namespace, target.name)
    if raw is None:
        raise not_found(target.resource, target.name)
    return object_response(request, kind, msgspec.json.decode(raw)) if requested_format(request) else raw_response(raw)


async def list_objects(backend: Backend, request: web.Request, kind: Kind, target: Target) -> web.StreamResponse:
    """Return a collection or a page of it.

    Later pages contain the current objects but keep the first page's version: a watch from there reports all changes in
    between. ApiError 410 if that version is too old for a watch.
    """
    selection = selection_of(request, target)
    limit, token = number(request.query, "limit"), _token(request.query.get("continue", ""), backend.objects)
    selected = [
        entry for entry in backend.objects.items(target.resource, target.namespace) if selection.matches(*entry)
    ]
    if token is not None:
        selected = [entry for entry in selected if entry[0] >= (token.namespace, token.name)]
    meta: Object = {"resourceVersion": str(backend.objects.version if token is None else token.v)}
    if limit and limit > 0 and len(selected) > limit:
        meta["continue"] = _continue(int(meta["resourceVersion"]), selected[limit][0])
        if not (selection.labels or selection.fields):
            meta["remainingItemCount"] = len(selected) - limit
        selected = selected[:limit]
    return list_response(request, kind, [raw for _, raw in selected], meta)


def _continue(version: int, key: tuple[str, str]) -> str:
    return base64.urlsafe_b64encode(msgspec.json.encode(_Token(version, *key))).decode()


def _token(text: str, objects: Objects) -> _Token | None:
    if not text:
        return None
    try:
        token = msgspec.json.decode(base64.urlsafe_b64decode(text), type=_Token)
    except (binascii.Error, msgspec.MsgspecError, ValueError):
        raise bad_request(f"continue key is not valid: {text[:40]}") from None
    if token.v < objects.history.oldest:
        message = "The provided continue parameter is too old to display a consistent list result."
        raise ApiError(410, "Expired", message)
    return token
