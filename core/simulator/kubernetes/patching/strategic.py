"""Strategic merge patch: merges lists by key, with directives for what a merge cannot express.

Source: kubernetes/community, "Strategic Merge Patch"; k8s.io/apimachinery/pkg/util/strategicpatch.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

from core.simulator.kubernetes.errors import bad_request
from core.simulator.kubernetes.patching.list_keys import SETS, merge_key
from core.simulator.kubernetes.unstructured import Object

_DIRECTIVE = "$patch"
_RETAIN = "$retainKeys"
_ORDER = "$setElementOrder/"
_DELETE = "$deleteFromPrimitiveList/"


def apply_strategic_patch(target: Object, patch: Any) -> Object:
    """Apply a strategic merge patch.

    Raises:
        ApiError: 400, the patch is invalid.
    """
    if not isinstance(patch, dict):
        raise bad_request("error decoding patch: a strategic merge patch is an object")
    return _merge_map(target, patch, "")


def _merge_map(target: Any, patch: Object, parent: str) -> Object:
    merged = dict(target) if isinstance(target, dict) else {}
    directive = patch.get(_DIRECTIVE)
    if directive == "replace":
        return {
            key: _without_directives(value)
            for key, value in patch.items()
            if not key.startswith("$") and value is not None
        }
    if directive == "delete":
        return {}
    if directive not in (None, "merge"):
        raise bad_request(f"unknown patch type found: {directive}")
    merged = _retain_keys(merged, patch)
    for key, value in patch.items():
        if not key.startswith("$"):
            _merge_field(merged, key, value, parent, patch)
    _remove_values(merged, patch)
    _order_untouched(merged, patch, parent)
    return merged


def _merge_field(merged: Object, key: str, value: Any, parent: str, patch: Object) -> None:
    if value is None:
        merged.pop(key, None)
    elif isinstance(value, dict):
        merged[key] = _merge_map(merged.get(key), value, key)
    elif isinstance(value, list):
        merged[key] = _merge_list(merged.get(key), value, parent, key, _order(patch, key))
    else:
        merged[key] = value


def _merge_list(old: Any, patch: list[Any], parent: str, name: str, order: Sequence[Any]) -> list[Any]:
    existing = old if isinstance(old, list) else []
    key = merge_key(parent, name)
    if key and all(isinstance(element, dict) for element in [*existing, *patch]):
        return _merge_elements(existing, patch, key, name, order)
    if name in SETS:
        united = [*existing, *(element for element in patch if element not in existing)]
        return _sort_elements(united, order, lambda element: element)
    return [_without_directives(element) for element in patch]


def _merge_elements(
    existing: list[Object], patch: list[Object], key: str, name: str, order: Sequence[Any]
) -> list[Object]:
    if any(candidate.get(_DIRECTIVE) == "replace" for candidate in patch):
        return [
            _without_directives(candidate)
            for candidate in patch
            if candidate.get(_DIRECTIVE) != "replace" or len(candidate) > 1
        ]
    merged = list(existing)
    for element in patch:
        if key not in element:
            raise bad_request(f"map: {element} does not contain declared merge key: {key}")
        position = next((index for index, candidate in enumerate(merged) if candidate.get(key) == element[key]), None)
        _merge_element(merged, position, element, name)
    # Without an explicit order, the elements' order in the patch counts.
    named = [candidate.get(key) for candidate in order or patch if isinstance(candidate, dict)]
    return _sort_elements(merged, named, lambda candidate: candidate.get(key))


def _merge_element(merged: list[Object], position: int | None, element: Object, name: str) -> None:
    if element.get(_DIRECTIVE) == "delete":
        if position is not None:
            del merged[position]
    elif position is None:
        merged.append(_merge_map({}, element, name))
    else:
        merged[position] = _merge_map(merged[position], element, name)


def _sort_elements(items: list[Any], order: Sequence[Any], key: Callable[[Any], Any]) -> list[Any]:
    """Sort the items named in `order` among their positions; all others keep theirs, as on the real server."""
    if not order:
        return items
    named = sorted(
        (element for element in items if key(element) in order), key=lambda element: list(order).index(key(element))
    )
    ordered = iter(named)
    return [next(ordered) if key(element) in order else element for element in items]


def _order(patch: Object, key: str) -> Sequence[Any]:
    order = patch.get(f"{_ORDER}{key}") or ()
    if not isinstance(order, list | tuple):
        raise bad_request(f"{_ORDER}{key} is not a list")
    return order


def _order_untouched(merged: Object, patch: Object, parent: str) -> None:
    """Reorder lists for which the patch contains only an order."""
    for directive in patch:
        name = directive.removeprefix(_ORDER)
        if name != directive and name not in patch and isinstance(merged.get(name), list):
            merged[name] = _merge_list(merged[name], [], parent, name, _order(patch, name))


def _remove_values(merged: Object, patch: Object) -> None:
    for directive, values in patch.items():
        name = directive.removeprefix(_DELETE)
        if name == directive or not isinstance(merged.get(name), list):
            continue
        if not isinstance(values, list):
            raise bad_request(f"{directive} is not a list")
        merged[name] = [element for element in merged[name] if element not in values]


def _retain_keys(merged: Object, patch: Object) -> Object:
    keys = patch.get(_RETAIN)
    if keys is None:
        return merged
    if not isinstance(keys, list):
        raise bad_request(f"{_RETAIN} is not a list")
    return {key: value for key, value in merged.items() if key in keys}


def _without_directives(value: Any) -> Any:
    """A value without directives and nulls, for fields with no existing value to merge with."""
    if isinstance(value, dict):
        return {
            key: _without_directives(element)
            for key, element in value.items()
            if not key.startswith("$") and element is not None
        }
    return [_without_directives(element) for element in value] if isinstance(value, list) else value
