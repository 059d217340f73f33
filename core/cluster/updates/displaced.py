"""The record of the workloads whose pods a run has moved, kept until a run has spread them again."""

from __future__ import annotations

import time
from collections.abc import Iterable

from core.cluster.context import ClusterContext
from core.kube.operations.availability import controllers
from core.kube.rows import PodRow

_KEY = "displaced"
EVERY_WORKLOAD = "*"
"""In the record, in place of an API path."""


def displaced_workloads(context: ClusterContext) -> dict[str, float]:
    """The recorded workloads by API path, each with the time at which it first lost a pod."""
    return dict(context.store.values.get(context.environment, context.name, _KEY, {}))


def note_displaced(context: ClusterContext, pods: Iterable[PodRow]) -> None:
    """Record the workloads of these pods, before they are moved."""
    _note(context, (workload for pod in pods for workload in controllers(pod)))


def note_all_displaced(context: ClusterContext) -> None:
    """Record that any workload may be piled up: after a machine's death, or on what was the only machine."""
    _note(context, [EVERY_WORKLOAD])


def _note(context: ClusterContext, paths: Iterable[str]) -> None:
    if workloads := dict.fromkeys(paths, time.time()):
        context.store.values.set(context.environment, context.name, _KEY, workloads | displaced_workloads(context))


def forget_displaced(context: ClusterContext, since: float = 0.0) -> None:
    """Forget the workloads that first lost a pod at this time or later."""
    if earlier := {workload: moved for workload, moved in displaced_workloads(context).items() if moved < since}:
        context.store.values.set(context.environment, context.name, _KEY, earlier)
    else:
        context.store.values.delete(context.environment, context.name, _KEY)
