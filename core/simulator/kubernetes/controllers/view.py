"""The controllers' view of the cluster: its objects, and indexes over their rows."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from core.simulator.kubernetes.controllers.rows import ObjectChange, Row, SelectingRow, row_of
from core.simulator.kubernetes.objects import Objects
from core.simulator.kubernetes.pods import OwnerRow, PodRow
from core.simulator.kubernetes.selectors import selects
from core.simulator.kubernetes.unstructured import Key, Object

ObjectRef = tuple[str, Key]
"""The resource and key of an object."""


class View:
    """Indexes over the cluster's objects. Call `refresh` to update them: rows are as of the last call."""

    def __init__(self, objects: Objects, clock: Callable[[], float]) -> None:
        self._objects = objects
        self._clock = clock
        self._rows: dict[str, dict[Key, Row]] = defaultdict(dict)
        self._namespaced: dict[tuple[str, str], set[Key]] = defaultdict(set)
        self._owned: dict[str, set[ObjectRef]] = defaultdict(set)
        self._uncontrolled: dict[tuple[str, str], set[Key]] = defaultdict(set)
        self._labelled: dict[tuple[str, str, str], set[Key]] = defaultdict(set)
        self._on_node: dict[str, set[Key]] = defaultdict(set)

    @property
    def now(self) -> float:
        """Seconds since the epoch."""
        return self._clock()

    def refresh(self, resource: str, key: Key) -> ObjectChange:
        """Update the indexes for an object that may have changed."""
        raw = self._objects.raw(resource, *key) if self._kind_exists(resource) else None
        before, after = self._rows[resource].get(key), row_of(resource, raw) if raw is not None else None
        if before is not None and before != after:
            self._remove_from_indexes(resource, key, before)
        if after is not None and before != after:
            self._add_to_indexes(resource, key, after)
        return ObjectChange(resource, key, before, after)

    def get(self, resource: str, key: Key) -> Object | None:
        """The current state of an object."""
        return self._objects.get(resource, *key) if self._kind_exists(resource) else None

    def _kind_exists(self, resource: str) -> bool:
        """Whether the kind exists: a custom one may be deleted before all of its objects are seen as deleted."""
        return self._objects.kinds.find(resource) is not None

    def row(self, resource: str, key: Key) -> Row | None:
        """The row of an object, as of the last `refresh`."""
        return self._rows[resource].get(key)

    def resources(self) -> list[str]:
        """The resources that have or had known objects."""
        return list(self._rows)

    def keys(self, resource: str, namespace: str = "") -> list[Key]:
        """The keys of the known objects, in all namespaces or in one."""
        return sorted(self._namespaced[resource, namespace]) if namespace else sorted(self._rows[resource])

    def remaining_objects(self, namespace: str) -> list[ObjectRef]:
        """All objects in a namespace that are not being deleted."""
        return [ref for ref in self.contents(namespace) if not self._is_terminating(*ref)]

    def contents(self, namespace: str) -> list[ObjectRef]:
        """All objects in a namespace, including those that no controller watches."""
        kinds = (kind.resource for kind in self._objects.kinds if kind.namespaced)
        return [(kind, key) for kind in kinds for key, _ in self._objects.items(kind, namespace)]

    def _is_terminating(self, resource: str, key: Key) -> bool:
        row = self._rows[resource].get(key)
        return row is not None and row.metadata.deletion_timestamp != ""

    def owner_ref(self, owner: OwnerRow, namespace: str) -> ObjectRef | None:
        """The resource and key of an owner; None for an unknown kind."""
        for kind in self._objects.kinds:
            if (kind.api_version, kind.name) == (owner.api_version, owner.kind):
                return kind.resource, (namespace if kind.namespaced else "", owner.name)
        return None

    def raws(self, resource: str) -> list[bytes]:
        """The JSON of all objects of a resource."""
        return [raw for _, raw in self._objects.items(resource)]

    def objects(self, resource: str, namespace: str = "") -> list[Object]:
        """The current state of the known objects."""
        return self._read_objects(resource, self.keys(resource, namespace))

    def dependents(self, uid: str) -> list[ObjectRef]:
        """All objects with an owner reference to this uid."""
        return sorted(self._owned.get(uid, ()))

    def owned(self, uid: str, resource: str) -> list[Object]:
        """The objects of a resource with an owner reference to this uid."""
        return self._read_objects(
            resource, [key for dependent_resource, key in self.dependents(uid) if dependent_resource == resource]
        )

    def owned_pods(self, uid: str) -> list[PodRow]:
        """The pods of a controller."""
        return self._pods(key for resource, key in self.dependents(uid) if resource == "pods")

    def pods_on(self, node: str) -> list[PodRow]:
        """The pods that are bound to a node."""
        return self._pods(sorted(self._on_node.get(node, ())))

    def pods(self, namespace: str) -> list[PodRow]:
        """The pods of a namespace."""
        return self._pods(self.keys("pods", namespace))

    def selected_pods(self, namespace: str, selector: Object | None) -> list[PodRow]:
        """The pods that match a LabelSelector."""
        labels: Mapping[str, str] = (selector or {}).get("matchLabels") or {}
        candidates = [self._labelled.get((namespace, name, value), set()) for name, value in labels.items()]
        fewest: set[Key] | None = min(candidates, key=len, default=None)
        keys = self.keys("pods", namespace) if fewest is None else sorted(fewest)
        return [pod for pod in self._pods(keys) if selects(selector, pod.labels)]

    def without_controller(self, resource: str, namespace: str) -> list[Row]:
        """The objects without a controller."""
        return [self._rows[resource][key] for key in sorted(self._uncontrolled.get((resource, namespace), ()))]

    def selecting(self, resource: str, namespace: str, labels: Mapping[str, str]) -> Iterator[Key]:
        """The objects of a resource whose selectors match these labels."""
        for key in self._namespaced.get((resource, namespace), ()):
            row = self._rows[resource][key]
            if isinstance(row, SelectingRow) and selects(row.label_selector(), labels):
                yield key

    def _pods(self, keys: Iterator[Key] | list[Key]) -> list[PodRow]:
        rows = self._rows["pods"]
        return [row for key in keys if isinstance(row := rows.get(key), PodRow)]

    def _read_objects(self, resource: str, keys: list[Key]) -> list[Object]:
        return [obj for key in keys if (obj := self.get(resource, key)) is not None]

    def _add_to_indexes(self, resource: str, key: Key, row: Row) -> None:
        self._rows[resource][key] = row
        for index, entry in self._index_entries(resource, key, row):
            index.add(entry)

    def _remove_from_indexes(self, resource: str, key: Key, row: Row) -> None:
        del self._rows[resource][key]
        for index, entry in self._index_entries(resource, key, row):
            index.discard(entry)

    def _index_entries(self, resource: str, key: Key, row: Row) -> Iterator[tuple[set[Any], Any]]:
        """The indexes that contain a row, each with the row's entry in it."""
        owners = row.metadata.owner_references
        yield self._namespaced[resource, key[0]], key
        yield from ((self._owned[owner.uid], (resource, key)) for owner in owners)
        if not any(owner.controller for owner in owners):
            yield self._uncontrolled[resource, key[0]], key
        if isinstance(row, PodRow):
            yield from ((self._labelled[key[0], *label], key) for label in row.labels.items())
            yield self._on_node[row.node], key
