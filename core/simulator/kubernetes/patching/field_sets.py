"""Sets of fields in the format of `managedFields`.

"f:name" is a field, 'k:{"name":"x"}' a list element, 'v:"x"' a value in a set, and "." the element itself.
Source: sigs.k8s.io/structured-merge-diff, "fieldpath/serialize.go".
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any

from core.simulator.kubernetes.patching.list_keys import SETS, apply_keys, key_value
from core.simulator.kubernetes.unstructured import Object

Fields = dict[str, Any]
Path = tuple[str, ...]

SELF = "."
# Identifying fields have no owner.
_UNOWNED = {"apiVersion", "kind"}
_UNOWNED_METADATA = {
    "name",
    "namespace",
    "uid",
    "resourceVersion",
    "creationTimestamp",
    "generation",
    "managedFields",
    "selfLink",
}


def fields_of(obj: Object) -> Fields:
    """The set of fields in an applied manifest."""
    ownable = {key: value for key, value in obj.items() if key not in _UNOWNED}
    ownable["metadata"] = {
        key: value for key, value in (obj.get("metadata") or {}).items() if key not in _UNOWNED_METADATA
    }
    fields = _of_map(ownable, "")
    return {key: value for key, value in fields.items() if value or key != "f:metadata"}


def element_name(element: Object, keys: tuple[str, ...]) -> str:
    """The name of a list element in a set of fields."""
    return "k:" + json.dumps({key: key_value(element, key) for key in sorted(keys)}, separators=(",", ":"))


def leaves(fields: Fields, path: Path = ()) -> Iterator[Path]:
    """The paths of all leaves."""
    for name, inner in fields.items():
        if inner:
            yield from leaves(inner, (*path, name))
        else:
            yield (*path, name)


def contains_path(fields: Fields, path: Path) -> bool:
    """Whether a set contains a path, as a leaf or as a parent of one."""
    subtree: Any = fields
    for name in path:
        if not isinstance(subtree, dict) or name not in subtree:
            return False
        subtree = subtree[name]
    return True


def without(fields: Fields, paths: set[Path], at: Path = ()) -> Fields:
    """Remove leaves from a set, and parents that become empty."""
    remaining: Fields = {}
    for name, inner in fields.items():
        path = (*at, name)
        if inner:
            if rest := without(inner, paths, path):
                remaining[name] = rest
        elif path not in paths:
            remaining[name] = inner
    return remaining


def _of_map(value: Object, name: str) -> Fields:
    return {f"f:{key}": _of_value(inner, name, key) for key, inner in value.items() if inner is not None}


def _of_value(value: Any, parent: str, name: str) -> Fields:
    if isinstance(value, dict):
        return _of_map(value, name)
    keys = apply_keys(parent, name)
    if keys and isinstance(value, list) and all(isinstance(element, dict) for element in value):
        return {element_name(element, keys): {SELF: {}} | _of_map(element, name) for element in value}
    if name in SETS and isinstance(value, list):
        return {f"v:{json.dumps(element)}": {} for element in value}
    return {}
