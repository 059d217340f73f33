"""Controllers adopt matching objects without a controller, and release objects that no longer match."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from core.simulator.kubernetes.controllers.changes import Change, Update
from core.simulator.kubernetes.controllers.rows import Row
from core.simulator.kubernetes.controllers.view import View
from core.simulator.kubernetes.pods import PodRow
from core.simulator.kubernetes.selectors import selects
from core.simulator.kubernetes.unstructured import (
    Key,
    Object,
    is_terminating,
    key_of,
    owner_reference,
    uid_of,
    with_fields,
)


def adopt_and_release(
    view: View, resource: str, owner: Object, selector: Object | None, children: str
) -> Iterator[Change]:
    """The changes that add the owner to objects of the resource `children`, or remove it."""
    if is_terminating(owner):
        return
    namespace, _ = key_of(owner)
    orphans = [row for row in view.without_controller(children, namespace) if _is_adoptable(row, selector)]
    for child in _read_objects(view, children, orphans):
        yield Update(children, with_owner(child, owner_reference(resource, owner)))
    owned = [
        view.row(children, key) for child_resource, key in view.dependents(uid_of(owner)) if child_resource == children
    ]
    unmatched = [row for row in owned if row is not None and not selects(selector, row.metadata.labels or {})]
    for child in _read_objects(view, children, unmatched):
        yield Update(children, without_owner(child, uid_of(owner)))


def with_owner(obj: Object, reference: Object) -> Object:
    """A copy of the object with an additional owner reference."""
    owners = obj["metadata"].get("ownerReferences", [])
    return with_fields(obj, {"metadata": {"ownerReferences": [*owners, reference]}})


def without_owner(obj: Object, uid: str) -> Object:
    """A copy of the object without the reference to this owner."""
    owners = [owner for owner in obj["metadata"].get("ownerReferences", []) if owner["uid"] != uid]
    return with_fields(obj, {"metadata": {"ownerReferences": owners or None}})


def _is_adoptable(row: Row, selector: Object | None) -> bool:
    alive = row.active if isinstance(row, PodRow) else not row.metadata.deletion_timestamp
    return alive and selects(selector, row.metadata.labels or {})


def _read_objects(view: View, resource: str, rows: Sequence[Row]) -> list[Object]:
    keys: list[Key] = [(row.metadata.namespace, row.metadata.name) for row in rows]
    return [obj for key in keys if (obj := view.get(resource, key)) is not None]
