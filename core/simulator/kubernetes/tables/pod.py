"""Columns for pods.

Source: `printPod` in k8s.io/kubernetes/pkg/printers/internalversion/printers.go.
"""

from __future__ import annotations

from datetime import UTC, datetime

from core.simulator.kubernetes.tables.column import (
    AGE,
    NAME,
    NONE,
    TableColumn,
    at,
    condition,
    duration,
    parse_timestamp,
)
from core.simulator.kubernetes.unstructured import Object


def _statuses(pod: Object, part: str) -> list[Object]:
    statuses: list[Object] = (pod.get("status") or {}).get(part) or []
    return statuses


def _ready(pod: Object) -> str:
    statuses = _statuses(pod, "containerStatuses")
    total = len((pod.get("spec") or {}).get("containers") or ())
    ready = sum(1 for container in statuses if container.get("ready") and "running" in (container.get("state") or {}))
    return f"{ready}/{total}"


def status_text(pod: Object) -> str:
    """The text in the STATUS column."""
    status = pod.get("status") or {}
    text: str = status.get("reason") or status.get("phase") or "Unknown"
    initial = _init_status_text(pod)
    text = _container_status_text(pod, text) if initial is None else initial
    if "deletionTimestamp" in pod["metadata"] and status.get("reason") == "NodeLost":
        return "Unknown"
    if "deletionTimestamp" in pod["metadata"] and status.get("phase") not in ("Succeeded", "Failed"):
        return "Terminating"
    return text


def _init_status_text(pod: Object) -> str | None:
    total = len((pod.get("spec") or {}).get("initContainers") or ())
    for index, container in enumerate(_statuses(pod, "initContainerStatuses")):
        state = container.get("state") or {}
        ended, waiting = state.get("terminated"), state.get("waiting") or {}
        if ended is not None and not ended.get("exitCode"):
            continue
        if ended is not None:
            return f"Init:{_terminated_text(ended)}"
        if waiting.get("reason") not in (None, "", "PodInitializing"):
            return f"Init:{waiting['reason']}"
        return f"Init:{index}/{total}"
    return None


def _container_status_text(pod: Object, text: str) -> str:
    running = False
    for container in reversed(_statuses(pod, "containerStatuses")):
        state = container.get("state") or {}
        if (state.get("waiting") or {}).get("reason"):
            text = state["waiting"]["reason"]
        elif "terminated" in state:
            text = _terminated_text(state["terminated"])
        elif container.get("ready") and "running" in state:
            running = True
    if text == "Completed" and running:
        ready = condition(pod, "Ready")
        return "Running" if ready is not None and ready.get("status") == "True" else "NotReady"
    return text


def _terminated_text(ended: Object) -> str:
    if ended.get("reason"):
        return str(ended["reason"])
    return f"Signal:{ended['signal']}" if ended.get("signal") else f"ExitCode:{ended.get('exitCode', 0)}"


def _restarts(pod: Object) -> str:
    statuses = _statuses(pod, "containerStatuses")
    total = sum(container.get("restartCount", 0) for container in statuses)
    ends = (
        parse_timestamp(((container.get("lastState") or {}).get("terminated") or {}).get("finishedAt"))
        for container in statuses
    )
    last = max((end for end in ends if end is not None), default=None)
    if not total or last is None:
        return str(total)
    return f"{total} ({duration((datetime.now(UTC) - last).total_seconds())} ago)"


def _gates(pod: Object) -> str:
    gates = (pod.get("spec") or {}).get("readinessGates") or ()
    conditions = [condition(pod, gate["conditionType"]) for gate in gates]
    passed = sum(
        1 for gate_condition in conditions if gate_condition is not None and gate_condition.get("status") == "True"
    )
    return f"{passed}/{len(conditions)}" if conditions else NONE


POD = (
    NAME,
    TableColumn("Ready", _ready),
    TableColumn("Status", status_text),
    TableColumn("Restarts", _restarts),
    AGE,
    TableColumn("IP", at("status.podIP", NONE), priority=1),
    TableColumn("Node", at("spec.nodeName", NONE), priority=1),
    TableColumn("Nominated Node", at("status.nominatedNodeName", NONE), priority=1),
    TableColumn("Readiness Gates", _gates, priority=1),
)
