"""Derives changes from events: warnings, evictions, unschedulable pods and scalings."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from core.api.live.changes import Change, ChangeType
from core.api.objects import ClusterRef, Kind, Target
from core.kube.changes.subjects import Subject, workload_by_name
from core.kube.rows import EventRow
from core.kube.rows.status_text import event_time
from core.kube.tables.events import event_count
from core.kube.tables.kinds import known_kind

_CHANGE_TYPES: Mapping[str, ChangeType] = {
    "FailedScheduling": "scheduling",
    "Preempted": "eviction",
    "Evicted": "eviction",
    "TaintManagerEviction": "eviction",
    "SuccessfulRescale": "scale",
    "NodeNotSchedulable": "node",
    "NodeSchedulable": "node",
    "Rebooted": "node",
}
"""Reasons with a meaning of their own, also of normal events (kubernetes/pkg/kubelet/events/event.go)."""

_TEXTS = {"NodeNotSchedulable": "cordoned", "NodeSchedulable": "uncordoned"}

_WARNING_REASONS = ("Preempted", "TaintManagerEviction", "NodeNotSchedulable")

_SCALED = re.compile(r"Scaled (?:up|down) replica set (\S+) from (\d+) to (\d+)")
"""kubernetes/pkg/controller/deployment/sync.go, `scaleReplicaSet`."""

_RECREATED_WITHIN = 120.0
"""Seconds in which the old pods of a `Recreate` end; Kubernetes gives a pod 30 by default."""


def event_changes(ref: ClusterRef, event: EventRow, since: float) -> Iterator[Change]:
    """The change that an event reports, if it is a warning or has a known reason."""
    timestamp = event_seconds(event)
    change_type = _CHANGE_TYPES.get(event.reason, "warning" if event.type == "Warning" else None)
    if change_type is None or timestamp < since:
        return
    message = " ".join(event.message.split())
    text = _TEXTS.get(
        event.reason, message if change_type in ("eviction", "scale", "node") else f"{event.reason}: {message}"
    )
    yield involved_subject(ref, event).change(
        change_type,
        timestamp,
        text,
        part=event.reason,
        health="warn" if event.type == "Warning" or event.reason in _WARNING_REASONS else "good",
        count=event_count(event),
        details=(f"{event.involved_object.name}: {message}",),
    )


def event_seconds(event: EventRow) -> float:
    """When an event was seen last, 0 if it does not say."""
    last_seen = event_time(event)
    return last_seen.timestamp() if last_seen else 0.0


def involved_subject(ref: ClusterRef, event: EventRow) -> Subject:
    """The object that an event is about; the kind has no `resource` if only the cluster knows it."""
    reference = event.involved_object
    kind = known_kind(reference.built_in) or Kind(reference.kind, "", reference.api_version)
    # The kubelet gives a node its name as uid.
    target = Target(
        ref, kind, reference.name, reference.namespace, "" if reference.uid == reference.name else reference.uid
    )
    return Subject(target, workload_by_name(reference.built_in, reference.name))


@dataclass(frozen=True, slots=True)
class _Resize:
    """A resize of one of a Deployment's ReplicaSets."""

    time: float
    replicas: str
    before: int
    after: int


def scalings(ref: ClusterRef, events: Iterable[EventRow], since: float) -> Iterator[Change]:
    """How Deployments were scaled, without the steps of rollouts, in which one ReplicaSet replaces another."""
    steps: dict[tuple[str, str], list[_Resize]] = defaultdict(list)
    subjects: dict[tuple[str, str], Subject] = {}
    for event in events:
        match = _SCALED.match(event.message)
        if event.reason == "ScalingReplicaSet" and match:
            deployment = event.involved_object.namespace, event.involved_object.name
            steps[deployment].append(_Resize(event_seconds(event), match[1], int(match[2]), int(match[3])))
            subjects[deployment] = involved_subject(ref, event)
    for deployment, history in steps.items():
        history.sort(key=lambda step: step.time)
        for number, step in enumerate(history):
            neighbours = history[max(number - 1, 0) : number + 2]
            if step.time >= since and not _is_replacing(step, history) and not _is_recreating(step, neighbours):
                text = f"{step.before} → {step.after} replicas"
                yield subjects[deployment].change("scale", step.time, text, health="good")


def _is_replacing(step: _Resize, history: Sequence[_Resize]) -> bool:
    """Whether another ReplicaSet of the Deployment had replicas at the time of this step."""
    other_sets = {entry.replicas for entry in history} - {step.replicas}
    return any(_size(entry, step.time, history) > 0 for entry in other_sets)


def _is_recreating(step: _Resize, neighbours: Sequence[_Resize]) -> bool:
    """Whether the strategy `Recreate` removed all old replicas for new ones, or started these."""
    return any(
        neighbour.replicas != step.replicas
        and abs(neighbour.time - step.time) <= _RECREATED_WITHIN
        and ((step.after == 0 and neighbour.before == 0) or (step.before == 0 and neighbour.after == 0))
        for neighbour in neighbours
    )


def _size(replicas: str, time: float, history: Sequence[_Resize]) -> int:
    """The largest size of a ReplicaSet in the second of this time, which is as exact as events are."""
    own_steps = [step for step in history if step.replicas == replicas]
    earlier = [step for step in own_steps if step.time < time]
    before = earlier[-1].after if earlier else own_steps[0].before
    return max(before, *(step.after for step in own_steps if step.time == time), 0)
