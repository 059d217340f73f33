"""The objects of a tree, found by their owner, their name, or what selects them without a search through all."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field

from core.api.objects import Kind
from core.api.tables import LiveRow
from core.kube.objects.relations import selects_pod
from core.kube.tables.kinds import INGRESS, POD, SERVICE
from core.kube.trees.linked import References

Handle = tuple[object, ...]


@dataclass(frozen=True, slots=True)
class Found:
    """An object, the references of its pods, and their labels."""

    live: LiveRow
    references: References = frozenset()
    labels: Mapping[str, str] = field(default_factory=dict)


class Index:
    """Finds objects at a cost that depends on the number of those found."""

    def __init__(self) -> None:
        self._objects: dict[str, Found] = {}
        self._by_handle: dict[Handle, dict[str, Found]] = {}

    def put(self, found: Found) -> None:
        """Add or replace an object."""
        self.remove(found.live.key)
        self._objects[found.live.key] = found
        for handle in _handles(found):
            self._by_handle.setdefault(handle, {})[found.live.key] = found

    def remove(self, key: str) -> None:
        """Remove an object, if it is there."""
        found = self._objects.pop(key, None)
        for handle in _handles(found) if found is not None else ():
            held = self._by_handle[handle]
            del held[key]
            if not held:
                del self._by_handle[handle]

    def of_kind(self, kind: Kind) -> list[Found]:
        """All objects of a kind."""
        return self._at("kind", kind.id)

    def owned(self, owner: LiveRow) -> list[Found]:
        """The objects that this one owns."""
        return self._at("owner", owner.cluster, owner.row.metadata.uid)

    def has_owner(self, live: LiveRow) -> bool:
        """Whether an owner of this object is among the objects."""
        owners = live.row.metadata.owner_references
        return any(("uid", live.cluster, owner.uid) in self._by_handle for owner in owners)

    def named(self, near: LiveRow, kind: Kind, name: str) -> Found | None:
        """The object with this name in the namespace of another one."""
        return next(iter(self._at("name", near.cluster, near.namespace, kind.id, name)), None)

    def services(self, found: Found) -> list[Found]:
        """The services that select the pods of a workload, or a pod."""
        near = found.live
        candidates = [
            service for label in found.labels.items() for service in self._at("by", near.cluster, near.namespace, label)
        ]
        return [service for service in candidates if selects_pod(service.live.row.spec.selector, found.labels)]

    def ingresses(self, service: LiveRow) -> list[Found]:
        """The ingresses that route to a service."""
        return self._at("to", service.cluster, service.namespace, service.name)

    def selected(self, service: LiveRow) -> list[Found]:
        """The pods that a service selects."""
        selector = service.row.spec.selector
        first = next(iter(selector.items()), None)
        pods = self._at("pod", service.cluster, service.namespace, first)
        return [pod for pod in pods if selects_pod(selector, pod.labels)]

    def _at(self, *handle: object) -> list[Found]:
        return list(self._by_handle.get(handle, {}).values())


def _handles(found: Found) -> Iterator[Handle]:
    """What an object can be found by."""
    live, metadata = found.live, found.live.row.metadata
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
        for label in found.labels.items():
            yield "pod", cluster, namespace, label
