"""API errors, as the Status objects that real servers return.

Source of reasons, codes and messages: k8s.io/apimachinery/pkg/api/errors.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any


class ApiError(Exception):
    """A failed request: `status` is the HTTP status, `reason` is for programs, `message` for users.

    `details` and `headers` are added to the response.
    """

    def __init__(
        self,
        status: int,
        reason: str,
        message: str,
        *,
        details: Mapping[str, Any] | None = None,
        headers: Mapping[str, str] | None = None,
    ) -> None:
        super().__init__(message)
        self.status = status
        self.reason = reason
        self.message = message
        self.details = dict(details or {})
        self.headers = dict(headers or {})

    def body(self) -> dict[str, Any]:
        """The response body, a metav1.Status."""
        status: dict[str, Any] = {
            "kind": "Status",
            "apiVersion": "v1",
            "metadata": {},
            "status": "Failure",
            "message": self.message,
            "reason": self.reason,
            "code": self.status,
        }
        return status | ({"details": self.details} if self.details else {})


def not_found(resource: str, name: str) -> ApiError:
    """The object does not exist; `resource` is "pods" or "deployments.apps"."""
    return ApiError(404, "NotFound", f'{resource} "{name}" not found', details=_details(resource, name))


def no_such_path() -> ApiError:
    """The kind, version or subresource is unknown."""
    return ApiError(404, "NotFound", "the server could not find the requested resource")


def already_exists(resource: str, name: str) -> ApiError:
    """An object with this name exists."""
    return ApiError(409, "AlreadyExists", f'{resource} "{name}" already exists', details=_details(resource, name))


def conflict(resource: str, name: str, reason: str) -> ApiError:
    """The object or its version is not the one that the request expects."""
    text = f'Operation cannot be fulfilled on {resource} "{name}": {reason}'
    return ApiError(409, "Conflict", text, details=_details(resource, name))


def modified(resource: str, name: str) -> ApiError:
    """The object has changed since it was read."""
    reason = "the object has been modified; please apply your changes to the latest version and try again"
    return conflict(resource, name, reason)


def gone(version: int, oldest: int) -> ApiError:
    """The history does not reach back to this version."""
    return ApiError(410, "Expired", f"too old resource version: {version} ({oldest})")


def bad_request(message: str) -> ApiError:
    """The request cannot be parsed."""
    return ApiError(400, "BadRequest", message)


def invalid(kind: str, group: str, name: str, causes: Sequence[tuple[str, str]]) -> ApiError:
    """The object is invalid; `causes` are pairs of a field and its error."""
    messages = [f"{field}: {text}" for field, text in causes]
    summary = messages[0] if len(messages) == 1 else f"[{', '.join(messages)}]"
    identity = {key: value for key, value in {"name": name, "group": group, "kind": kind}.items() if value}
    listed_causes = [{"reason": _cause(text), "message": text, "field": field} for field, text in causes]
    title = f"{kind}.{group}" if group else kind
    return ApiError(
        422, "Invalid", f'{title} "{name}" is invalid: {summary}', details=identity | {"causes": listed_causes}
    )


def forbidden(resource: str, name: str, reason: str) -> ApiError:
    """The user is not permitted to do this."""
    target = f'{resource} "{name}"' if name else resource
    return ApiError(403, "Forbidden", f"{target} is forbidden: {reason}", details=_details(resource, name))


def unauthorized() -> ApiError:
    """The request has no valid credentials."""
    return ApiError(401, "Unauthorized", "Unauthorized")


def not_allowed() -> ApiError:
    """The resource does not support the verb."""
    return ApiError(405, "MethodNotAllowed", "the server does not allow this method on the requested resource")


def unsupported(media: str, accepted: Sequence[str]) -> ApiError:
    """The body's format is not supported here."""
    text = f"the body of the request was in an unknown format - accepted media types include: {', '.join(accepted)}"
    return ApiError(415, "UnsupportedMediaType", f"{text} (got {media or 'none'})")


def unavailable(message: str) -> ApiError:
    """The server cannot answer now."""
    return ApiError(503, "ServiceUnavailable", message, headers={"Retry-After": "1"})


def _details(resource: str, name: str) -> dict[str, Any]:
    plural, _, group = resource.partition(".")
    details = {"name": name, "group": group, "kind": plural}
    return {key: value for key, value in details.items() if value}


_CAUSES = {
    "Required value": "FieldValueRequired",
    "Duplicate value": "FieldValueDuplicate",
    "Forbidden": "FieldValueForbidden",
    "Unsupported value": "FieldValueNotSupported",
    "Not found": "FieldValueNotFound",
}


def _cause(text: str) -> str:
    return next((reason for start, reason in _CAUSES.items() if text.startswith(start)), "FieldValueInvalid")
