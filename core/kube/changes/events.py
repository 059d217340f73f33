"""What events tell: warnings, evictions, pods that fit on no node, and replicas that were scaled."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from core.api.live.changes import Change, ChangeType
from core.api.objects import ClusterRef, Kind, Target
from core.kube.changes.about import About, workload_by_name
from core.kube.rows import EventRow
from core.kube.rows.status_text import event_time
from core.kube.tables.events import count
from core.kube.tables.kinds import known_kind

_SORTS: Mapping[str, ChangeType] = {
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

_TROUBLING = ("Preempted", "TaintManagerEviction", "NodeNotSchedulable")

_SCALED = re.compile(r"Scaled (?:up|down) replica set (\S+) from (\d+) to (\d+)")
"""kubernetes/pkg/controller/deployment/sync.go, `scaleReplicaSet`."""

_RECREATED_WITHIN = 120.0
"""Seconds in which the old pods of a `Recreate` end; Kubernetes gives a pod 30 by default."""


def event_changes(ref: ClusterRef, event: EventRow, since: float) -> Iterator[Change]:
    """The change that an event reports, if it is a warning or has a known reason."""
    seen = event_seconds(event)
    what = _SORTS.get(event.reason, "warning" if event.type == "Warning" else None)
    if what is None or seen < since:
        return
    message = " ".join(event.message.split())
    plain = _TEXTS.get(event.reason, message if what in ("eviction", "scale", "node") else f"{event.reason}: {message}")
    yield involved(ref, event).change(
        what,
        seen,
        plain,
        part=event.reason,
        health="warn" if event.type == "Warning" or event.reason in _TROUBLING else "good",
        count=count(event),
        details=(f"{event.involved_object.name}: {message}",),
    )


def event_seconds(event: EventRow) -> float:
    """When an event was seen last, 0 if it does not say."""
    seen = event_time(event)
    return seen.timestamp() if seen else 0.0


def involved(ref: ClusterRef, event: EventRow) -> About:
    """The object that an event is about; the kind has no `resource` if only the cluster knows it."""
    found = event.involved_object
    kind = known_kind(found.built_in) or Kind(found.kind, "", found.api_version)
    # The kubelet gives a node its name as uid.
    target = Target(ref, kind, found.name, found.namespace, "" if found.uid == found.name else found.uid)
    return About(target, workload_by_name(found.built_in, found.name))


@dataclass(frozen=True, slots=True)
class _Step:
    """A ReplicaSet of a Deployment got another size."""

    time: float
    replicas: str
    before: int
    after: int


def scalings(ref: ClusterRef, events: Iterable[EventRow], since: float) -> Iterator[Change]:
    """How Deployments were scaled, without the steps of rollouts, in which one ReplicaSet replaces another."""
    steps: dict[tuple[str, str], list[_Step]] = defaultdict(list)
    abouts: dict[tuple[str, str], About] = {}
    for event in events:
        found = _SCALED.match(event.message)
        if event.reason == "ScalingReplicaSet" and found:
            place = event.involved_object.namespace, event.involved_object.name
            steps[place].append(_Step(event_seconds(event), found[1], int(found[2]), int(found[3])))
            abouts[place] = involved(ref, event)
    for place, taken in steps.items():
        taken.sort(key=lambda step: step.time)
        for number, step in enumerate(taken):
            around = taken[max(number - 1, 0) : number + 2]
            if step.time >= since and not _is_replacing(step, taken) and not _is_recreating(step, around):
                text = f"{step.before} → {step.after} replicas"
                yield abouts[place].change("scale", step.time, text, health="good")


def _is_replacing(step: _Step, taken: Sequence[_Step]) -> bool:
    """Whether another ReplicaSet of the Deployment had replicas at the time of this step."""
    others = {other.replicas for other in taken} - {step.replicas}
    return any(_size(other, step.time, taken) > 0 for other in others)


def _is_recreating(step: _Step, around: Sequence[_Step]) -> bool:
    """Whether the strategy `Recreate` removed all old replicas for new ones, or started these."""
    return any(
        other.replicas != step.replicas
        and abs(other.time - step.time) <= _RECREATED_WITHIN
        and ((step.after == 0 and other.before == 0) or (step.before == 0 and other.after == 0))
        for other in around
    )


def _size(replicas: str, time: float, taken: Sequence[_Step]) -> int:
    """The largest size of a ReplicaSet in the second of this time, which is as exact as events are."""
    mine = [step for step in taken if step.replicas == replicas]
    earlier = [step for step in mine if step.time < time]
    before = earlier[-1].after if earlier else mine[0].before
    return max(before, *(step.after for step in mine if step.time == time), 0)
