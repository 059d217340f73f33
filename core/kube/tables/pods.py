"""Pods (kubernetes/pkg/printers/internalversion: printPod)."""

from __future__ import annotations

from dataclasses import replace

from core.api.tables import Column, Health, LiveRow, SortKey
from core.kube.rows import PodRow
from core.kube.rows.status_text import is_unschedulable, pod_summary, restarts_text
from core.kube.tables.columns import AGE, LABELS, NAME, NAMESPACE, address, joined, ratio, text

_TRANSITIONAL = frozenset({"Pending", "ContainerCreating", "PodInitializing", "Terminating", "SchedulingGated"})
_FINISHED = frozenset({"Succeeded", "Completed"})


def health(pod: PodRow) -> Health:
    """The health according to the status in kubectl; a running pod needs all containers ready to be healthy."""
    summary = pod_summary(pod)
    if summary.status == "Running":
        return "good" if summary.ready == summary.total and not _is_held_back(pod) else "warn"
    if is_unschedulable(pod):
        return "bad"
    if summary.status in _FINISHED:
        # A container that ends without an error is also "Completed" until it is restarted.
        return "warn" if pod.status.phase == "Running" else "done"
    if summary.status == "Unknown":
        return "unknown"
    return "busy" if summary.status in _TRANSITIONAL or _is_initialising(summary.status) else "bad"


def _is_held_back(pod: PodRow) -> bool:
    """Whether it gets no traffic. On a lost node, or behind a readiness gate, its containers still say "ready"."""
    return any(condition.type == "Ready" and condition.status != "True" for condition in pod.status.conditions)


def _is_initialising(status: str) -> bool:
    """Whether init containers are in progress ("Init:1/2") rather than failing ("Init:Error")."""
    return status.startswith("Init:") and status[5:6].isdigit()


def images(pod: PodRow) -> str:
    """The images of its containers."""
    return joined(container.image for container in pod.spec.containers)


def _restarts(live: LiveRow, now: float) -> str:
    summary = pod_summary(live.row)
    return restarts_text(summary.restarts, now - summary.restarted.timestamp() if summary.restarted else None)


def _restart_count(live: LiveRow, now: float = 0) -> int:
    return pod_summary(live.row).restarts


def _missing_first(live: LiveRow) -> SortKey:
    """The order of `ratio`, from one summary instead of three."""
    summary = pod_summary(live.row)
    return summary.ready - summary.total, summary.total


_READY = ratio("READY", lambda pod: pod_summary(pod).ready, lambda pod: pod_summary(pod).total)

COLUMNS = (
    NAMESPACE,
    NAME,
    replace(_READY, sort=_missing_first),
    text("STATUS", lambda pod: pod_summary(pod).status),
    Column("RESTARTS", _restarts, lambda live: (pod_summary(live.row).restarts,), ages=True, amount=_restart_count),
    AGE,
    address("IP", lambda pod: str(pod.status.pod_ip)),
    text("NODE", lambda pod: str(pod.spec.node_name)),
    text("IMAGES", images, wide=True),
    LABELS,
)
