"""Reconstructs what was last applied to an object, and what it has become."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

from core.api.objects import Target
from core.kube.client.api import Object
from core.kube.objects.editing import APPLIED
from core.support.errors import Refusal

_FREE = frozenset({"labels", "annotations", "data", "binaryData", "matchLabels", "nodeSelector", "limits", "requests"})
"""Maps whose names users choose: the server adds no defaults, so that an additional name is somebody's change."""

Fields = Mapping[str, Any]
"""A set of fields in the format FieldsV1 (k8s.io/apimachinery, pkg/apis/meta/v1/types.go).

"f:NAME" is a field, 'k:{"name":"web"}' an item of a list by its keys, "v:VALUE" an item of a set, "." the value itself.
"""


def last_applied(found: Object, target: Target) -> tuple[Object, Object, str]:
    """What was applied, the same part of the object as it is now, and who applied it.

    Raises:
        Refusal: the object does not record it.
    """
    metadata = found["metadata"]
    if text := (metadata.get("annotations") or {}).get(APPLIED):
        manifest: Object = json.loads(text)
        return manifest, _same_part(found, manifest), "kubectl apply"
    entries = [entry for entry in metadata.get("managedFields") or () if not entry.get("subresource")]
    appliers = [entry for entry in entries if entry.get("operation") == "Apply"]
    if not appliers:
        raise Refusal(f"{target} was never applied", fix="compare it with another object or cluster")
    identity: Fields = {"f:apiVersion": {}, "f:kind": {}, "f:metadata": {"f:name": {}}}
    mine, everybodys = (_union(identity, *(entry["fieldsV1"] for entry in some)) for some in (appliers, entries))
    managers = dict.fromkeys(str(entry["manager"]) for entry in appliers)
    return _owned(found, mine), _owned(found, everybodys), ", ".join(managers)


def _same_part(now: Any, applied: Any, name: str = "") -> Any:
    """The fields of an object that were applied, with what was added to lists and free maps since."""
    if isinstance(now, dict) and isinstance(applied, dict):
        return {
            key: _same_part(value, applied[key], key) if key in applied else value
            for key, value in now.items()
            if key in applied or name in _FREE
        }
    if isinstance(now, list) and isinstance(applied, list):
        known = {_name(item, number): item for number, item in enumerate(applied)}
        return [_same_part(item, known.get(_name(item, number), item)) for number, item in enumerate(now)]
    return now


def _name(item: Any, number: int) -> object:
    return item.get("name", number) if isinstance(item, dict) else number


def _owned(value: Any, fields: Fields) -> Any:
    """The part of a value that these fields describe."""
    inner = {key: below for key, below in fields.items() if key != "."}
    if not inner:
        return value
    if isinstance(value, dict):
        named = {key.removeprefix("f:"): below for key, below in inner.items()}
        return {key: _owned(part, named[key]) for key, part in value.items() if key in named}
    if isinstance(value, list):
        kept = [(item, _fields_of_item(item, inner)) for item in value]
        return [_owned(item, below) for item, below in kept if below is not None]
    return value


def _fields_of_item(item: Any, fields: Fields) -> Fields | None:
    """The fields of a list's item, None if it is not among them."""
    below: Fields
    for key, below in fields.items():
        sort, _, text = key.partition(":")
        wanted = json.loads(text)
        if sort == "v" and wanted == item:
            return {}
        if sort == "k" and isinstance(item, dict) and all(item.get(name) == part for name, part in wanted.items()):
            return below
    return None


def _union(*parts: Fields) -> Fields:
    """The fields of all parts."""
    found: dict[str, Any] = {}
    for part in parts:
        for key, below in part.items():
            found[key] = _union(found.get(key, {}), below)
    return found
