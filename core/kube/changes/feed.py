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
from core.kube.authorization.namespace_scope import restricted_namespace
from core.kube.changes.events import event_seconds, scalings
from core.kube.changes.fields import hide_in_spec
from core.kube.changes.objects import spec_change
from core.kube.changes.revisions import read_revisions, rollouts
from core.kube.changes.sources import REVISIONED_KINDS, ReadContext, WatchedKind, deletion_changes, sources
from core.kube.changes.subjects import Subject, owning_workload, subject_of, subject_title
from core.kube.changes.traces import NodeTrace, Trace
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.client.watch import Added, Deleted, Delta, Lost, Modified, watch_rows
from core.kube.rows import EventRow, identity
from core.kube.tables.kinds import DEPLOYMENT, EVENT, POD
from core.support.errors import Trouble

_MAX_NAMESPACES = 5
"""With more namespaces than this, the whole cluster is watched and filtered."""

_MAX_ROLLOUTS = 200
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

    `new_specs` are the specifications to store for later sessions, by uid, None for deleted objects.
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
        self._changes: dict[str, Change] = {}
        self._query = query
        self._since = since
        self._changed = changed
        self._stored_specs: Mapping[str, SeenSpec] = {}
        self._clock = clock
        self._waiting: set[str] = {_CLUSTER}
        self._kinds = {_CLUSTER}
        self._troubles: dict[str, str] = {}
        self._forbidden: dict[str, str] = {}
        self._traces: dict[Kind, dict[str, Trace | NodeTrace]] = defaultdict(dict)
        self._owners: dict[tuple[str, str], str] = {}
        self._scaled: dict[str, EventRow] = {}
        self._rolled: set[str] = set()

    @property
    def source(self) -> ChangesSource:
        """Whether everything has been read, and what could not be."""
        unread = self._troubles | self._forbidden
        unreachable = _CLUSTER in unread or self._kinds <= unread.keys()
        trouble = next(iter((unread if unreachable else self._troubles).values()), "")
        missing = (_CLUSTER,) if unreachable else tuple(sorted(unread))
        return ChangesSource(self.ref, not self._waiting, missing, trouble, unreachable)

    def remember(self, changes: Iterable[Change], specs: Mapping[str, SeenSpec]) -> None:
        """Start with the changes and specifications (by uid) that earlier sessions recorded."""
        self._stored_specs = specs
        self.add(changes)

    def note(self, part: str, trouble: str) -> None:
        """Record an error in a part of the feed that is not a kind; "" clears it."""
        self._troubles[part] = trouble
        if not trouble:
            del self._troubles[part]
        self._changed()

    def fail(self, trouble: str) -> None:
        """Record that the cluster cannot be reached."""
        self._troubles[_CLUSTER] = trouble
        self._waiting.clear()
        self._changed()

    def add(self, changes: Iterable[Change]) -> None:
        """Add changes; one that names its fields is not replaced by one that does not."""
        new = {change.key: change for change in changes if self._is_new(change)}
        if new:
            self._changes |= new
            self._changed()

    def _is_new(self, change: Change) -> bool:
        if change.time < self._since or (change.minor and self._query.target is None):
            return False
        recorded = self._changes.get(change.key)
        return recorded is None or (recorded != change and (bool(change.fields) or not recorded.fields))

    def changes(self) -> Iterator[Change]:
        """Everything that the query asks for, not combined yet."""
        # A workload only reports the progress of its last rollout.
        rollouts = (change for change in self._changes.values() if change.what == "rollout")
        last = {change.target: change for change in sorted(rollouts, key=lambda change: change.time)}
        for change in (*self._changes.values(), *self._scalings()):
            completed = self._completed(change, is_last=last.get(change.target) is change)
            if _matches_query(completed, self._query):
                yield completed

    def _completed(self, change: Change, *, is_last: bool) -> Change:
        """A change completed from other objects: the progress of a rollout, or the owner of an event's pod."""
        target = change.target
        if target is None:
            return change
        if is_last and isinstance(row := self._traces[target.kind].get(target.uid), Trace):
            return replace(change, health=row.rollout)
        if change.owner or target.kind != POD:
            return change
        owner = self._owners.get((target.namespace, target.name), "")
        return replace(change, owner=owner) if owner else change

    def changes_to_store(self) -> list[Change]:
        """The changes to store: everything except scalings that may still turn out to be rollouts."""
        settled = self._clock() - _SETTLED_SECONDS
        return [*self._changes.values(), *(change for change in self._scalings() if change.time < settled)]

    async def run(self, cluster: Cluster, *, once: bool = False) -> None:
        """Read everything, then follow it until the task is cancelled, unless it is to be read only `once`."""
        self._troubles.pop(_CLUSTER, None)
        if (
            self._query.target is None
            and not self._query.namespaces
            and (namespace := await restricted_namespace(cluster))
        ):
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
        return names if kind.namespaced and 0 < len(names) <= _MAX_NAMESPACES else ("",)

    async def _follow(self, cluster: Cluster, source: WatchedKind, namespace: str, *, once: bool) -> None:
        kind, name = source.kind, f"{source.kind.id} {namespace}"
        before = {uid: row for uid, row in self._traces[kind].items() if namespace in ("", row.metadata.namespace)}
        path = paths.collection(kind.version, kind.resource, namespace or None)
        async with aclosing(watch_rows(cluster, path, source.rows(self._since))) as deltas:
            async for delta in deltas:
                if isinstance(delta, Added | Modified | Deleted):
                    before.pop(identity(delta.row), None)
                    self._record(source, delta)
                    continue
                self._troubles.pop(kind.resource, None)
                self._forbidden.pop(kind.resource, None)
                if isinstance(delta, Lost):
                    (self._forbidden if delta.forbidden else self._troubles)[kind.resource] = delta.reason
                elif name in self._waiting:
                    # Objects that an earlier list, in this session or a previous one, contained.
                    for row in before.values():
                        self._record(source, Deleted(row))
                    self.add(self._vanished(kind, namespace))
                    await self._read_rollouts(cluster, kind)
                self._waiting.discard(name)
                self._changed()
                if once:
                    return

    def _record(self, source: WatchedKind, delta: Delta[Any]) -> None:
        """Record the changes that one object shows."""
        assert isinstance(delta, Added | Modified | Deleted)
        row, now = delta.row, self._clock()
        moment, uid = ReadContext(self.ref, source.kind, self._since, now), identity(row)
        if isinstance(delta, Deleted):
            self._traces[source.kind].pop(uid, None)
            self.new_specs[uid] = None
            self.add(deletion_changes(moment, row))
            return
        new_changes = list(source.read(moment, self._traces[source.kind].get(uid), row))
        if isinstance(row, Trace) and row.spec:
            new_changes += self._since_last_session(moment, uid, row)
        self._track(source.kind, uid, row)
        self.add(new_changes)

    def _track(self, kind: Kind, uid: str, row: Any) -> None:
        """Keep what later objects and versions are compared with or completed from."""
        if isinstance(row, Trace | NodeTrace):
            before = self._traces[kind].get(uid)
            self._traces[kind][uid] = row
            if isinstance(before, Trace) and isinstance(row, Trace) and before.rollout != row.rollout:
                self._changed()
        elif isinstance(row, EventRow) and row.reason == "ScalingReplicaSet":
            self._scaled[uid] = row
            self._changed()
        elif kind == POD and row.metadata.owner_references:
            self._owners[row.metadata.namespace, row.metadata.name] = owning_workload(row.metadata)

    def _since_last_session(self, moment: ReadContext, uid: str, row: Trace) -> Iterator[Change]:
        """The difference to the version that an earlier session saw, and remember this one for the next."""
        changed = subject_of(moment.cluster, moment.kind, row.metadata)
        before, generation = self._stored_specs.get(uid), row.metadata.generation
        previous = self._traces[moment.kind].get(uid)
        if generation != (previous.metadata.generation if previous else before.generation if before else None):
            self.new_specs[uid] = SeenSpec(str(changed.target), generation, hide_in_spec(row.spec))
        if previous is None and before is not None and before.generation != generation and row.edits:
            redacted = Trace(row.metadata, row.edits, hide_in_spec(row.spec))
            # An undated change could be from any time since then: events are more precise.
            yield from spec_change(changed, before.spec, redacted, 0.0)

    def _vanished(self, kind: Kind, namespace: str) -> Iterator[Change]:
        """The objects that an earlier session saw and that were deleted at an unknown time."""
        for uid, spec in self._stored_specs.items():
            kind_title, _, path = spec.subject.partition(" ")
            object_namespace, _, name = path.rpartition("/")
            if kind_title == kind.title and uid not in self._traces[kind] and namespace in ("", object_namespace):
                self.new_specs[uid] = None
                vanished = Subject(Target(self.ref, kind, name, object_namespace, uid))
                yield vanished.change("delete", self._clock(), "deleted while no console was watching", health="done")

    async def _read_rollouts(self, cluster: Cluster, kind: Kind) -> None:
        """Read the revisions of the workloads that may have been rolled out, once for each namespace.

        Edits of the pod template and the events of Deployments identify them; either may be missing.
        """
        workload_kind = DEPLOYMENT if kind == EVENT else kind
        if workload_kind not in REVISIONED_KINDS:
            return
        times = self._rollout_times(workload_kind)
        latest = sorted((uid for uid in times if max(times[uid]) >= self._since), key=lambda uid: -max(times[uid]))
        by_namespace: dict[str, dict[str, Sequence[float]]] = defaultdict(dict)
        for uid in latest[:_MAX_ROLLOUTS]:
            if uid not in self._rolled:
                by_namespace[self._traces[workload_kind][uid].metadata.namespace][uid] = times[uid]
        self._rolled.update(latest)
        await asyncio.gather(*(self._read_namespace(cluster, workload_kind, *entry) for entry in by_namespace.items()))

    def _rollout_times(self, kind: Kind) -> Mapping[str, Sequence[float]]:
        """When the pod templates of workloads may have been edited, by uid."""
        times: dict[str, list[float]] = defaultdict(list)
        for uid, row in self._traces[kind].items():
            for edit in row.edits:
                if any(name.startswith(_TEMPLATE) for name in edit.fields):
                    times[uid].append(edit.time)
        for event in self._scaled.values():
            if event.involved_object.uid in self._traces[kind]:
                times[event.involved_object.uid].append(event_seconds(event))
        return times

    async def _read_namespace(
        self, cluster: Cluster, kind: Kind, namespace: str, times: Mapping[str, Sequence[float]]
    ) -> None:
        try:
            revisions = await read_revisions(cluster, kind, namespace, times.keys())
        except Trouble as error:
            self.note("revisions", str(error))
            return
        for uid, edits in times.items():
            rolled_out = subject_of(self.ref, kind, self._traces[kind][uid].metadata)
            self.add(rollouts(rolled_out, revisions[uid], self._since, edits))

    def _scalings(self) -> Iterator[Change]:
        """The scalings of Deployments; the latest of each names who did it."""
        ordered = sorted(scalings(self.ref, self._scaled.values(), self._since), key=lambda change: change.time)
        latest = {change.target: change for change in ordered}
        for change in ordered:
            uid = change.target.uid if change.target and latest[change.target] is change else ""
            trace = self._traces[DEPLOYMENT].get(uid)
            yield replace(change, who=trace.scaled_by) if isinstance(trace, Trace) else change


def _matches_query(change: Change, query: ChangesQuery) -> bool:
    if query.target is not None:
        return _concerns(change, query.target)
    return not change.minor and (not query.namespaces or change.namespace in query.namespaces)


def _concerns(change: Change, target: Target) -> bool:
    """Whether a change is about this object or one that it owns, judging by owner or name."""
    changed = change.target
    if changed is None or changed.namespace != target.namespace:
        return False
    if (changed.kind.title, changed.name) == (target.kind.title, target.name) or change.owner == subject_title(target):
        return True
    # The pods of a ReplicaSet and of a CronJob's jobs are named after them.
    kind, prefix = target.kind.built_in, f"{target.name}-"
    return (kind == "ReplicaSet" and changed.kind == POD and changed.name.startswith(prefix)) or (
        kind == "CronJob" and change.owner.startswith(f"Job {prefix}")
    )
