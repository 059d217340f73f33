"""A pod's lifecycle on its node, from its sandbox to its end; pure: the time and the node's state are passed in.

Rules: kubernetes/pkg/kubelet (kubelet_pods.go, kuberuntime_manager.go, images/image_manager.go).
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Protocol

from core.simulator.kubernetes.kubelet import images
from core.simulator.kubernetes.kubelet.pace import BACK_OFF_FIRST, BACK_OFF_MAX, BACK_OFF_RESET, Pace
from core.simulator.kubernetes.kubelet.probes import ProbeResult, delay, liveness, period, readiness
from core.simulator.kubernetes.kubelet.runs import NEVER, ContainerRun, Ended, Kind, PodRun
from core.simulator.kubernetes.unstructured import Key, Object, key_of, uid_of


@dataclass(frozen=True, slots=True)
class PodEvent:
    """An event about a pod, or about one of its containers."""

    reason: str
    message: str
    container: str = ""
    type: str = "Normal"


class NodeContext(Protocol):
    """The state of the node that a pod's lifecycle depends on."""

    @property
    def now(self) -> float:
        """Seconds since the epoch."""

    @property
    def pace(self) -> Pace:
        """The current durations of operations."""

    def has_image(self, image: str) -> bool:
        """Whether the node has the image already."""

    def add_image(self, image: str) -> None:
        """Record that the image was pulled."""

    def digest_of(self, image: str, *, pulls: bool) -> str:
        """The image by its digest, as the node has it, or gets it if it `pulls`; empty if it has none."""

    def crash(self, pod: Key) -> int | None:
        """The exit status with which this pod's containers crash; None if they do not."""

    def volume_problem(self, pod: Object) -> str:
        """Why the pod's volumes cannot be set up; empty if they can."""


def begin(pod: Object, node: str, ip: str, context: NodeContext) -> PodRun:
    """Start the lifecycle of a new pod."""
    run = PodRun(key_of(pod), uid_of(pod), node, ip, context.now, due=context.now + context.pace.sandbox)
    spec = pod["spec"]
    for container in spec.get("initContainers") or ():
        kind: Kind = "sidecar" if container.get("restartPolicy") == "Always" else "init"
        run.containers.append(ContainerRun(container["name"], kind, reason="PodInitializing"))
    reason = "PodInitializing" if run.containers else "ContainerCreating"
    run.containers += [ContainerRun(declared["name"], reason=reason) for declared in spec["containers"]]
    return run


def add_ephemeral(run: PodRun, pod: Object, context: NodeContext) -> bool:
    """Start ephemeral containers that were added to the pod; returns whether there are any."""
    existing = {container.name for container in run.containers}
    added = [
        declared["name"]
        for declared in pod["spec"].get("ephemeralContainers") or ()
        if declared["name"] not in existing
    ]
    for name in added:
        container = ContainerRun(name, "ephemeral")
        container.schedule("pull", context.now)
        run.containers.append(container)
    return bool(added)


def advance(run: PodRun, pod: Object, context: NodeContext) -> list[PodEvent]:
    """Perform all steps that are due, and return their events."""
    events: list[PodEvent] = []
    while run.next <= context.now:
        if run.due <= context.now:
            events += _advance_pod(run, pod, context)
        else:
            container = min(run.containers, key=lambda container: container.next)
            events += _advance_container(run, container, pod, context)
    return events


def stop(run: PodRun, context: NodeContext) -> list[PodEvent]:
    """Start to terminate the pod and its containers."""
    if run.stage in ("stopping", "done"):
        return []
    running = [container for container in run.containers if container.state == "running"]
    run.stage, run.due = "stopping", context.now + (context.pace.stop if running else 0.0)
    for container in run.containers:
        container.due = container.exits = container.probes = NEVER
    return [PodEvent("Killing", f"Stopping container {container.name}", container.name) for container in running]


def kill(container: ContainerRun, exit_code: int, context: NodeContext, reason: str = "") -> None:
    """End the container's process from outside."""
    if container.state == "running":
        container.exits, container.exit_code, container.exit_reason = context.now, exit_code, reason


def limit_to_deadline(run: PodRun, pod: Object, context: NodeContext) -> None:
    """Let the containers of a pod that is never restarted end by its `activeDeadlineSeconds`."""
    seconds = pod["spec"].get("activeDeadlineSeconds")
    for container in run.containers if seconds and pod["spec"].get("restartPolicy") == "Never" else ():
        if container.state == "running" and container.exits > max(run.began + seconds, context.now):
            container.exits, container.exit_code = max(run.began + seconds, context.now), 137


def crash_reason(status: int) -> str:
    """The reason for a container's end that a fault caused: exit status 137 means out of memory."""
    return "OOMKilled" if status == 137 else "Error" if status else "Completed"


def _advance_pod(run: PodRun, pod: Object, context: NodeContext) -> list[PodEvent]:
    run.due = NEVER
    if run.stage == "stopping":
        run.stage = "done"
        return []
    run.volume_problem = context.volume_problem(pod)
    if run.volume_problem:
        run.due = context.now + context.pace.time_scale * BACK_OFF_FIRST
        return [PodEvent("FailedMount", run.volume_problem, type="Warning")]
    run.stage = "running"
    _start_next(run, context)
    return []


def _start_next(run: PodRun, context: NodeContext) -> None:
    """Start the next init container or sidecar; when all are done, start all main containers at once."""
    for container in run.containers:
        if container.kind == "init" and not container.succeeded:
            return (
                container.schedule("pull", context.now) if not container.step and container.state == "waiting" else None
            )
        if container.kind == "sidecar" and container.state != "running":
            return container.schedule("pull", context.now) if not container.step else None
    for container in run.containers:
        if container.kind == "main" and container.state == "waiting" and not container.step:
            container.reason = "ContainerCreating"
            container.schedule("pull", context.now)
    return None


def _advance_container(run: PodRun, container: ContainerRun, pod: Object, context: NodeContext) -> Iterator[PodEvent]:
    spec = spec_of(pod, container.name)
    if container.exits <= context.now:
        yield from _exit(run, container, pod, context)
    elif container.probes <= context.now:
        yield from _probe(run, container, spec, context)
    else:
        step, container.step, container.due = container.step, "", NEVER
        yield from _STEPS[step](run, container, spec, pod, context)


def spec_of(pod: Object, name: str) -> Object:
    """A container as its pod declares it."""
    spec = pod["spec"]
    declared = [*(spec.get("initContainers") or ()), *spec["containers"], *(spec.get("ephemeralContainers") or ())]
    container: Object = next(candidate for candidate in declared if candidate["name"] == name)
    return container


def _pull(run: PodRun, container: ContainerRun, spec: Object, pod: Object, context: NodeContext) -> Iterator[PodEvent]:
    image = spec["image"]
    if images.is_invalid(image):
        parsed = f'couldn\'t parse image name "{image}": invalid reference format'
        text = f'Failed to apply default image tag "{image}": {parsed}'
        container.set_waiting("InvalidImageName", text)
        container.schedule("pull", context.now + BACK_OFF_FIRST * context.pace.time_scale)
        yield PodEvent("InspectFailed", text, container.name, "Warning")
        yield PodEvent("Failed", "Error: InvalidImageName", container.name, "Warning")
    elif context.has_image(image) and spec.get("imagePullPolicy") != "Always":
        yield PodEvent("Pulled", f'Container image "{image}" already present on machine', container.name)
        container.digest = context.digest_of(image, pulls=False)
        container.schedule("start", context.now + context.pace.start)
    elif spec.get("imagePullPolicy") == "Never":
        container.set_waiting(
            "ErrImageNeverPull", f'Container image "{image}" is not present with pull policy of Never'
        )
        container.schedule("pull", context.now + BACK_OFF_FIRST * context.pace.time_scale)
        yield PodEvent("ErrImageNeverPull", container.message, container.name, "Warning")
    else:
        yield PodEvent("Pulling", f'Pulling image "{image}"', container.name)
        container.schedule("pulled", context.now + _pull_time(image, context))


def _pull_time(image: str, context: NodeContext) -> float:
    return 0.05 if context.has_image(image) else context.pace.pull_time(images.size_of(image))


def _finish_pull(
    run: PodRun, container: ContainerRun, spec: Object, pod: Object, context: NodeContext
) -> Iterator[PodEvent]:
    image = spec["image"]
    if problem := images.pull_problem(image):
        container.pulls += 1
        container.set_waiting("ErrImagePull", problem)
        container.schedule("refused", context.now + context.pace.short_delay)
        yield PodEvent("Failed", f'Failed to pull image "{image}": {problem}', container.name, "Warning")
        yield PodEvent("Failed", "Error: ErrImagePull", container.name, "Warning")
        return
    took = f"{_pull_time(image, context) * 1000:.0f}ms"
    size = images.size_of(image)
    text = f'Successfully pulled image "{image}" in {took} ({took} including waiting). Image size: {size} bytes.'
    context.add_image(image)
    container.digest = context.digest_of(image, pulls=True)
    container.schedule("start", context.now + context.pace.start)
    yield PodEvent("Pulled", text, container.name)


def _back_off_pull(
    run: PodRun, container: ContainerRun, spec: Object, pod: Object, context: NodeContext
) -> Iterator[PodEvent]:
    text = f'Back-off pulling image "{spec["image"]}"'
    container.set_waiting("ImagePullBackOff", f"{text}: ErrImagePull: {images.pull_problem(spec['image'])}")
    container.schedule("pull", context.now + back_off(container.pulls) * context.pace.time_scale)
    yield PodEvent("BackOff", text, container.name)
    yield PodEvent("Failed", "Error: ImagePullBackOff", container.name, "Warning")


def _start(run: PodRun, container: ContainerRun, spec: Object, pod: Object, context: NodeContext) -> Iterator[PodEvent]:
    yield PodEvent("Created", f"Created container: {container.name}", container.name)
    yield PodEvent("Started", f"Started container {container.name}", container.name)
    if container.end is not None:
        container.last, container.end = container.end, None
        container.attempt += 1
    container.state, container.reason, container.message = "running", "", ""
    container.started, container.pulls, container.failures, container.ready = context.now, 0, 0, False
    once = pod["spec"].get("restartPolicy", "Always") != "Always"
    seconds, container.exit_code = images.lifetime(spec, once=once, init=container.kind == "init")
    container.exit_reason, container.given = "", None
    if (status := context.crash(run.key)) is not None:
        seconds, container.exit_code, container.exit_reason = context.pace.short_delay, status, crash_reason(status)
    container.exits = context.now + max(seconds, context.pace.start)
    is_probed = container.kind not in _UNPROBED and status is None
    container.probes = context.now + delay(spec) * context.pace.time_scale if is_probed else NEVER
    if container.kind == "sidecar":
        _start_next(run, context)


_UNPROBED = ("init", "ephemeral")


def _back_off_restart(
    run: PodRun, container: ContainerRun, spec: Object, pod: Object, context: NodeContext
) -> Iterator[PodEvent]:
    """Delay the restart of a container that ended again; the delay grows each time."""
    wait = back_off(container.crashes - 1) * context.pace.time_scale
    where = f"container={container.name} pod={run.key[1]}_{run.key[0]}({run.uid})"
    container.set_waiting("CrashLoopBackOff", f"back-off {wait:g}s restarting failed {where}")
    container.schedule("pull", context.now + wait)
    namespace, name = run.key
    text = f"Back-off restarting failed container {container.name} in pod {name}_{namespace}({run.uid})"
    yield PodEvent("BackOff", text, container.name, "Warning")


_Handler = Callable[[PodRun, ContainerRun, Object, Object, NodeContext], Iterator[PodEvent]]
_STEPS: dict[str, _Handler] = {
    "pull": _pull,
    "pulled": _finish_pull,
    "refused": _back_off_pull,
    "start": _start,
    "again": _back_off_restart,
}


def back_off(times: int) -> float:
    """The back-off in real seconds after this many failures: 10 at first, doubled each time, at most 300."""
    return min(BACK_OFF_MAX, BACK_OFF_FIRST * 2.0 ** max(0, times - 1))


def _probe(run: PodRun, container: ContainerRun, spec: Object, context: NodeContext) -> Iterator[PodEvent]:
    result = readiness(spec, run.ip)
    container.ready, container.probes = result.passed, NEVER
    if not result.passed:
        container.probes = context.now + period(spec) * context.pace.time_scale
        yield PodEvent("Unhealthy", f"Readiness probe failed: {result.output}", container.name, "Warning")
    yield from _check_liveness(container, spec, liveness(spec, run.ip), context)


def _check_liveness(
    container: ContainerRun, spec: Object, result: ProbeResult, context: NodeContext
) -> Iterator[PodEvent]:
    if result.passed:
        return
    container.failures += 1
    container.probes = context.now + period(spec, "livenessProbe") * context.pace.time_scale
    yield PodEvent("Unhealthy", f"Liveness probe failed: {result.output}", container.name, "Warning")
    if container.failures >= spec["livenessProbe"].get("failureThreshold", 3):
        yield PodEvent(
            "Killing", f"Container {container.name} failed liveness probe, will be restarted", container.name
        )
        kill(container, 137, context)


def _exit(run: PodRun, container: ContainerRun, pod: Object, context: NodeContext) -> Iterator[PodEvent]:
    reason = container.exit_reason or ("Error" if container.exit_code else "Completed")
    ran = context.now - container.started
    container.end = Ended(container.exit_code, reason, container.started, context.now, container.attempt)
    container.state, container.reason, container.message, container.ready = "ended", reason, "", False
    container.exits = container.probes = container.due = NEVER
    container.crashes = 1 if ran > BACK_OFF_RESET * context.pace.time_scale else container.crashes + 1
    if _should_restart(container, pod):
        soon = container.crashes == 1
        container.schedule("pull" if soon else "again", context.now + context.pace.short_delay)
    elif container.kind == "init" and container.succeeded:
        _start_next(run, context)
    yield from ()


def _should_restart(container: ContainerRun, pod: Object) -> bool:
    policy = pod["spec"].get("restartPolicy", "Always")
    if container.kind in ("sidecar", "ephemeral"):
        return container.kind == "sidecar"
    if container.kind == "init" or policy == "OnFailure":
        return policy != "Never" and container.exit_code != 0
    return bool(policy == "Always")
