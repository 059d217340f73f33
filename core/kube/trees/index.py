"""Indexes the objects of a tree by owner, name and selector."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field

from core.api.objects import Kind
from core.api.tables import LiveRow
from core.kube.objects.relations import selects_pod
from core.kube.tables.kinds import INGRESS, POD, SERVICE
from core.kube.trees.linked import References

IndexKey = tuple[object, ...]


@dataclass(frozen=True, slots=True)
class IndexedObject:
    """An object, the references of its pods, and their labels."""

    live: LiveRow
    references: References = frozenset()
    labels: Mapping[str, str] = field(default_factory=dict)


class Index:
    """Finds objects in a time that depends only on the number of results."""

    def __init__(self) -> None:
        self._objects: dict[str, IndexedObject] = {}
        self._by_key: dict[IndexKey, dict[str, IndexedObject]] = {}

    def put(self, entry: IndexedObject) -> None:
        """Add or replace an object."""
        self.remove(entry.live.key)
        self._objects[entry.live.key] = entry
        for handle in _index_keys(entry):
            self._by_key.setdefault(handle, {})[entry.live.key] = entry

    def get(self, key: str) -> IndexedObject | None:
        return self._objects.get(key)

    def remove(self, key: str) -> None:
        """Remove an object, if it is there."""
        entry = self._objects.pop(key, None)
        for handle in _index_keys(entry) if entry is not None else ():
            bucket = self._by_key[handle]
            del bucket[key]
            if not bucket:
                del self._by_key[handle]

    def of_kind(self, kind: Kind) -> list[IndexedObject]:
        """All objects of a kind."""
        return self._lookup("kind", kind.id)

    def owned(self, owner: LiveRow) -> list[IndexedObject]:
        """The objects that this one owns."""
        return self._lookup("owner", owner.cluster, owner.row.metadata.uid)

    def has_owner(self, live: LiveRow) -> bool:
        """Whether an owner of this object is among the objects."""
        owners = live.row.metadata.owner_references
        return any(("uid", live.cluster, owner.uid) in self._by_key for owner in owners)

    def named(self, near: LiveRow, kind: Kind, name: str) -> IndexedObject | None:
        """The object with this name in the namespace of another one."""
        return next(iter(self._lookup("name", near.cluster, near.namespace, kind.id, name)), None)

    def services(self, entry: IndexedObject) -> list[IndexedObject]:
        """The services that select the pods of a workload, or a pod."""
        near = entry.live
        candidates = [
            service
            for label in entry.labels.items()
            for service in self._lookup("by", near.cluster, near.namespace, label)
        ]
        return [service for service in candidates if selects_pod(service.live.row.spec.selector, entry.labels)]

    def ingresses(self, service: LiveRow) -> list[IndexedObject]:
        """The ingresses that route to a service."""
        return self._lookup("to", service.cluster, service.namespace, service.name)

    def selected(self, service: LiveRow) -> list[IndexedObject]:
        """The pods that a service selects."""
        selector = service.row.spec.selector
        first = next(iter(selector.items()), None)
        pods = self._lookup("pod", service.cluster, service.namespace, first)
        return [pod for pod in pods if selects_pod(selector, pod.labels)]

    def _lookup(self, *handle: object) -> list[IndexedObject]:
        return list(self._by_key.get(handle, {}).values())


def _index_keys(entry: IndexedObject) -> Iterator[IndexKey]:
    """The keys under which an object is indexed."""
    live, metadata = entry.live, entry.live.row.metadata
    cluster, namespace = live.cluster, live.namespace
    yield "kind", live.kind.id
    yield "uid", cluster, metadata.uid
    yield "name", cluster, namespace, live.kind.id, live.name
    for owner in metadata.owner_references:
        yield "owner", cluster, owner.uid
    if live.kind is SERVICE and live.row.spec.selector:
        # One label is enough to find the candidates.
        yield "by", cluster, namespace, next(iter(live.row.spec.selector.items()))
    if live.kind is INGRESS:
        for name in live.row.service_names:
            yield "to", cluster, namespace, name
    if live.kind is POD:
        for label in entry.labels.items():
            yield "pod", cluster, namespace, label
