"""Converts error answers of the API server to exceptions."""

from __future__ import annotations

from collections.abc import Mapping

import msgspec

from core.support.decodable import decodable
from core.support.errors import Refusal, Transient, Trouble, Unreachable

_LONGEST_TEXT = 300


class Absent(Trouble):
    """The object does not exist, or its kind is no longer served."""


class Conflict(Trouble):
    """The object already exists, or was changed since it was read (409)."""


class Expired(Trouble):
    """The requested resource version has expired: list again (410)."""


class StreamTimeout(Unreachable):
    """A stream was silent for too long: it is idle, or the connection was lost without an error."""


class Forbidden(Refusal):
    """The user is authenticated but not allowed to do this (403)."""


class Busy(Transient):
    """The API server asks to retry later; `after` is the delay in seconds, 0 if it names none."""

    def __init__(self, what: str, *, where: str = "", fix: str = "", after: float = 0.0) -> None:
        super().__init__(what, where=where, fix=fix)
        self.after = after


class NamespaceTerminating(Busy):
    """The namespace is being deleted: it accepts no new objects or evictions, and its objects are deleted anyway."""


class EvictionBlocked(Busy):
    """A PodDisruptionBudget does not allow the eviction at the moment; the message names the budget."""


class Cause(msgspec.Struct, frozen=True, rename="camel"):
    """A cause in a Status."""

    reason: str = ""
    message: str = ""
    field: str = ""


class Details(msgspec.Struct, frozen=True, rename="camel"):
    """The details of a Status."""

    kind: str = ""
    name: str = ""
    retry_after_seconds: int = 0
    causes: tuple[Cause, ...] | None = None


class Status(msgspec.Struct, frozen=True, rename="camel"):
    """The Status object of the API, which contains an error or the result of a command."""

    status: str = ""
    message: str = ""
    reason: str = ""
    code: int = 0
    details: Details | None = None

    def causes(self, reason: str) -> list[str]:
        """The messages of the causes with this reason."""
        all_causes = self.details.causes if self.details else None
        return [cause.message for cause in all_causes or () if cause.reason == reason]


_VERBS = {"GET": "read", "POST": "create", "PUT": "replace", "PATCH": "change", "DELETE": "delete"}

_IMMUTABLE = "field is immutable"
"""Source: k8s.io/apimachinery, pkg/api/validation, `FieldImmutableErrorMsg`."""

_KEEP = "keep its value, or give the object another name"
_NEW_JOB = "give each run's Job another name; an application's `jobs` can run before each of its versions"


def api_error(code: int, body: bytes, headers: Mapping[str, str], *, method: str, path: str, where: str) -> Trouble:
    """The exception for an answer with this HTTP status; `where` is the name of the cluster."""
    status = decode_status(body)
    request = f"{_VERBS.get(method, method.lower())} {path}"
    text = f"{request}: {status.message or status.reason or f'HTTP {code}'}"
    match code:
        case 401:
            return Trouble(text, where=where, fix="the credentials in the kubeconfig are not accepted")
        case 403 if status.causes("NamespaceTerminating"):
            # k8s.io/apiserver, pkg/admission/plugin/namespace/lifecycle/admission.go
            return NamespaceTerminating(f"{text} (its namespace is being deleted)", where=where)
        case 403:
            # The server says who may not do what to which kind, so the path would only repeat it.
            return Forbidden(status.message or f"{text}: not allowed", where=where)
        case 404:
            return Absent(text, where=where, fix="the object does not exist, or was deleted")
        case 409:
            return Conflict(text, where=where)
        case 410:
            return Expired(text, where=where)
        case 429:
            return _too_many_requests(text, status, headers, where)
        case 422 if fields := _immutable_fields(status):
            is_job = status.details is not None and status.details.kind == "Job"
            return Refusal(
                f"{request}: {', '.join(fields)}: {_IMMUTABLE}", where=where, fix=_NEW_JOB if is_job else _KEEP
            )
    if code >= 500:
        return Busy(text, where=where, after=_retry_after(status, headers))
    return Refusal(text, where=where, fix="the API server rejected the request as invalid")


def _immutable_fields(status: Status) -> list[str]:
    """The rejected fields, if all are immutable ones; the server's message has their whole values."""
    causes = (status.details.causes if status.details else None) or ()
    return [cause.field for cause in causes] if all(cause.message.endswith(_IMMUTABLE) for cause in causes) else []


def decode_status(body: bytes) -> Status:
    """Decode the Status in an answer; any other answer becomes its message, cut to 300 characters."""
    try:
        return msgspec.json.decode(body, type=decodable(Status))
    except msgspec.MsgspecError:
        return Status(message=body.decode(errors="replace").strip()[:_LONGEST_TEXT])


def _too_many_requests(text: str, status: Status, headers: Mapping[str, str], where: str) -> Busy:
    budgets = status.causes("DisruptionBudget")
    after = _retry_after(status, headers)
    if budgets:
        return EvictionBlocked(f"{text} ({'; '.join(budgets)})", where=where, after=after)
    return Busy(text, where=where, after=after)


def _retry_after(status: Status, headers: Mapping[str, str]) -> float:
    header = headers.get("Retry-After", "")
    if header.isdigit():
        return float(header)
    return float(status.details.retry_after_seconds) if status.details else 0.0
