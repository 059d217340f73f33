"""Unresponsive nodes: their status becomes Unknown, they are tainted, and their pods are evicted in the end.

Rules: kubernetes/pkg/controller/nodelifecycle and tainteviction.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from core.simulator.kubernetes.controllers.changes import Change, Delete, Emit, RequeueAfter, SetStatus, Update
from core.simulator.kubernetes.pods import PodRow, TolerationRow
from core.simulator.kubernetes.unstructured import (
    Object,
    condition,
    format_time,
    is_terminating,
    key_of,
    parse_time,
    reference,
    with_condition,
    with_fields,
)

UNREACHABLE = "node.kubernetes.io/unreachable"
NOT_READY = "node.kubernetes.io/not-ready"
CORDONED = "node.kubernetes.io/unschedulable"

_MANAGED_TAINTS = (UNREACHABLE, NOT_READY, CORDONED)
_CONDITION_TYPES = ("MemoryPressure", "DiskPressure", "PIDPressure", "Ready")
_SILENT = "Kubelet stopped posting node status."


@dataclass(slots=True)
class Heartbeats:
    """When each node last reported, by this clock: the node's may differ, and the controller may have paused."""

    grace: float
    _last_reports: dict[str, tuple[str, float]] = field(default_factory=dict)
    _last_check: float = 0.0

    def is_silent(self, node: str, heartbeat: str, now: float) -> bool:
        """Whether the node has been silent for longer than the grace period; `heartbeat` is its latest heartbeat."""
        if now - self._last_check > self.grace:
            self._last_reports.clear()
        self._last_check = now
        last_report = self._last_reports.get(node)
        if last_report is None or last_report[0] != heartbeat:
            self._last_reports[node] = (heartbeat, now)
            return False
        return now - last_report[1] > self.grace


def reconcile(
    node: Object, pods: Sequence[PodRow], *, silent: bool, grace: float, time_scale: float, now: float
) -> Iterator[Change]:
    """`pods` are the pods on the node; `time_scale` is the simulated length of a second of a toleration. The pods of a
    silent node also become unready: see `mark_unready`.
    """
    yield RequeueAfter(grace / 4)
    if is_terminating(node):
        return
    if silent and _ready_status(node) != "Unknown":
        yield SetStatus("nodes", key_of(node), _unknown_status(node, now))
        text = f"Node {node['metadata']['name']} status is now: NodeNotReady"
        yield Emit(reference("nodes", node), "NodeNotReady", text)
    yield from _update_taints(node, silent, now)
    yield from _evict_pods(node, pods, time_scale, now)


def mark_unready(pod: Object, now: float) -> Iterator[Change]:
    """Mark a pod as not ready because its node does not respond."""
    ready = condition(pod, "Ready")
    if ready is None or ready["status"] != "True" or is_terminating(pod):
        return
    status: Object = pod["status"]
    conditions = with_condition(status["conditions"], {**ready, "status": "False"}, now)
    yield SetStatus("pods", key_of(pod), status | {"conditions": conditions})
    yield Emit(reference("pods", pod), "NodeNotReady", "Node is not ready", "Warning")


def _ready_status(node: Object) -> str:
    return str((condition(node, "Ready") or {}).get("status", "False"))


def _unknown_status(node: Object, now: float) -> Object:
    status: Object = node.get("status") or {}
    conditions = status.get("conditions") or []
    for kind in _CONDITION_TYPES:
        fields = {"type": kind, "status": "Unknown", "reason": "NodeStatusUnknown", "message": _SILENT}
        last_heartbeat = (condition(node, kind) or {}).get("lastHeartbeatTime", format_time(now))
        conditions = with_condition(conditions, {**fields, "lastHeartbeatTime": last_heartbeat}, now)
    return {**status, "conditions": conditions}


def _update_taints(node: Object, silent: bool, now: float) -> Iterator[Change]:
    """Update the taints that depend on the node's state; other taints stay."""
    status = "Unknown" if silent else _ready_status(node)
    desired = [(CORDONED, "NoSchedule")] if node["spec"].get("unschedulable") else []
    if status != "True":
        key = UNREACHABLE if status == "Unknown" else NOT_READY
        desired += [(key, "NoSchedule"), (key, "NoExecute")]
    old = node["spec"].get("taints") or []
    existing = {(taint["key"], taint["effect"]): taint for taint in old}
    taints = [taint for taint in old if taint["key"] not in _MANAGED_TAINTS]
    taints += [
        existing.get(identity) or {"key": identity[0], "effect": identity[1], "timeAdded": format_time(now)}
        for identity in desired
    ]
    if taints != old:
        yield Update("nodes", with_fields(node, {"spec": {"taints": taints or None}}))


def _evict_pods(node: Object, pods: Sequence[PodRow], time_scale: float, now: float) -> Iterator[Change]:
    taints = [taint for taint in node["spec"].get("taints") or () if taint["effect"] == "NoExecute"]
    for pod in pods if taints else ():
        remaining = min(_toleration_left(pod, taint, time_scale, now) for taint in taints)
        if pod.terminating or remaining == _FOREVER:
            continue
        if remaining > 0:
            yield RequeueAfter(remaining)
            continue
        yield Emit(pod.reference(), "TaintManagerEviction", f"Marking for deletion Pod {'/'.join(pod.key)}")
        yield Delete("pods", pod.key, pod.uid)


_FOREVER = float("inf")


def _toleration_left(pod: PodRow, taint: Object, time_scale: float, now: float) -> float:
    """For how many more seconds a pod tolerates a taint."""
    matching = [toleration for toleration in pod.spec.tolerations if _matches_taint(toleration, taint)]
    if not matching:
        return 0.0
    limits = [toleration.toleration_seconds for toleration in matching if toleration.toleration_seconds is not None]
    if not limits:
        return _FOREVER
    since = parse_time(taint["timeAdded"]) if "timeAdded" in taint else now
    return since + min(limits) * time_scale - now


def _matches_taint(toleration: TolerationRow, taint: Object) -> bool:
    if toleration.key not in ("", taint["key"]) or toleration.effect not in ("", "NoExecute"):
        return False
    return toleration.operator == "Exists" or toleration.value == taint.get("value", "")
