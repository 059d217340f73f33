"""Responses in the formats that clients can request: full objects, tables, or metadata only."""

from __future__ import annotations

from typing import Any

import msgspec
from aiohttp import web

from core.simulator.kubernetes.errors import ApiError
from core.simulator.kubernetes.kinds import Kind
from core.simulator.kubernetes.tables.table import partial, table
from core.simulator.kubernetes.unstructured import Object

TABLE = "Table"
PARTIAL = "PartialObjectMetadata"
_PARTIAL_LIST = f"{PARTIAL}List"
_JSON = ("application/json", "application/*", "*/*")
# The old version of the format is also accepted for lists and watches.
_META_VERSIONS = ("v1", "v1beta1", "")


def requested_format(request: web.Request) -> str:
    """The requested format: "" for full objects, else `TABLE` or `PARTIAL`.

    Raises:
        ApiError: 406, the client accepts no supported format.
    """
    accept = request.headers.get("Accept") or "*/*"
    for offer in accept.split(","):
        media, *rest = (part.strip() for part in offer.split(";"))
        parameters = dict(part.split("=", 1) for part in rest if "=" in part)
        form = parameters.get("as", "").removesuffix("List")
        if media in _JSON and form in ("", TABLE, PARTIAL) and parameters.get("v", "") in _META_VERSIONS:
            return form
    text = f"only the following media types are accepted: {', '.join(_JSON[:1])}"
    raise ApiError(406, "NotAcceptable", text)


def json_response(value: Any, status: int = 200) -> web.Response:
    """A JSON response."""
    return raw_response(msgspec.json.encode(value), status)


def raw_response(body: bytes, status: int = 200) -> web.Response:
    """A response whose body is already JSON."""
    headers = {"Cache-Control": "no-cache, private"}
    return web.Response(body=body, status=status, content_type="application/json", headers=headers)


def error_response(error: ApiError) -> web.Response:
    """The response for an error."""
    response = json_response(error.body(), error.status)
    response.headers.update(error.headers)
    return response


def object_response(request: web.Request, kind: Kind, obj: Object, status: int = 200) -> web.Response:
    """The response with an object in the requested format."""
    return json_response(format_object(request, kind, obj), status)


def format_object(request: web.Request, kind: Kind, obj: Object) -> Object:
    """Convert an object to the requested format."""
    match requested_format(request):
        case "Table":
            meta = {"resourceVersion": obj["metadata"].get("resourceVersion", "")}
            return table(kind, [obj], meta, include=included_part(request))
        case "PartialObjectMetadata":
            return partial(obj)
    return obj


def list_response(request: web.Request, kind: Kind, items: list[bytes], meta: Object) -> web.Response:
    """The response with a list of objects, given as JSON, in the requested format."""
    form = requested_format(request)
    if form == TABLE:
        objects = (msgspec.json.decode(raw) for raw in items)
        return json_response(table(kind, objects, meta, include=included_part(request)))
    if form == PARTIAL:
        partials = [partial(msgspec.json.decode(raw)) for raw in items]
        return json_response(
            {"kind": _PARTIAL_LIST, "apiVersion": "meta.k8s.io/v1", "metadata": meta, "items": partials}
        )
    envelope = {"kind": f"{kind.name}List", "apiVersion": kind.api_version, "metadata": meta}
    return raw_response(msgspec.json.encode(envelope)[:-1] + b',"items":[' + b",".join(items) + b"]}")


def included_part(request: web.Request) -> str:
    """The part of each object to include in a table's rows."""
    return request.query.get("includeObject", "Metadata")
