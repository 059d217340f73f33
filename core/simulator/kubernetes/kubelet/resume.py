"""Restores the pods that ran before a kubelet was restarted, from their statuses."""

from __future__ import annotations

from core.simulator.kubernetes.kubelet import images
from core.simulator.kubernetes.kubelet.lifecycle import NodeContext, add_ephemeral, begin, spec_of
from core.simulator.kubernetes.kubelet.probes import delay
from core.simulator.kubernetes.kubelet.runs import NEVER, ContainerRun, Ended, PodRun
from core.simulator.kubernetes.pods import FINISHED
from core.simulator.kubernetes.unstructured import Object, parse_time


def resume(pod: Object, node: str, ip: str, context: NodeContext, *, rebooted: bool) -> PodRun:
    """Restore the run of a pod from its status; after a reboot its processes are restarted."""
    run = begin(pod, node, ip, context)
    add_ephemeral(run, pod, context)
    status: Object = pod.get("status") or {}
    if not status.get("podIP"):
        return run
    run.stage, run.due = "running", NEVER
    if start := status.get("startTime"):
        run.began = parse_time(start)
    statuses = {
        container_status["name"]: container_status for field in _FIELDS for container_status in status.get(field) or ()
    }
    for container in run.containers:
        if container.name in statuses:
            _restore_state(container, statuses[container.name])
        _schedule_next(container, pod, context, rebooted=rebooted, finished=status.get("phase") in FINISHED)
        if container.kind == "init" and not container.succeeded and status.get("phase") == "Pending":
            # The others start when this one has succeeded.
            break
    return run


_FIELDS = ("initContainerStatuses", "containerStatuses", "ephemeralContainerStatuses")


def _restore_state(container: ContainerRun, old_status: Object) -> None:
    container.attempt, container.ready = old_status.get("restartCount", 0), old_status.get("ready", False)
    container.digest = image if "@" in (image := old_status.get("imageID", "")) else ""
    state, last = old_status.get("state") or {}, (old_status.get("lastState") or {}).get("terminated")
    if last:
        container.last = _restore_end(last, container.attempt - 1)
    if "running" in state:
        container.state, container.reason = "running", ""
        container.started = parse_time(state["running"]["startedAt"])
    elif "terminated" in state:
        container.state, container.reason = "ended", state["terminated"].get("reason", "")
        container.end = _restore_end(state["terminated"], container.attempt)
        container.started = container.end.started
    elif "waiting" in state:
        container.set_waiting(state["waiting"].get("reason", ""), state["waiting"].get("message", ""))
        if last:
            container.end, container.last, container.crashes = _restore_end(last, container.attempt), None, 2


def _restore_end(terminated: Object, attempt: int) -> Ended:
    started, finished = (parse_time(terminated[name]) for name in ("startedAt", "finishedAt"))
    return Ended(terminated["exitCode"], terminated.get("reason", ""), started, finished, attempt)


def _schedule_next(
    container: ContainerRun, pod: Object, context: NodeContext, *, rebooted: bool, finished: bool
) -> None:
    """Schedule the next step of a restored container."""
    spec, now = spec_of(pod, container.name), context.now
    if finished:
        return
    if container.state == "running":
        once = pod["spec"].get("restartPolicy", "Always") != "Always"
        seconds, container.exit_code = images.lifetime(spec, once=once, init=container.kind == "init")
        container.exits = now if rebooted else max(now, container.started + seconds)
        container.exit_code = 255 if rebooted else container.exit_code
        container.probes = (
            NEVER if container.ready or container.kind == "init" else now + delay(spec) * context.pace.time_scale
        )
        context.add_image(spec["image"])
    elif container.state == "waiting" or _should_restart(container, pod):
        container.schedule("pull", now + context.pace.start)


def _should_restart(container: ContainerRun, pod: Object) -> bool:
    if container.kind == "ephemeral":
        return False
    policy = pod["spec"].get("restartPolicy", "Always")
    failed = container.end is not None and container.end.exit_code != 0
    return bool(policy == "Always" and container.kind != "init") or (policy != "Never" and failed)
