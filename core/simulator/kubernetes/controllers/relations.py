"""The usual rules for which objects to reconcile after a change."""

from __future__ import annotations

from collections.abc import Iterator

from core.simulator.kubernetes.controllers.driver import Relation
from core.simulator.kubernetes.controllers.rows import ObjectChange
from core.simulator.kubernetes.controllers.view import ObjectRef, View
from core.simulator.kubernetes.kinds import BY_RESOURCE
from core.simulator.kubernetes.pods import PodRow


def existing_object(view: View, change: ObjectChange) -> Iterator[ObjectRef]:
    """The object, if it exists."""
    if change.after is not None:
        yield change.resource, change.key


def object_even_if_deleted(view: View, change: ObjectChange) -> Iterator[ObjectRef]:
    """The object, even if it was deleted."""
    yield change.resource, change.key


def controller_in(resource: str) -> Relation:
    """The object's current and previous controllers of this resource."""
    kind = BY_RESOURCE[resource].name

    def find_objects(view: View, change: ObjectChange) -> Iterator[ObjectRef]:
        for row in change.rows:
            for owner in row.metadata.owner_references:
                if owner.controller and owner.kind == kind:
                    yield resource, (row.metadata.namespace, owner.name)

    return find_objects


def controller_or_adopter(resource: str) -> Relation:
    """The object's controller of this resource; without a controller, every object that would adopt it."""
    controller = controller_in(resource)

    def find_objects(view: View, change: ObjectChange) -> Iterator[ObjectRef]:
        yield from controller(view, change)
        row = change.after
        if row is not None and not any(owner.controller for owner in row.metadata.owner_references):
            yield from ((resource, key) for key in view.selecting(resource, change.key[0], row.metadata.labels or {}))

    return find_objects


def selecting_objects(resource: str) -> Relation:
    """Objects of this resource in the same namespace that select the object, or did before the change."""

    def find_objects(view: View, change: ObjectChange) -> Iterator[ObjectRef]:
        for row in change.rows:
            yield from ((resource, key) for key in view.selecting(resource, change.key[0], row.metadata.labels or {}))

    return find_objects


def all_objects(resource: str) -> Relation:
    """All objects of a resource."""

    def find_objects(view: View, change: ObjectChange) -> Iterator[ObjectRef]:
        yield from ((resource, key) for key in view.keys(resource))

    return find_objects


def missing_node(view: View, change: ObjectChange) -> Iterator[ObjectRef]:
    """The node that a pod is bound to, if the node no longer exists."""
    row = change.after
    if isinstance(row, PodRow) and row.node and view.row("nodes", ("", row.node)) is None:
        yield "nodes", ("", row.node)


def affected_namespace(view: View, change: ObjectChange) -> Iterator[ObjectRef]:
    """The namespace of a deleted object, or of an object in a terminating namespace."""
    name = change.key[0]
    namespace = view.row("namespaces", ("", name)) if name else None
    if namespace is not None and (change.after is None or namespace.metadata.deletion_timestamp):
        yield "namespaces", ("", name)


def relatives(view: View, change: ObjectChange) -> Iterator[ObjectRef]:
    """The dependents and owners of a deleted object; a new object with owners; a terminating object with finalizers,
    and its dependents.
    """
    if change.after is None and change.before is not None:
        yield from view.dependents(change.before.metadata.uid)
        owners = (view.owner_ref(owner, change.key[0]) for owner in change.before.metadata.owner_references)
        yield from (ref for ref in owners if ref is not None)
    elif change.after is not None:
        meta = change.after.metadata
        finalizing = meta.deletion_timestamp and meta.finalizers
        if finalizing:
            # In foreground deletion, the dependents are deleted because their owner is terminating.
            yield from view.dependents(meta.uid)
        if finalizing or (change.before is None and meta.owner_references):
            yield change.resource, change.key
