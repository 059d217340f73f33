"""Functions to read and change Kubernetes objects, which are immutable plain dictionaries."""

from __future__ import annotations

import hashlib
from collections.abc import Iterable, Mapping
from datetime import UTC, datetime
from functools import lru_cache
from typing import Any

from core.agent.common.quantities import parse_quantity
from core.simulator.kubernetes.kinds import BY_RESOURCE

Object = dict[str, Any]
Key = tuple[str, str]
"""Namespace ("" for cluster-wide objects) and name."""

_ALPHABET = "bcdfghjklmnpqrstvwxz2456789"
"""Letters that cannot form words (apimachinery's rand package)."""


def key_of(obj: Object) -> Key:
    """The namespace and name of an object."""
    metadata = obj["metadata"]
    return metadata.get("namespace", ""), metadata["name"]


def uid_of(obj: Object) -> str:
    """The uid, empty if the object is not created yet."""
    return str(obj["metadata"].get("uid", ""))


def labels_of(obj: Object) -> dict[str, str]:
    """The labels; must not be modified."""
    return obj["metadata"].get("labels") or {}


def annotations_of(obj: Object) -> dict[str, str]:
    """The annotations; must not be modified."""
    return obj["metadata"].get("annotations") or {}


def is_terminating(obj: Object) -> bool:
    """Whether the object is being deleted."""
    return "deletionTimestamp" in obj["metadata"]


def owner_reference(resource: str, owner: Object) -> Object:
    """The owner reference that a controller sets on objects that it creates."""
    kind = BY_RESOURCE[resource]
    return {
        "apiVersion": kind.api_version,
        "kind": kind.name,
        "name": owner["metadata"]["name"],
        "uid": uid_of(owner),
        "controller": True,
        "blockOwnerDeletion": True,
    }


def reference(resource: str, obj: Object) -> Object:
    """The object reference for events about this object."""
    kind, metadata = BY_RESOURCE[resource], obj["metadata"]
    fields = {
        "apiVersion": kind.api_version,
        "kind": kind.name,
        "name": metadata["name"],
        "uid": uid_of(obj),
        "resourceVersion": metadata.get("resourceVersion", ""),
    }
    return fields | ({"namespace": metadata["namespace"]} if metadata.get("namespace") else {})


def replicas_of(obj: Object) -> int:
    """The desired number of replicas; the API's default is one."""
    return int(obj["spec"].get("replicas", 1))


def new_object(resource: str, metadata: Object, **body: Any) -> Object:
    """A new object of a resource's kind."""
    kind = BY_RESOURCE[resource]
    return {"apiVersion": kind.api_version, "kind": kind.name, "metadata": metadata, **body}


def with_fields(obj: Object, change: Mapping[str, Any]) -> Object:
    """A copy with these fields merged in; None removes a field. Unchanged parts are shared with the original."""
    merged = dict(obj)
    for name, value in change.items():
        if value is None:
            merged.pop(name, None)
        elif isinstance(value, dict) and isinstance(merged.get(name), dict):
            merged[name] = with_fields(merged[name], value)
        else:
            merged[name] = value
    return merged


def condition(obj: Object, kind: str) -> Object | None:
    """The condition of this type in an object's status, None if there is none."""
    conditions = obj.get("status", {}).get("conditions") or ()
    return next((candidate for candidate in conditions if candidate["type"] == kind), None)


def has_condition(obj: Object, kind: str) -> bool:
    """Whether the object has this condition with status True."""
    current = condition(obj, kind)
    return current is not None and current["status"] == "True"


def with_condition(conditions: Iterable[Object], new: Object, now: float) -> list[Object]:
    """The conditions with one replaced or added; its `lastTransitionTime` changes only with its status."""
    current = list(conditions)
    old = next((existing for existing in current if existing["type"] == new["type"]), None)
    since = old["lastTransitionTime"] if old and old["status"] == new["status"] else format_time(now)
    new = new | {"lastTransitionTime": since}
    if old is None:
        return [*current, new]
    return [new if existing is old else existing for existing in current]


def format_time(seconds: float) -> str:
    """Format a time like the API, in whole seconds."""
    return _format_second(int(seconds))


@lru_cache(maxsize=1024)
def _format_second(second: int) -> str:
    return datetime.fromtimestamp(second, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")


def format_micro_time(seconds: float) -> str:
    """Format a time with microseconds, as in leases and events."""
    return datetime.fromtimestamp(seconds, UTC).strftime("%Y-%m-%dT%H:%M:%S.%fZ")


@lru_cache(maxsize=4096)
def parse_time(text: str) -> float:
    """Parse an API timestamp into seconds since the epoch."""
    return datetime.fromisoformat(text).timestamp()


def safe_hash(text: str, length: int) -> str:
    """A hash of a text in letters that cannot form words, for suffixes of generated names."""
    digest = hashlib.blake2b(text.encode(), digest_size=length).digest()
    return "".join(_ALPHABET[byte % len(_ALPHABET)] for byte in digest)


@lru_cache(maxsize=1024)
def quantity(text: str) -> float:
    """A resource quantity as a number: "100m" is 0.1, "1Ki" is 1024.

    Raises:
        ValueError: the text is not a quantity.
    """
    return parse_quantity(text)
