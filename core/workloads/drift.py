"""Finds the declared fields of a live object that somebody has changed by hand; no I/O.

Values cannot be compared, since the server normalizes them and webhooks change them. But whoever changes or removes a
field takes it from its manager (kubernetes.io, "Server-Side Apply": "Field management").
"""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from typing import Any

from core.kube.client.api import FIELD_MANAGER, Object

_BY_HAND = ("kubectl", "k9s", FIELD_MANAGER, "Mozilla", "node-fetch", "headlamp", "dashboard")
"""How the managers of interactive clients begin. A controller, such as an autoscaler, keeps a field that it takes."""

_UNMANAGED = ("apiVersion", "kind", "status", "metadata.name", "metadata.namespace")

FieldSet = dict[str, Any]


def edited_fields(declared: Object, live: Object, *, with_removed: bool = True) -> list[str]:
    """The paths of the fields that Gondolier has applied, and has lost to a person."""
    entries = [entry for entry in live["metadata"].get("managedFields") or () if entry.get("fieldsV1")]
    own = [entry for entry in entries if (entry.get("manager"), entry.get("operation")) == (FIELD_MANAGER, "Apply")]
    others = [
        (entry.get("manager", "").startswith(_BY_HAND), entry["fieldsV1"]) for entry in entries if entry not in own
    ]
    lost = _lost(declared, own[0]["fieldsV1"], others, "") if own else ()
    return [path for path, by_hand in lost if (any(by_hand) if by_hand else with_removed)]


def _lost(
    declared: Any, own: FieldSet, others: Sequence[tuple[bool, FieldSet]], path: str
) -> Iterator[tuple[str, list[bool]]]:
    """Each lost field, with whether each of its present managers is a person. An empty set is a field without parts."""
    for name, key, value in _parts(declared, [own, *(fields for _, fields in others)]):
        inner = f"{path}{name}".removeprefix(".")
        holders = [(by_hand, fields[key]) for by_hand, fields in others if key in fields]
        if not value or inner in _UNMANAGED:
            continue
        if own.get(key) or any(fields for _, fields in holders):
            yield from _lost(value, own.get(key, {}), holders, inner)
        elif key not in own and _has_content(value):
            yield inner, [by_hand for by_hand, _ in holders]


def _has_content(value: Any) -> bool:
    return any(map(_has_content, value.values())) if isinstance(value, dict) else bool(value)


def _parts(declared: Any, sets: Sequence[FieldSet]) -> Iterator[tuple[str, str, Any]]:
    """The name, the key in a field set and the value of each field or entry; the key is "" if no set has an entry."""
    if isinstance(declared, dict):
        yield from ((f".{name}", f"f:{name}", value) for name, value in declared.items())
    elif isinstance(declared, list | tuple):
        keys = {key: json.loads(key[2:]) for fields in sets for key in fields if key.startswith(("k:", "v:"))}
        for position, entry in enumerate(declared):
            yield f"[{position}]", next((key for key, part in keys.items() if _is_key_of(part, entry)), ""), entry


def _is_key_of(key: Any, entry: Any) -> bool:
    """A key may have fields that the server has filled in, such as a port's protocol."""
    if isinstance(key, dict) and isinstance(entry, dict):
        return all(entry.get(name, value) == value for name, value in key.items())
    return bool(key == entry)
