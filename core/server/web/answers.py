"""Errors as HTTP answers: a `Failure` for the REST API, and Kubernetes' Status for the clients of a cluster."""

from __future__ import annotations

from http import HTTPStatus

import msgspec
from starlette.responses import Response

from core.api.team.errors import Failure, status_of

CLUSTERS = "/clusters/"
"""Begins the paths of the proxy."""

_HEADERS = {401: {"WWW-Authenticate": "Bearer"}, 429: {"Retry-After": "1"}}

_KUBERNETES_CODES = {409: 403, 422: 400, 424: 503}
"""A client of Kubernetes would take 409 for a conflict of versions, and 422 for an invalid object."""


def failure_response(failure: Failure, path: str, status: int | None = None) -> Response:
    status = status or status_of(failure)
    if path.startswith(CLUSTERS):
        return status_response(_KUBERNETES_CODES.get(status, status), failure.message)
    return Response(msgspec.json.encode(failure), status, _HEADERS.get(status), "application/json")


def status_response(code: int, message: str) -> Response:
    """Source: k8s.io/apimachinery, pkg/apis/meta/v1/types.go, `Status`."""
    reason = HTTPStatus(code).phrase.replace(" ", "")
    body = {
        "kind": "Status",
        "apiVersion": "v1",
        "status": "Failure",
        "message": message,
        "reason": reason,
        "code": code,
    }
    return Response(msgspec.json.encode(body), code, _HEADERS.get(code), "application/json")
