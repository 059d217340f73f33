"""Derives changes from two versions of a table's row."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import msgspec

from core.api.live.changes import Change
from core.api.objects import ClusterRef, Kind
from core.kube.changes.fields import differences
from core.kube.changes.objects import cordon_change, deletion_change, fields_change, restart_changes
from core.kube.changes.subjects import Subject, subject_of
from core.kube.rows import PodRow


def row_changes(time: float, cluster: ClusterRef, kind: Kind, before: Any, after: Any) -> Iterator[Change]:
    """The changes between two rows at this time; `after` is None if the object was deleted."""
    changed_object = subject_of(cluster, kind, before.metadata)
    if after is None:
        yield deletion_change(changed_object, time)
    elif kind.built_in == "Pod":
        yield from _restarts(changed_object, before, after)
    elif kind.built_in == "Node":
        yield cordon_change(changed_object, after.spec.unschedulable, time)
    elif changed := differences(msgspec.to_builtins(before.spec), msgspec.to_builtins(after.spec), "spec"):
        yield fields_change(changed_object, changed, time)


def _restarts(pod: Subject, before: PodRow, after: PodRow) -> Iterator[Change]:
    counts = {status.name: status.restart_count for status in before.status.container_statuses}
    for status in after.status.container_statuses:
        if status.restart_count > counts.get(status.name, 0):
            yield from restart_changes(pod, status)
