"""Reconstructs what was last applied to an object, and what it has become."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

from core.api.objects import Target
from core.kube.client.api import Object
from core.kube.objects.editing import LAST_APPLIED
from core.support.errors import Refusal

_FREE_FORM_MAPS = frozenset(
    {"labels", "annotations", "data", "binaryData", "matchLabels", "nodeSelector", "limits", "requests"}
)
"""Maps whose names users choose: the server adds no defaults, so that an additional name is somebody's change."""

Fields = Mapping[str, Any]
"""A set of fields in the format FieldsV1 (k8s.io/apimachinery, pkg/apis/meta/v1/types.go).

"f:NAME" is a field, 'k:{"name":"web"}' an item of a list by its keys, "v:VALUE" an item of a set, "." the value itself.
"""


def last_applied(live: Object, target: Target) -> tuple[Object, Object, str]:
    """What was applied, the same part of the object as it is now, and who applied it.

    Raises:
        Refusal: the object does not record it.
    """
    metadata = live["metadata"]
    if text := (metadata.get("annotations") or {}).get(LAST_APPLIED):
        manifest: Object = json.loads(text)
        return manifest, _applied_part(live, manifest), "kubectl apply"
    entries = [entry for entry in metadata.get("managedFields") or () if not entry.get("subresource")]
    appliers = [entry for entry in entries if entry.get("operation") == "Apply"]
    if not appliers:
        raise Refusal(f"{target} was never applied", fix="compare it with another object or cluster")
    identity: Fields = {"f:apiVersion": {}, "f:kind": {}, "f:metadata": {"f:name": {}}}
    applied_fields, managed_fields = (
        _union(identity, *(entry["fieldsV1"] for entry in group)) for group in (appliers, entries)
    )
    managers = dict.fromkeys(str(entry["manager"]) for entry in appliers)
    return _owned(live, applied_fields), _owned(live, managed_fields), ", ".join(managers)


def _applied_part(live: Any, applied: Any, name: str = "") -> Any:
    """The fields of an object that were applied, with what was added to lists and free maps since."""
    if isinstance(live, dict) and isinstance(applied, dict):
        return {
            key: _applied_part(child, applied[key], key) if key in applied else child
            for key, child in live.items()
            if key in applied or name in _FREE_FORM_MAPS
        }
    if isinstance(live, list) and isinstance(applied, list):
        applied_items = {_name(element, number): element for number, element in enumerate(applied)}
        return [
            _applied_part(element, applied_items.get(_name(element, number), element))
            for number, element in enumerate(live)
        ]
    return live


def _name(element: Any, number: int) -> object:
    return element.get("name", number) if isinstance(element, dict) else number


def _owned(node: Any, fields: Fields) -> Any:
    """The part of a value that these fields describe."""
    children = {key: subfields for key, subfields in fields.items() if key != "."}
    if not children:
        return node
    if isinstance(node, dict):
        named = {key.removeprefix("f:"): subfields for key, subfields in children.items()}
        return {key: _owned(part, named[key]) for key, part in node.items() if key in named}
    if isinstance(node, list):
        paired = [(element, _fields_of_item(element, children)) for element in node]
        return [_owned(element, subfields) for element, subfields in paired if subfields is not None]
    return node


def _fields_of_item(element: Any, fields: Fields) -> Fields | None:
    """The fields of a list's item, None if it is not among them."""
    subfields: Fields
    for key, subfields in fields.items():
        prefix, _, text = key.partition(":")
        keys = json.loads(text)
        if prefix == "v" and keys == element:
            return {}
        if (
            prefix == "k"
            and isinstance(element, dict)
            and all(element.get(name) == part for name, part in keys.items())
        ):
            return subfields
    return None


def _union(*parts: Fields) -> Fields:
    """The fields of all parts."""
    merged: dict[str, Any] = {}
    for part in parts:
        for key, subfields in part.items():
            merged[key] = _union(merged.get(key, {}), subfields)
    return merged
