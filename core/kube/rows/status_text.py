"""Status texts and counts as in kubectl (kubernetes/pkg/printers/internalversion/printers.go)."""

from __future__ import annotations

from collections.abc import Iterable
from datetime import UTC, datetime
from typing import NamedTuple

from core.agent.common.periods import age_text
from core.kube.rows import (
    Condition,
    ContainerStatus,
    EventRow,
    Metadata,
    NodeRow,
    PodRow,
    Terminated,
)

_FINISHED = ("Succeeded", "Failed")


class PodSummary(NamedTuple):
    """The status of a pod as in kubectl: `ready` of `total` containers, the restarts, and when the last one was.

    Sorting a table creates one for each row: a named tuple takes half the time of a frozen dataclass.
    """

    status: str
    ready: int
    total: int
    restarts: int
    restarted: datetime | None = None


def pod_summary(pod: PodRow) -> PodSummary:
    """STATUS, READY and RESTARTS as `kubectl get pods` shows them."""
    return _healthy_summary(pod) or _full_summary(pod)


def _healthy_summary(pod: PodRow) -> PodSummary | None:
    """The fast path for pods in normal operation, which are the majority in tables with thousands of pods."""
    status = pod.status
    if status.phase != "Running" or status.reason or pod.metadata.deletion_timestamp or pod.spec.init_containers:
        return None
    restarts = 0
    for container in status.container_statuses:
        if not container.ready or container.state.running is None:
            return None
        restarts += container.restart_count
    count = len(status.container_statuses)
    if count != len(pod.spec.containers):
        return None
    return PodSummary(
        "Running", count, count, restarts, _last_termination(status.container_statuses) if restarts else None
    )


def _full_summary(pod: PodRow) -> PodSummary:
    sidecars = {container.name for container in pod.spec.init_containers if container.restart_policy == "Always"}
    total = len(pod.spec.containers) + len(sidecars)
    reason = _gated_status(pod) or pod.status.reason or pod.status.phase
    init_status, ready, counted = _init_summary(pod, sidecars)
    if init_status is None or is_true(pod.status.conditions, "Initialized"):
        sidecar_statuses = [status for status in pod.status.init_container_statuses if status.name in sidecars]
        counted = [*sidecar_statuses, *pod.status.container_statuses]
        reason, running = _container_summary(pod, init_status or reason)
        ready += running
    else:
        reason = init_status
    restarts = sum(status.restart_count for status in counted)
    return PodSummary(
        _terminating_status(pod) or reason, ready, total, restarts, _last_termination(counted) if restarts else None
    )


def _last_termination(containers: Iterable[ContainerStatus]) -> datetime | None:
    """When a container last ended before it was restarted, None if unknown."""
    last: datetime | None = None
    for status in containers:
        ended = status.last_state.terminated
        if ended is not None and ended.finished_at is not None and (last is None or ended.finished_at > last):
            last = ended.finished_at
    return last


def restarts_text(restarts: int, seconds: float | None) -> str:
    """RESTARTS as `kubectl get pods` shows it: "74 (12s ago)"; `seconds` have passed since the last one."""
    return str(restarts) if seconds is None else f"{restarts} ({age_text(max(0, int(seconds)))} ago)"


def pod_ready(pod: PodRow) -> bool:
    """Whether a pod receives traffic: it is ready and not terminating."""
    return pod.metadata.deletion_timestamp is None and is_true(pod.status.conditions, "Ready")


def is_unschedulable(pod: PodRow) -> bool:
    """Whether the scheduler has looked at a pod, and found no node for it."""
    return not (pod.spec.node_name or pod.metadata.deletion_timestamp) and any(
        condition.type == "PodScheduled" and condition.status == "False" and condition.reason != "SchedulingGated"
        for condition in pod.status.conditions
    )


def pod_finished(pod: PodRow) -> bool:
    """Whether all containers of a pod have ended permanently."""
    return pod.status.phase in _FINISHED


def node_ready(node: NodeRow) -> bool:
    """Whether the Ready condition of the node is true."""
    return is_true(node.status.conditions, "Ready")


def node_status(node: NodeRow) -> str:
    """STATUS as `kubectl get nodes` shows it ("Ready,SchedulingDisabled")."""
    conditions = {condition.type: condition.status for condition in node.status.conditions}
    readiness = "Unknown" if "Ready" not in conditions else "Ready" if conditions["Ready"] == "True" else "NotReady"
    return f"{readiness},SchedulingDisabled" if node.spec.unschedulable else readiness


def node_address(node: NodeRow) -> str:
    """The internal address of the node, "" if it has none yet."""
    return next((address.address for address in node.status.addresses if address.type == "InternalIP"), "")


def event_time(event: EventRow) -> datetime | None:
    """When an event was last seen; the field depends on the component that wrote it."""
    series = event.series.last_observed_time if event.series else None
    return series or event.last_timestamp or event.event_time or event.metadata.creation_timestamp


def is_true(conditions: tuple[Condition, ...], kind: str) -> bool:
    """Whether the condition of this type exists and is true."""
    return any(condition.type == kind and condition.status == "True" for condition in conditions)


def age_seconds(metadata: Metadata, now: datetime | None = None) -> int:
    """Seconds since the object was created, 0 if it has no creation time."""
    if metadata.creation_timestamp is None:
        return 0
    return seconds_since(metadata.creation_timestamp, now)


def seconds_since(moment: datetime, now: datetime | None = None) -> int:
    """Whole seconds since a moment, 0 if the clocks differ and it is still to come."""
    return max(0, int(((now or datetime.now(UTC)) - moment).total_seconds()))


def _gated_status(pod: PodRow) -> str:
    gated = any(
        condition.type == "PodScheduled" and condition.reason == "SchedulingGated"
        for condition in pod.status.conditions
    )
    return "SchedulingGated" if gated else ""


def _init_summary(pod: PodRow, sidecars: set[str]) -> tuple[str | None, int, list[ContainerStatus]]:
    """The status of the init container that blocks the pod (None if none does), ready sidecars, and those started."""
    ready = 0
    started: list[ContainerStatus] = []
    for index, status in enumerate(pod.status.init_container_statuses):
        started.append(status)
        ended = status.state.terminated
        if ended is not None and ended.exit_code == 0:
            continue
        if status.name in sidecars and status.started:
            ready += status.ready
            continue
        return _init_status(status, index, len(pod.spec.init_containers)), ready, started
    return None, ready, started


def _init_status(status: ContainerStatus, index: int, count: int) -> str:
    if status.state.terminated is not None:
        return f"Init:{_termination_reason(status.state.terminated)}"
    waiting = status.state.waiting
    if waiting is not None and waiting.reason not in ("", "PodInitializing"):
        return f"Init:{waiting.reason}"
    return f"Init:{index}/{count}"


def _container_summary(pod: PodRow, reason: str) -> tuple[str, int]:
    """The status from the first failing container, and the number of ready containers."""
    ready = 0
    for status in reversed(pod.status.container_statuses):
        if status.state.waiting is not None and status.state.waiting.reason:
            reason = status.state.waiting.reason
        elif status.state.terminated is not None:
            reason = _termination_reason(status.state.terminated)
        elif status.ready and status.state.running is not None:
            ready += 1
    if reason == "Completed" and ready:
        return ("Running" if is_true(pod.status.conditions, "Ready") else "NotReady"), ready
    return reason, ready


def _termination_reason(state: Terminated) -> str:
    if state.reason:
        return state.reason
    return f"Signal:{state.signal}" if state.signal else f"ExitCode:{state.exit_code}"


def _terminating_status(pod: PodRow) -> str:
    if pod.metadata.deletion_timestamp is None:
        return ""
    if pod.status.reason == "NodeLost":
        return "Unknown"
    return "" if pod_finished(pod) else "Terminating"
