"""Collects the changes of one cluster while it is watched."""

from __future__ import annotations

import asyncio
import time
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import aclosing
from dataclasses import dataclass, replace
from typing import Any

from core.api.live.changes import Change, ChangesQuery, ChangesSource
from core.api.objects import ClusterRef, Kind, Target
from core.kube.changes.about import About, about, subject, workload
from core.kube.changes.events import event_seconds, scalings
from core.kube.changes.fields import hide_in_spec
from core.kube.changes.objects import spec_change
from core.kube.changes.revisions import read_revisions, rollouts
from core.kube.changes.rows import NodeTrace, Trace
from core.kube.changes.sources import ROLLED, Moment, Source, gone, sources
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.client.watch import Added, Deleted, Delta, Lost, Modified, watch_rows
from core.kube.rights.readable import only_namespace
from core.kube.rows import EventRow, identity
from core.kube.tables.kinds import DEPLOYMENT, EVENT, POD
from core.support.errors import Trouble

_MOST_NAMESPACES = 5
"""More namespaces than these are read as a whole cluster, of which only they are shown."""

_MOST_ROLLOUTS = 200
"""For how many workloads the revisions are read at first: those that were edited last."""

_SETTLED_SECONDS = 120.0
"""Until then, further events may show that a scaling was a step of a rollout."""

_TEMPLATE = "spec.template"
_CLUSTER = "the cluster"


@dataclass(frozen=True, slots=True)
class SeenSpec:
    """The specification of an object ("Deployment default/web") at a generation, without secrets."""

    subject: str
    generation: int
    spec: bytes


class ClusterFeed:
    """The changes of one cluster since a time; `changed` is called when something was added.

    `new_specs` are specifications by uid that are to be kept for later sessions, None for deleted objects.
    """

    def __init__(
        self,
        ref: ClusterRef,
        query: ChangesQuery,
        since: float,
        changed: Callable[[], None],
        clock: Callable[[], float] = time.time,
    ) -> None:
        self.ref = ref
        self.new_specs: dict[str, SeenSpec | None] = {}
        self._found: dict[str, Change] = {}
        self._query = query
        self._since = since
        self._changed = changed
        self._seen: Mapping[str, SeenSpec] = {}
        self._clock = clock
        self._waiting: set[str] = {_CLUSTER}
        self._kinds = {_CLUSTER}
        self._troubles: dict[str, str] = {}
        self._forbidden: dict[str, str] = {}
        self._known: dict[Kind, dict[str, Trace | NodeTrace]] = defaultdict(dict)
        self._owners: dict[tuple[str, str], str] = {}
        self._scaled: dict[str, EventRow] = {}
        self._rolled: set[str] = set()

    @property
    def source(self) -> ChangesSource:
        """Whether everything has been read, and what could not be."""
        unread = self._troubles | self._forbidden
        away = _CLUSTER in unread or self._kinds <= unread.keys()
        trouble = next(iter((unread if away else self._troubles).values()), "")
        missing = (_CLUSTER,) if away else tuple(sorted(unread))
        return ChangesSource(self.ref, not self._waiting, missing, trouble, away)

    def remember(self, changes: Iterable[Change], specs: Mapping[str, SeenSpec]) -> None:
        """Begin with what earlier sessions saw: changes, and specifications by uid."""
        self._seen = specs
        self.add(changes)

    def note(self, part: str, trouble: str) -> None:
        """Something beside the cluster's kinds cannot be used."""
        self._troubles[part] = trouble
        self._changed()

    def fail(self, trouble: str) -> None:
        """The cluster cannot be reached."""
        self._troubles[_CLUSTER] = trouble
        self._waiting.clear()
        self._changed()

    def add(self, changes: Iterable[Change]) -> None:
        """Add changes; one that names its fields is not replaced by one that does not."""
        new = {change.key: change for change in changes if self._is_news(change)}
        if new:
            self._found |= new
            self._changed()

    def _is_news(self, change: Change) -> bool:
        if change.time < self._since or (change.minor and self._query.target is None):
            return False
        known = self._found.get(change.key)
        return known is None or (known != change and (bool(change.fields) or not known.fields))

    def changes(self) -> Iterator[Change]:
        """Everything that the query asks for, not combined yet."""
        # A workload only tells how far its last rollout is.
        rollouts = (change for change in self._found.values() if change.what == "rollout")
        last = {change.target: change for change in sorted(rollouts, key=lambda change: change.time)}
        for change in (*self._found.values(), *self._scalings()):
            found = self._completed(change, is_last=last.get(change.target) is change)
            if _is_asked(found, self._query):
                yield found

    def _completed(self, change: Change, *, is_last: bool) -> Change:
        """A change with what other objects tell: how far a rollout is, and whose pod an event is about."""
        target = change.target
        if target is None:
            return change
        if is_last and isinstance(row := self._known[target.kind].get(target.uid), Trace):
            return replace(change, health=row.rollout)
        if change.owner or target.kind != POD:
            return change
        owner = self._owners.get((target.namespace, target.name), "")
        return replace(change, owner=owner) if owner else change

    def lasting(self) -> list[Change]:
        """What a later session could not find out: everything but scalings that may still prove to be rollouts."""
        settled = self._clock() - _SETTLED_SECONDS
        return [*self._found.values(), *(change for change in self._scalings() if change.time < settled)]

    async def run(self, cluster: Cluster, *, once: bool = False) -> None:
        """Read everything, then follow it until the task is cancelled, unless it is to be read only `once`."""
        self._troubles.pop(_CLUSTER, None)
        if self._query.target is None and not self._query.namespaces and (namespace := await only_namespace(cluster)):
            self._query = replace(self._query, namespaces=(namespace,))
        pairs = [(source, name) for source in sources(self._query) for name in self._namespaces(source.kind)]
        self._waiting = {f"{source.kind.id} {name}" for source, name in pairs}
        self._kinds = {source.kind.resource for source, _ in pairs}
        async with asyncio.TaskGroup() as tasks:
            for source, name in pairs:
                tasks.create_task(self._follow(cluster, source, name, once=once))
                # The requests start in this order: the first lines come from small answers.
                await asyncio.sleep(0)

    def _namespaces(self, kind: Kind) -> Sequence[str]:
        target = self._query.target
        names = self._query.namespaces if target is None else (target.namespace,) if target.namespace else ()
        return names if kind.namespaced and 0 < len(names) <= _MOST_NAMESPACES else ("",)

    async def _follow(self, cluster: Cluster, source: Source, namespace: str, *, once: bool) -> None:
        kind, name = source.kind, f"{source.kind.id} {namespace}"
        before = {uid: row for uid, row in self._known[kind].items() if namespace in ("", row.metadata.namespace)}
        path = paths.collection(kind.version, kind.resource, namespace or None)
        async with aclosing(watch_rows(cluster, path, source.rows(self._since))) as deltas:
            async for delta in deltas:
                if isinstance(delta, Added | Modified | Deleted):
                    before.pop(identity(delta.row), None)
                    self._take(source, delta)
                    continue
                self._troubles.pop(kind.resource, None)
                self._forbidden.pop(kind.resource, None)
                if isinstance(delta, Lost):
                    (self._forbidden if delta.forbidden else self._troubles)[kind.resource] = delta.reason
                elif name in self._waiting:
                    # What an earlier reading of this session found, and one of an earlier session.
                    for row in before.values():
                        self._take(source, Deleted(row))
                    self.add(self._vanished(kind, namespace))
                    await self._read_rollouts(cluster, kind)
                self._waiting.discard(name)
                self._changed()
                if once:
                    return

    def _take(self, source: Source, delta: Delta[Any]) -> None:
        """Read the changes that one object tells."""
        assert isinstance(delta, Added | Modified | Deleted)
        row, now = delta.row, self._clock()
        moment, uid = Moment(self.ref, source.kind, self._since, now), identity(row)
        if isinstance(delta, Deleted):
            self._known[source.kind].pop(uid, None)
            self.new_specs[uid] = None
            self.add(gone(moment, row))
            return
        found = list(source.read(moment, self._known[source.kind].get(uid), row))
        if isinstance(row, Trace) and row.spec:
            found += self._since_last_session(moment, uid, row)
        self._keep(source.kind, uid, row)
        self.add(found)

    def _keep(self, kind: Kind, uid: str, row: Any) -> None:
        """Keep what later objects and versions are compared with, or completed by."""
        if isinstance(row, Trace | NodeTrace):
            before = self._known[kind].get(uid)
            self._known[kind][uid] = row
            if isinstance(before, Trace) and isinstance(row, Trace) and before.rollout != row.rollout:
                self._changed()
        elif isinstance(row, EventRow) and row.reason == "ScalingReplicaSet":
            self._scaled[uid] = row
            self._changed()
        elif kind == POD and row.metadata.owner_references:
            self._owners[row.metadata.namespace, row.metadata.name] = workload(row.metadata)

    def _since_last_session(self, moment: Moment, uid: str, row: Trace) -> Iterator[Change]:
        """The difference to the version that an earlier session saw, and remember this one for the next."""
        this = about(moment.cluster, moment.kind, row.metadata)
        before, generation = self._seen.get(uid), row.metadata.generation
        known = self._known[moment.kind].get(uid)
        if generation != (known.metadata.generation if known else before.generation if before else None):
            self.new_specs[uid] = SeenSpec(str(this.target), generation, hide_in_spec(row.spec))
        if known is None and before is not None and before.generation != generation and row.edits:
            plain = Trace(row.metadata, row.edits, hide_in_spec(row.spec))
            # Without a date, it was at any time since then: the events tell more.
            yield from spec_change(this, before.spec, plain, 0.0)

    def _vanished(self, kind: Kind, namespace: str) -> Iterator[Change]:
        """The objects that an earlier session saw and that no longer exist; nobody knows since when."""
        for uid, seen in self._seen.items():
            word, _, place = seen.subject.partition(" ")
            inside, _, name = place.rpartition("/")
            if word == kind.title and uid not in self._known[kind] and namespace in ("", inside):
                self.new_specs[uid] = None
                this = About(Target(self.ref, kind, name, inside, uid))
                yield this.change("delete", self._clock(), "deleted while no console was watching", health="done")

    async def _read_rollouts(self, cluster: Cluster, kind: Kind) -> None:
        """Read the revisions of the workloads that may have been rolled out, once for each namespace.

        Edits of the pod template and the events of Deployments tell which; either may be missing.
        """
        wanted = DEPLOYMENT if kind == EVENT else kind
        if wanted not in ROLLED:
            return
        times = self._rollout_times(wanted)
        latest = sorted((uid for uid in times if max(times[uid]) >= self._since), key=lambda uid: -max(times[uid]))
        places: dict[str, dict[str, Sequence[float]]] = defaultdict(dict)
        for uid in latest[:_MOST_ROLLOUTS]:
            if uid not in self._rolled:
                places[self._known[wanted][uid].metadata.namespace][uid] = times[uid]
        self._rolled.update(latest)
        await asyncio.gather(*(self._read_place(cluster, wanted, *place) for place in places.items()))

    def _rollout_times(self, kind: Kind) -> Mapping[str, Sequence[float]]:
        """When the pod templates of workloads may have been edited, by uid."""
        found: dict[str, list[float]] = defaultdict(list)
        for uid, row in self._known[kind].items():
            for edit in row.edits:
                if any(name.startswith(_TEMPLATE) for name in edit.fields):
                    found[uid].append(edit.time)
        for event in self._scaled.values():
            if event.involved_object.uid in self._known[kind]:
                found[event.involved_object.uid].append(event_seconds(event))
        return found

    async def _read_place(
        self, cluster: Cluster, kind: Kind, namespace: str, times: Mapping[str, Sequence[float]]
    ) -> None:
        try:
            found = await read_revisions(cluster, kind, namespace, times.keys())
        except Trouble as error:
            self.note("revisions", str(error))
            return
        for uid, edits in times.items():
            this = about(self.ref, kind, self._known[kind][uid].metadata)
            self.add(rollouts(this, found[uid], self._since, edits))

    def _scalings(self) -> Iterator[Change]:
        """How Deployments were scaled; for the last time of each it is known by whom."""
        found = sorted(scalings(self.ref, self._scaled.values(), self._since), key=lambda change: change.time)
        latest = {change.target: change for change in found}
        for change in found:
            uid = change.target.uid if change.target and latest[change.target] is change else ""
            known = self._known[DEPLOYMENT].get(uid)
            yield replace(change, who=known.scaled_by) if isinstance(known, Trace) else change


def _is_asked(change: Change, query: ChangesQuery) -> bool:
    if query.target is not None:
        return _concerns(change, query.target)
    return not change.minor and (not query.namespaces or change.namespace in query.namespaces)


def _concerns(change: Change, target: Target) -> bool:
    """Whether a change is about this object or one that it owns, as its owner or its name tells."""
    found = change.target
    if found is None or found.namespace != target.namespace:
        return False
    if (found.kind.title, found.name) == (target.kind.title, target.name) or change.owner == subject(target):
        return True
    # The pods of a ReplicaSet and of a CronJob's jobs are named after them.
    kind, inner = target.kind.built_in, f"{target.name}-"
    return (kind == "ReplicaSet" and found.kind == POD and found.name.startswith(inner)) or (
        kind == "CronJob" and change.owner.startswith(f"Job {inner}")
    )
