"""The OpenAPI description that kubectl requests before it applies objects. It has no schemas, so that kubectl leaves
validation to the server.

Source of the field numbers: github.com/google/gnostic-models/openapiv2/OpenAPIv2.proto (Document: 1 swagger, 2 info,
8 paths, 9 definitions; Info: 1 title, 2 version).
"""

from __future__ import annotations

from aiohttp import web

from core.simulator.kubernetes.errors import no_such_path
from core.simulator.kubernetes.web.backend import Backend
from core.simulator.kubernetes.web.responses import json_response

_PROTOBUF = "application/com.github.proto-openapi.spec.v2.v1.0+protobuf"
_TITLE = "Kubernetes"


def document(backend: Backend, request: web.Request) -> web.Response:
    """The OpenAPI v2 document, in JSON or protobuf."""
    version = f"v{backend.settings.version}"
    if "protobuf" in request.headers.get("Accept", ""):
        return web.Response(body=_encode(version), headers={"Content-Type": _PROTOBUF})
    info = {"title": _TITLE, "version": version}
    return json_response({"swagger": "2.0", "info": info, "paths": {}, "definitions": {}})


def document_v3(backend: Backend, path: str) -> web.Response:
    """The OpenAPI v3 index, or the document of a group. ApiError 404 if the path is unknown."""
    groups = {f"apis/{kind.api_version}" if kind.group else "api/v1" for kind in backend.objects.kinds}
    if not path:
        paths = {
            name: {"serverRelativeURL": f"/openapi/v3/{name}?hash={backend.settings.version}"}
            for name in sorted(groups)
        }
        return json_response({"paths": paths})
    if path not in groups:
        raise no_such_path()
    info = {"title": _TITLE, "version": f"v{backend.settings.version}"}
    return json_response({"openapi": "3.0.0", "info": info, "paths": {}, "components": {"schemas": {}}})


def _encode(version: str) -> bytes:
    info = _field(1, _TITLE.encode()) + _field(2, version.encode())
    return _field(1, b"2.0") + _field(2, info) + _field(8, b"") + _field(9, b"")


def _field(number: int, content: bytes) -> bytes:
    """A protobuf field with bytes; numbers below 16 and lengths below 128 take one byte each."""
    return bytes([number << 3 | 2, len(content)]) + content
