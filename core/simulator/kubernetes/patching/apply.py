"""Server-side apply: sets a manager's fields, removes those it no longer sets, and reports conflicts with others.

Only managers that use apply own fields; fields written otherwise have no owner, except the keys of ConfigMaps.
Source: kubernetes.io, "Server-Side Apply".
"""

from __future__ import annotations

import json
from collections.abc import Iterable
from typing import Any

from core.simulator.kubernetes.errors import ApiError
from core.simulator.kubernetes.patching.field_sets import (
    SELF,
    Fields,
    Path,
    contains_path,
    element_name,
    fields_of,
    leaves,
    without,
)
from core.simulator.kubernetes.patching.list_keys import SETS, apply_keys, key_value
from core.simulator.kubernetes.unstructured import Object

_MISSING = object()


def apply_manifest(live: Object | None, manifest: Object, *, manager: str, force: bool, at: str) -> Object:
    """Apply `manager`'s manifest to the object `live` (None for a new one) and return the result.

    Raises:
        ApiError: 409, other managers set different values and `force` is not set.
    """
    entries: list[Object] = list((live or {}).get("metadata", {}).get("managedFields") or ())
    applied_fields = fields_of(manifest)
    others = [managed for managed in entries if (managed["manager"], managed["operation"]) != (manager, "Apply")]
    entries = [managed for managed in entries if managed not in others]
    if live is not None:
        others = _resolve_conflicts(live, manifest, applied_fields, others, force)
    merged = _merge(live or {}, manifest, "")
    former: Fields = next((managed["fieldsV1"] for managed in entries if managed["manager"] == manager), {})
    for path in _abandoned_paths(former, applied_fields, others):
        _remove(merged, path)
    entry = {"manager": manager, "operation": "Apply", "apiVersion": manifest.get("apiVersion", ""), "time": at}
    new_entry = entry | {"fieldsType": "FieldsV1", "fieldsV1": applied_fields}
    is_same = live is not None and all(_at(live, path) == _at(manifest, path) for path in _data_paths(applied_fields))
    same = (managed for managed in entries if managed["manager"] == manager and managed["fieldsV1"] == applied_fields)
    recorded = next(same, new_entry) if is_same else new_entry
    merged["metadata"] = merged.get("metadata", {}) | {"managedFields": [*others, recorded]}
    return merged


def _data_paths(fields: Fields) -> list[Path]:
    """The keys of a ConfigMap or Secret; a new value of any other field does not renew its manager's time here."""
    return [path for path in leaves(fields) if path[0] in ("f:data", "f:binaryData")]


def _resolve_conflicts(
    live: Object, manifest: Object, applied_fields: Fields, others: list[Object], force: bool
) -> list[Object]:
    """The other managers' entries, without the fields that this manager takes over."""
    clashes = {path for path in leaves(applied_fields) if _at(live, path) != _at(manifest, path)}
    owners = [(entry["manager"], clashes & set(leaves(entry["fieldsV1"]))) for entry in others]
    if any(paths for _, paths in owners) and not force:
        raise _conflict(owners)
    rest = [entry | {"fieldsV1": without(entry["fieldsV1"], clashes)} for entry in others]
    return [entry for entry in rest if entry["fieldsV1"]]


def _conflict(owners: Iterable[tuple[str, set[Path]]]) -> ApiError:
    causes = [
        {"reason": "FieldManagerConflict", "message": f'conflict with "{manager}"', "field": _dotted(path)}
        for manager, paths in owners
        for path in sorted(paths)
    ]
    summary = "\n".join(f"- {cause['message']}: {cause['field']}" for cause in causes)
    count = f"{len(causes)} conflict{'s' if len(causes) > 1 else ''}"
    return ApiError(409, "Conflict", f"Apply failed with {count}: {summary}", details={"causes": causes})


def _abandoned_paths(former: Fields, applied_fields: Fields, others: list[Object]) -> list[Path]:
    sets = [applied_fields, *(entry["fieldsV1"] for entry in others)]
    abandoned = [path for path in leaves(former) if not any(contains_path(fields, path) for fields in sets)]
    abandoned += filter(None, (_abandoned_parent(path, sets) for path in abandoned[:]))
    # Remove whole elements first: without their keys they could not be found later.
    return sorted(abandoned, key=lambda path: (path[-1] != SELF, len(path)))


def _abandoned_parent(path: Path, sets: list[Fields]) -> Path:
    """A structure goes with its defaults once nobody sets anything in it (`prune` in structured-merge-diff).

    Only inside the elements of lists: elsewhere, such as in annotations, writers without apply have fields, too.
    """
    parents = (path[:end] for end in range(1, len(path)) if any(step.startswith("k:") for step in path[: end - 1]))
    return next((parent for parent in parents if not any(contains_path(fields, parent) for fields in sets)), ())


def _merge(live: Any, applied: Any, parent: str) -> Object:
    merged: Object = dict(live) if isinstance(live, dict) else {}
    for key, value in applied.items():
        if value is None:
            continue
        if isinstance(value, dict):
            merged[key] = _merge(merged.get(key), value, key)
        elif isinstance(value, list):
            merged[key] = _merge_list(merged.get(key), value, parent, key)
        else:
            merged[key] = value
    return merged


def _merge_list(live: Any, applied: list[Any], parent: str, name: str) -> list[Any]:
    existing = live if isinstance(live, list) else []
    keys = apply_keys(parent, name)
    if keys and all(isinstance(element, dict) for element in [*existing, *applied]):
        existing_by_name = {element_name(element, keys): element for element in existing}
        merged = {element_name(element, keys): element for element in applied}
        merged = {
            identity: _merge(existing_by_name.get(identity), element, name) for identity, element in merged.items()
        }
        return [
            *merged.values(),
            *(element for identity, element in existing_by_name.items() if identity not in merged),
        ]
    if name in SETS:
        return [*applied, *(element for element in existing if element not in applied)]
    return applied


def _at(obj: Any, path: Path) -> Any:
    for step in path:
        child = _step(obj, step)
        if child is _MISSING:
            return None
        obj = child
    return obj


def _step(obj: Any, step: str) -> Any:
    kind, _, name = step.partition(":")
    if step == SELF:
        return True
    if kind == "f":
        return obj.get(name, _MISSING) if isinstance(obj, dict) else _MISSING
    index = _index(obj, kind, name)
    return _MISSING if index is None else obj[index]


def _index(items: Any, kind: str, name: str) -> int | None:
    if kind == "f":
        return None
    identity = json.loads(name)
    for index, element in enumerate(items if isinstance(items, list) else ()):
        if kind == "v" and element == identity:
            return index
        if (
            kind == "k"
            and isinstance(element, dict)
            and all(key_value(element, key) == value for key, value in identity.items())
        ):
            return index
    return None


def _remove(obj: Any, path: Path) -> None:
    *parents, last = path
    if last == SELF:
        *parents, last = parents
    for step in parents:
        obj = _step(obj, step)
    kind, _, name = last.partition(":")
    if isinstance(obj, dict):
        obj.pop(name, None)
    elif isinstance(obj, list) and (index := _index(obj, kind, name)) is not None:
        del obj[index]


def _dotted(path: Path) -> str:
    return "".join(f".{step[2:]}" if step.startswith("f:") else f"[{step[2:]}]" for step in path if step != SELF)
