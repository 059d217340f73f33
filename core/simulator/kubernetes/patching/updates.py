"""Records in `managedFields` who has written the data of a ConfigMap with anything but an apply, and when.

A manager takes over the fields that it changes (kubernetes.io, "Server-Side Apply", "Field management").
"""

from __future__ import annotations

from core.simulator.kubernetes.patching.field_sets import Path, without
from core.simulator.kubernetes.unstructured import Object

_PARTS = ("data", "binaryData")


def with_update(live: Object, written: Object, manager: str, at: str) -> Object:
    """The `written` object, in which the manager owns the keys that differ from those of the `live` one."""
    before, after = _values(live), _values(written)
    changed = {path for path in before.keys() | after.keys() if before.get(path) != after.get(path)}
    entries = written["metadata"].get("managedFields") or live.get("metadata", {}).get("managedFields") or []
    if changed:
        entries = [entry | {"fieldsV1": without(entry["fieldsV1"], changed)} for entry in entries]
        own = next((entry for entry in entries if (entry["manager"], entry["operation"]) == (manager, "Update")), None)
        fields = own["fieldsV1"] if own else {}
        for part, key in changed & after.keys():
            fields.setdefault(part, {})[key] = {}
        entry = {"manager": manager, "operation": "Update", "apiVersion": "v1", "time": at, "fieldsType": "FieldsV1"}
        entries = [*(other for other in entries if other is not own), entry | {"fieldsV1": fields}]
    entries = [entry for entry in entries if entry["fieldsV1"]]
    return written | {"metadata": written["metadata"] | {"managedFields": entries}} if entries else written


def _values(obj: Object) -> dict[Path, object]:
    return {(f"f:{part}", f"f:{key}"): value for part in _PARTS for key, value in (obj.get(part) or {}).items()}
