"""The rollouts of workloads, from the revisions that the cluster keeps."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import pairwise
from math import inf
from typing import Any

import msgspec

from core.api.live.changes import Change
from core.api.objects import Kind
from core.kube.changes.fields import differences
from core.kube.changes.objects import fields_change
from core.kube.changes.subjects import Subject
from core.kube.changes.traces import TracedMetadata
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.rows import Part

_HASH = "pod-template-hash"


class _ReplicaSetSpec(Part, frozen=True):
    template: msgspec.Raw = msgspec.Raw(b"{}")


class _ReplicaSet(Part, frozen=True):
    metadata: TracedMetadata
    spec: _ReplicaSetSpec = _ReplicaSetSpec()


class _ControllerRevision(Part, frozen=True):
    metadata: TracedMetadata
    revision: int = 0
    data: msgspec.Raw = msgspec.Raw(b"{}")


@dataclass(frozen=True, slots=True)
class TemplateRevision:
    """A revision of a pod template, and when this template was first used."""

    number: int
    created: float
    template: Any


async def read_revisions(
    cluster: Cluster, kind: Kind, namespace: str, uids: Collection[str]
) -> Mapping[str, Sequence[TemplateRevision]]:
    """The revisions that still exist of these Deployments, StatefulSets or DaemonSets, by uid, oldest first."""
    resource, row, read = _SETS if kind.built_in == "Deployment" else _REVISIONS
    by_owner: dict[str, list[TemplateRevision]] = {uid: [] for uid in uids}
    for revision in await cluster.list(paths.collection("apps/v1", resource, namespace), row):
        uid = next((owner.uid for owner in revision.metadata.owner_references if owner.controller), "")
        if uid in by_owner:
            by_owner[uid] += read(revision)
    return {uid: sorted(revisions, key=lambda revision: revision.number) for uid, revisions in by_owner.items()}


def rollouts(
    workload: Subject, revisions: Sequence[TemplateRevision], since: float, edits: Sequence[float] = ()
) -> Iterator[Change]:
    """The rollouts since then, with the fields that each changed.

    `edits` are the times at which the pod template may have been edited: one of them is when an old revision came back.
    """
    for number, (before, after) in enumerate(pairwise(revisions), 1):
        rolled_back = after.created < before.created
        time = _rollback_time(revisions, number, edits) if rolled_back else after.created
        if time >= since:
            changed = differences(before.template, after.template, "spec.template")
            change = fields_change(workload, changed, time)
            yield replace(change, text=f"rolled back: {change.text}") if rolled_back else change


def _rollback_time(revisions: Sequence[TemplateRevision], number: int, edits: Sequence[float]) -> float:
    """The last edit between the revision before this one and the next new one, 0 if there is none."""
    earliest = max(revision.created for revision in revisions[:number])
    latest = min((revision.created for revision in revisions[number + 1 :] if revision.created > earliest), default=inf)
    return max((time for time in edits if earliest <= time < latest), default=0.0)


def _from_replica_set(replica_set: _ReplicaSet) -> list[TemplateRevision]:
    """The revisions that a ReplicaSet serves and served: after a roll back it has a new number."""
    template = msgspec.json.decode(replica_set.spec.template)
    template.get("metadata", {}).get("labels", {}).pop(_HASH, None)
    annotations = replica_set.metadata.annotations
    numbers = [int(entry) for entry in f"{annotations.earlier},{annotations.revision}".split(",") if entry.isdecimal()]
    return [TemplateRevision(number, _created(replica_set.metadata), template) for number in numbers]


def _from_controller_revision(revision: _ControllerRevision) -> list[TemplateRevision]:
    template = msgspec.json.decode(revision.data).get("spec", {}).get("template", {})
    template.pop("$patch", None)
    return [TemplateRevision(revision.revision, _created(revision.metadata), template)]


def _created(metadata: TracedMetadata) -> float:
    return metadata.creation_timestamp.timestamp() if metadata.creation_timestamp else 0.0


_SETS: tuple[str, type[Any], Callable[[Any], list[TemplateRevision]]] = ("replicasets", _ReplicaSet, _from_replica_set)
_REVISIONS: tuple[str, type[Any], Callable[[Any], list[TemplateRevision]]] = (
    "controllerrevisions",
    _ControllerRevision,
    _from_controller_revision,
)
