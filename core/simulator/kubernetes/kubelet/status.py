"""A pod's status, built from the state that its kubelet keeps.

Rules: kubernetes/pkg/kubelet/kubelet_pods.go (getPhase) and status/generate.go.
"""

from __future__ import annotations

import math
from collections.abc import Sequence

from core.simulator.kubernetes.kubelet.images import image_id
from core.simulator.kubernetes.kubelet.lifecycle import spec_of
from core.simulator.kubernetes.kubelet.runs import ContainerRun, Ended, PodRun, container_id
from core.simulator.kubernetes.unstructured import Object, format_time, with_condition


def pod_status(run: PodRun, pod: Object, node_address: str, now: float) -> Object:
    """The complete status; conditions set by other components are kept."""
    old: Object = pod.get("status") or {}
    phase = phase_of(run, pod)
    status = {**old, "phase": phase, "hostIP": node_address, "hostIPs": [{"ip": node_address}]}
    status.setdefault("startTime", format_time(run.began))
    if phase == "Failed" and now >= run.began + pod["spec"].get("activeDeadlineSeconds", math.inf):
        status |= _OVERDUE if old.get("phase") != "Failed" else {}
    if run.stage != "sandbox":
        status |= {"podIP": run.ip, "podIPs": [{"ip": run.ip}]}
    status["conditions"] = _conditions(run, pod, phase, now)
    for field, kinds in _FIELDS:
        statuses = [
            container_status(run, container, spec_of(pod, container.name))
            for container in run.containers
            if container.kind in kinds
        ]
        if statuses:
            status[field] = statuses
    return status


_OVERDUE = {"reason": "DeadlineExceeded", "message": "Pod was active on the node longer than the specified deadline"}
_FIELDS = (
    ("initContainerStatuses", ("init", "sidecar")),
    ("containerStatuses", ("main",)),
    ("ephemeralContainerStatuses", ("ephemeral",)),
)


def phase_of(run: PodRun, pod: Object) -> str:
    """Pending, Running, Succeeded or Failed."""
    policy = pod["spec"].get("restartPolicy", "Always")
    inits = [container for container in run.containers if container.kind == "init"]
    if any(_failed(container) for container in inits) and policy == "Never":
        return "Failed"
    main = [container for container in run.containers if container.kind == "main"]
    if run.stage == "sandbox" or not all(map(_has_started, main)):
        return "Pending"
    if any(container.state != "ended" or container.step for container in main):
        return "Running"
    if policy == "Always":
        return "Running"
    return "Succeeded" if all(container.succeeded for container in main) else "Failed"


def _failed(container: ContainerRun) -> bool:
    return container.state == "ended" and not container.succeeded and not container.step


def _has_started(container: ContainerRun) -> bool:
    return container.state != "waiting" or container.end is not None


def _conditions(run: PodRun, pod: Object, phase: str, now: float) -> list[Object]:
    main = [container for container in run.containers if container.kind == "main"]
    serving = [container for container in run.containers if container.kind in ("sidecar", "main")]
    initialised = all(
        container.succeeded or (container.kind == "sidecar" and container.state == "running")
        for container in run.containers
        if container.kind in ("init", "sidecar")
    )
    unready = [container.name for container in serving if not container.ready]
    finished = phase in ("Succeeded", "Failed")
    readiness = _readiness(unready, finished)
    desired = [
        {"type": "PodReadyToStartContainers", "status": _bool_text(run.stage == "running" and not finished)},
        _initialised(initialised or any(container.state == "running" for container in main), run),
        {"type": "Ready", **readiness},
        {"type": "ContainersReady", **readiness},
        {"type": "PodScheduled", "status": "True"},
    ]
    conditions = (pod.get("status") or {}).get("conditions") or []
    for condition in desired:
        conditions = with_condition(conditions, condition, now)
    return conditions


def _initialised(complete: bool, run: PodRun) -> Object:
    if complete:
        return {"type": "Initialized", "status": "True"}
    names = [container.name for container in run.containers if container.kind == "init" and not container.succeeded]
    message = f"containers with incomplete status: [{' '.join(names)}]"
    return {"type": "Initialized", "status": "False", "reason": "ContainersNotInitialized", "message": message}


def _readiness(unready: Sequence[str], finished: bool) -> Object:
    if finished:
        return {"status": "False", "reason": "PodCompleted"}
    if not unready:
        return {"status": "True"}
    message = f"containers with unready status: [{' '.join(unready)}]"
    return {"status": "False", "reason": "ContainersNotReady", "message": message}


def _bool_text(value: bool) -> str:
    return "True" if value else "False"


def container_status(run: PodRun, container: ContainerRun, spec: Object) -> Object:
    """The status of one container."""
    has_run = container.state == "running" or container.end is not None
    status: Object = {
        "name": container.name,
        "image": spec["image"],
        "imageID": (container.digest or image_id(spec["image"])) if has_run else "",
        "ready": container.ready or (container.kind == "init" and container.succeeded),
        "started": container.state == "running",
        "restartCount": container.attempt,
        "state": _state(run, container),
        "lastState": {"terminated": _terminated_state(run, container.name, container.last)} if container.last else {},
    }
    if container.state == "waiting" and container.end is not None:
        status["lastState"] = {"terminated": _terminated_state(run, container.name, container.end)}
    if has_run:
        status["containerID"] = f"containerd://{container_id(run.uid, container.name, container.attempt)}"
    return status


def _state(run: PodRun, container: ContainerRun) -> Object:
    if container.state == "running":
        return {"running": {"startedAt": format_time(container.started)}}
    if container.state == "ended" and container.end is not None:
        return {"terminated": _terminated_state(run, container.name, container.end)}
    return {"waiting": {"reason": container.reason} | ({"message": container.message} if container.message else {})}


def _terminated_state(run: PodRun, name: str, end: Ended) -> Object:
    return {
        "exitCode": end.exit_code,
        "reason": end.reason,
        "startedAt": format_time(end.started),
        "finishedAt": format_time(end.finished),
        "containerID": f"containerd://{container_id(run.uid, name, end.attempt)}",
    }
