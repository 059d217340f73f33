"""Puts the objects of a tree in their places, one line after another."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping

from core.api.live.trees import TreeRow
from core.api.objects import Kind
from core.api.tables import LiveRow, TableShape
from core.kube.rows import AnyRow, Metadata
from core.kube.tables.kinds import INGRESS, POD, REPLICA_SET, SECRET, SERVICE
from core.kube.trees.index import Found, Index
from core.kube.trees.labels import MISSING, UNCHECKED, Said, containers_of, said_of
from core.kube.trees.linked import REFERENCED, References

_ROUTES, _USED, _OWNED, _CONTAINERS = "0", "1", "2", "3"
"""The order of the lines below an object: the pods come last, because there can be thousands of them."""


class Grower:
    """Yields the lines of a tree; `is_listed` says whether the objects of a kind beside an object are known."""

    def __init__(
        self, index: Index, shape_of: Callable[[Kind], TableShape], is_listed: Callable[[LiveRow, Kind], bool]
    ) -> None:
        self._index = index
        self._shape_of = shape_of
        self._is_listed = is_listed

    def lines(self, kinds: Iterable[Kind], matches: Callable[[object], bool]) -> Iterator[TreeRow]:
        """The trees of all objects of these kinds that match, and that no other object owns."""
        for kind in kinds:
            for found in self._index.of_kind(kind):
                if matches(found.live.row) and not self._index.has_owner(found.live) and not self._is_old(found):
                    yield from self._object(found, None)

    def _object(self, found: Found, above: TreeRow | None, shown: References = frozenset()) -> Iterator[TreeRow]:
        """An object with everything below it, except for the references that a line above it shows."""
        live = found.live
        row = self._row(live, above, _OWNED)
        yield row
        if live.kind is SERVICE:
            yield from self._ingresses(row)
            yield from self._selected(row)
        elif live.kind is INGRESS:
            yield from self._destinations(row)
        elif above is None:
            for service in self._index.services(found):
                routed = self._row(service.live, row, _ROUTES)
                yield routed
                yield from self._ingresses(routed)
        yield from self._used(row, found.references - shown)
        for owned in self._index.owned(live):
            if not self._is_old(owned):
                yield from self._object(owned, row, shown | found.references)
        if live.kind is POD:
            yield from _containers(row)

    def _is_old(self, found: Found) -> bool:
        """Whether it is a ReplicaSet of an earlier revision, of which only the template is left."""
        row = found.live.row
        return found.live.kind is REPLICA_SET and not row.spec.replicas and not row.status.replicas

    def _ingresses(self, service: TreeRow) -> Iterator[TreeRow]:
        for ingress in self._index.ingresses(service):
            row = self._row(ingress.live, service, _ROUTES)
            yield row
            yield from self._certificates(row)

    def _certificates(self, ingress: TreeRow) -> Iterator[TreeRow]:
        for name in sorted({tls.secret_name for tls in ingress.row.spec.tls if tls.secret_name}):
            yield self._named(ingress, SECRET, name, "certificate")

    def _destinations(self, ingress: TreeRow) -> Iterator[TreeRow]:
        """The services that an ingress at the top routes to, and their pods."""
        yield from self._certificates(ingress)
        for name in sorted(ingress.row.service_names):
            row = self._named(ingress, SERVICE, name, "")
            yield row
            if row.status not in (MISSING, UNCHECKED):
                yield from self._selected(row)

    def _selected(self, service: TreeRow) -> Iterator[TreeRow]:
        for pod in self._index.selected(service):
            row = self._row(pod.live, service, _OWNED)
            yield row
            yield from _containers(row)

    def _used(self, row: TreeRow, references: References) -> Iterator[TreeRow]:
        """The objects that pods refer to, each once with all places where it is used."""
        places: Mapping[tuple[str, str], list[str]] = defaultdict(list)
        required = {(one.kind, one.name) for one in references if not one.optional}
        for one in sorted(references, key=lambda one: one.how):
            places[one.kind, one.name].append(one.how)
        for (kind, name), found in places.items():
            note = "" if kind == "ServiceAccount" else ", ".join(found)
            yield self._named(row, REFERENCED[kind], name, note, optional=(kind, name) not in required)

    def _named(self, above: TreeRow, kind: Kind, name: str, note: str, *, optional: bool = False) -> TreeRow:
        """The line of an object that another one names; it may not exist."""
        found = self._index.named(above, kind, name)
        if found is not None:
            said = said_of(found.live, self._shape_of(kind))
            return _line(found.live, above, _USED, Said(said.status, said.health, note or said.note, said.began))
        key = f"{above.key} {kind.id}/{name}"
        live = LiveRow(
            key, above.cluster, kind, AnyRow(Metadata(name=name, namespace=above.namespace)), origin=above.origin
        )
        if not self._is_listed(above, kind):
            return _line(live, above, _USED, Said(UNCHECKED, "unknown", note))
        return _line(
            live, above, _USED, Said(MISSING, "done" if optional else "bad", f"{note}, optional" if optional else note)
        )

    def _row(self, live: LiveRow, above: TreeRow | None, group: str) -> TreeRow:
        return _line(live, above, group, said_of(live, self._shape_of(live.kind)))


def _containers(pod: TreeRow) -> Iterator[TreeRow]:
    for number, (what, name, said) in enumerate(containers_of(pod.row)):
        yield _line(pod, pod, f"{_CONTAINERS}{number:03}", said, what=what, container=name)


def _line(
    live: LiveRow, above: TreeRow | None, group: str, said: Said, *, what: str = "", container: str = ""
) -> TreeRow:
    """A line below another one; an object can stand in several places, so its key names the way to it."""
    name = container or live.name
    # At the top, objects are sorted by where they are; below, by what they are.
    place = f"{live.cluster} {live.namespace} {name}" if above is None else f"{group} {live.kind.resource} {name}"
    return TreeRow(
        f"{above.key} {container or live.key}" if above is not None else live.key,
        live.cluster,
        live.kind,
        live.row,
        above.key if above is not None else "",
        (*above.place, place) if above is not None else (place,),
        what or live.kind.title,
        container,
        said.status,
        said.health,
        said.note,
        said.began,
        origin=live.origin,
    )
