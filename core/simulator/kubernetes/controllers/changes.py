"""The changes that controllers request, as data."""

from __future__ import annotations

from dataclasses import dataclass

from core.simulator.kubernetes.unstructured import Key, Object


@dataclass(frozen=True, slots=True)
class Create:
    """Create an object."""

    resource: str
    object: Object


@dataclass(frozen=True, slots=True)
class Update:
    """Replace an object; the update is based on the resource version in its metadata."""

    resource: str
    object: Object


@dataclass(frozen=True, slots=True)
class SetStatus:
    """Replace the status of an object."""

    resource: str
    key: Key
    status: Object


@dataclass(frozen=True, slots=True)
class Delete:
    """Delete an object, or remove it immediately (`now`); with `uid`, only if it is still the same object."""

    resource: str
    key: Key
    uid: str = ""
    now: bool = False


@dataclass(frozen=True, slots=True)
class Emit:
    """Record an event about an object; `about` is an object reference."""

    about: Object
    reason: str
    message: str
    type: str = "Normal"


@dataclass(frozen=True, slots=True)
class RequeueAfter:
    """Reconcile again after this many seconds, because the result depends on the time."""

    seconds: float


Change = Create | Update | SetStatus | Delete | Emit | RequeueAfter
