"""One node's kubelet: it maintains its Node and runs the pods that are bound to it."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field, replace
from functools import partial

from core.simulator.filesystem import Files
from core.simulator.kubernetes.kubelet.fleet import Fleet
from core.simulator.kubernetes.kubelet.heartbeat import Heartbeat
from core.simulator.kubernetes.kubelet.lifecycle import (
    PodEvent,
    add_ephemeral,
    advance,
    begin,
    crash_reason,
    kill,
    limit_to_deadline,
    spec_of,
    stop,
)
from core.simulator.kubernetes.kubelet.mounts import Mounts
from core.simulator.kubernetes.kubelet.node import NodeFacts
from core.simulator.kubernetes.kubelet.one_off import carry_out, ending, is_one_off, reads_input
from core.simulator.kubernetes.kubelet.pace import Pace
from core.simulator.kubernetes.kubelet.resume import resume
from core.simulator.kubernetes.kubelet.runs import NEVER, ContainerRun, Given, PodRun, container_id
from core.simulator.kubernetes.kubelet.shell import ContainerContext
from core.simulator.kubernetes.kubelet.status import pod_status
from core.simulator.kubernetes.kubelet.variables import as_started
from core.simulator.kubernetes.kubelet.volumes import anonymous_mounts, mounts_of, set_up_volumes
from core.simulator.kubernetes.objects import ApiError
from core.simulator.kubernetes.pods import FINISHED
from core.simulator.kubernetes.recorder import Recorder
from core.simulator.kubernetes.unstructured import Key, Object, is_terminating, reference


@dataclass(frozen=True, slots=True)
class NodeFaults:
    """The current faults of a node: the exit status of crashing pods, and the factor by which operations are slower.

    `not_ready_reason` is empty if the node is ready. `connected` is false while it cannot reach the API.
    """

    crash: Callable[[str], int | None] = lambda pod: None
    slowness: Callable[[], float] = lambda: 1.0
    not_ready_reason: Callable[[], str] = lambda: ""
    connected: Callable[[], bool] = lambda: True


@dataclass(frozen=True, slots=True)
class RunningContainer:
    """A container as the node's runtime lists it; `created` is in seconds since the epoch."""

    id: str
    name: str
    pod: Key
    uid: str
    attempt: int
    created: float
    image: str


@dataclass(slots=True, eq=False)
class Kubelet:
    """Belongs to its cluster's fleet between `start` and `stop`; when restarted, it resumes its pods.

    `ended` are the ids of containers that were stopped while no kubelet ran. `is_loaded` tells whether the runtime
    has got an image as an archive. `held_digest` and `pull_digest` are the runtime's view of tags.
    """

    fleet: Fleet
    facts: NodeFacts
    faults: NodeFaults = NodeFaults()
    log: Callable[[str], None] = lambda text: None
    disk: Files | None = None
    ended: set[str] = field(default_factory=set)
    is_loaded: Callable[[str], bool] = lambda image: False
    held_digest: Callable[[str], str] = lambda image: ""
    pull_digest: Callable[[str], str] = lambda image: ""
    _unattended: list[RunningContainer] = field(default_factory=list)
    _runs: dict[Key, PodRun] = field(default_factory=dict)
    _images: set[str] = field(default_factory=set)
    _recorder: Recorder = field(init=False)
    _heartbeat: Heartbeat = field(init=False)
    _generation: int = 0
    _running: bool = False

    async def start(self) -> None:
        """Schedule the registration of the node, and return at once."""
        fleet = self.fleet
        self._recorder = Recorder(fleet.objects, fleet.clock, "kubelet", self.facts.name)
        self._heartbeat = Heartbeat(fleet.objects, self.facts, self._recorder, fleet.pace.status, self.log)
        self._generation += 1
        fleet.join(self)
        fleet.call_at(self.now, partial(self._register, self._generation))

    async def stop(self) -> None:
        """Stop the heartbeat; pods keep running."""
        self._generation += 1
        self._unattended, self._running = self.containers(), False
        await self.fleet.leave(self)
        for run in self._runs.values():
            self.fleet.notify(run)
        self._runs.clear()

    def _register(self, generation: int) -> None:
        if generation != self._generation:
            return
        rebooted = self._heartbeat.register()
        self._running = True
        # Pods that have an address come first, so that no new pod gets the same one.
        for key in sorted(self.fleet.bound_pods(self.facts.name), key=self._lacks_address):
            self.run_pod(key, rebooted=rebooted)
        self._unattended = []
        while self.ended:
            self.restart_container(self.ended.pop())
        self._send_heartbeat(generation)

    def _lacks_address(self, key: Key) -> bool:
        pod = self.fleet.objects.get("pods", *key) or {}
        return not (pod.get("status") or {}).get("podIP")

    def _send_heartbeat(self, generation: int) -> None:
        if generation == self._generation and not self.faults.connected():
            self.fleet.call_at(self.now + self.pace.sync, partial(self._send_heartbeat, generation))
            return
        reason = self.faults.not_ready_reason() if generation == self._generation else ""
        if generation == self._generation and self._heartbeat.send(reason, self._images, self.now):
            pause = self.pace.sync if reason else self.pace.lease
            self.fleet.call_at(self.now + pause, partial(self._send_heartbeat, generation))

    # ── Context for the pods' lifecycles ──

    @property
    def now(self) -> float:
        """Seconds since the epoch."""
        return self.fleet.clock()

    @property
    def pace(self) -> Pace:
        """The current durations of operations on this node."""
        factor, pace = self.faults.slowness(), self.fleet.pace
        if factor == 1.0:
            return pace
        slow = {
            name: getattr(pace, name) * factor for name in ("sandbox", "pull", "pull_per_gigabyte", "start", "stop")
        }
        return replace(pace, **slow)

    def has_image(self, image: str) -> bool:
        """Whether the node has the image already."""
        return image in self._images or self.is_loaded(image) or bool(self.held_digest(image))

    def add_image(self, image: str) -> None:
        """Record that the image was pulled."""
        self._images.add(image)

    def digest_of(self, image: str, *, pulls: bool) -> str:
        """The image by its digest, as the node has it, or gets it if it `pulls`; empty if it has none."""
        return self.pull_digest(image) if pulls else self.held_digest(image)

    def crash(self, pod: Key) -> int | None:
        """The exit status with which this pod's containers crash; None if they do not."""
        return self.faults.crash(pod[1])

    def volume_problem(self, pod: Object) -> str:
        """Set up the pod's volumes; returns why that fails, or nothing."""
        return set_up_volumes(pod, self.fleet.objects, self.disk)

    # ── Pods ──

    def check_all_pods(self) -> None:
        """Check all pods of the node: some may have been created, deleted or marked for deletion."""
        for run in list(self._runs.values()):
            pod = self.fleet.objects.get("pods", *run.key)
            if pod is None or pod["metadata"]["uid"] != run.uid:
                self.forget(run)
            elif is_terminating(pod):
                self.terminate(run)
        for key in self.fleet.bound_pods(self.facts.name):
            self.run_pod(key)

    def run_pod(self, key: Key, *, rebooted: bool = False) -> None:
        """Run a pod that is bound to this node, or resume it if it ran before."""
        pod = self.fleet.objects.get("pods", *key) if self._running and key not in self._runs else None
        if pod is None:
            return
        status: Object = pod.get("status") or {}
        if address := status.get("podIP"):
            self._add_run(resume(pod, self.facts.name, address, self, rebooted=rebooted), pod)
        elif status.get("phase") not in FINISHED:
            self._add_run(begin(pod, self.facts.name, self._address(pod), self), pod)

    def add_containers(self, run: PodRun) -> None:
        """Start the ephemeral containers that were added to a pod."""
        pod = self.fleet.objects.get("pods", *run.key)
        if pod is not None and run.stage == "running" and add_ephemeral(run, pod, self):
            self._schedule(run)

    def terminate(self, run: PodRun) -> None:
        """Terminate a pod."""
        pod = self.fleet.objects.get("pods", *run.key)
        if pod is not None:
            self._record_events(pod, stop(run, self))
            self._schedule(run)

    def forget(self, run: PodRun) -> None:
        """Forget a deleted pod and free its address."""
        if self._runs.get(run.key) is run:
            del self._runs[run.key]
        if run.ip != self.facts.address:
            self.fleet.network.release(run.ip)
        run.serial += 1
        self.fleet.remove_run(run)

    def containers(self) -> list[RunningContainer]:
        """The running containers of the node, which outlive their kubelet."""
        if not self._running:
            return [container for container in self._unattended if container.id not in self.ended]
        return [
            self._describe_container(run, container)
            for run in self._runs.values()
            for container in run.containers
            if container.state == "running"
        ]

    def mounted_by(self, container: RunningContainer) -> tuple[dict[str, str], dict[str, str]]:
        """The directories of the node that a container mounts, by their paths: the pod's, and the anonymous ones."""
        if (pod := self.fleet.objects.get("pods", *container.pod)) is None:
            return {}, {}
        spec = spec_of(pod, container.name)
        declared = {mount.target: mount.directory.rstrip("/") for mount in mounts_of(pod, spec, self.fleet.objects)}
        return declared, {mount.target: mount.directory for mount in anonymous_mounts(spec, container.id)}

    def end_container(self, run: PodRun, container: ContainerRun, exit_code: int) -> None:
        """End a container whose main process was ended from inside."""
        kill(container, exit_code, self)
        self._schedule(run)

    def restart_container(self, id: str, exit_code: int = 0) -> bool:
        """Stop a container by its id, as `crictl stop` does; False if no running container has this id.

        The kubelet starts it again if its pod's restart policy requires it.
        """
        if not self._running and any(container.id == id for container in self.containers()):
            self.ended.add(id)
            return True
        for run in self._runs.values():
            for container in run.containers:
                if container.state == "running" and container_id(run.uid, container.name, container.attempt).startswith(
                    id
                ):
                    kill(container, exit_code, self)
                    self._schedule(run)
                    return True
        return False

    def apply_faults(self) -> None:
        """Apply changed faults: containers that have to crash do so now."""
        for run in list(self._runs.values()):
            running = [container for container in run.containers if container.state == "running"]
            if running and (status := self.crash(run.key)) is not None:
                for container in running:
                    kill(container, status, self, crash_reason(status))
                self._schedule(run)

    def _address(self, pod: Object) -> str:
        if pod["spec"].get("hostNetwork"):
            return self.facts.address
        return self.fleet.network.allocate(self.facts.name)

    def _add_run(self, run: PodRun, pod: Object) -> None:
        if run.ip != self.facts.address:
            self.fleet.network.claim(self.facts.name, run.ip)
        self._runs[run.key] = run
        self.fleet.add_run(self, run)
        if is_terminating(pod):
            self.terminate(run)
        else:
            self._update_status(run, pod)
            self._schedule(run)

    def _schedule(self, run: PodRun) -> None:
        run.serial += 1
        serial = run.serial
        if run.next < NEVER:
            self.fleet.call_at(run.next, partial(self._advance, run, serial))

    def _advance(self, run: PodRun, serial: int) -> None:
        if serial != run.serial or self._runs.get(run.key) is not run:
            return
        pod = self.fleet.objects.get("pods", *run.key)
        if pod is None or pod["metadata"]["uid"] != run.uid:
            self.forget(run)
            return
        self._record_events(pod, advance(run, pod, self))
        if run.stage == "done":
            self._finish(run)
            return
        self._begin_containers(run, pod)
        self._begin_work(run, pod)
        limit_to_deadline(run, pod, self)
        self._update_status(run, pod)
        self._schedule(run)

    def _begin_containers(self, run: PodRun, pod: Object) -> None:
        """Give their variables to the containers that have just started, and run the entry points of databases."""
        for container in run.containers:
            if container.state == "running" and container.given is None and _has_inputs(pod, container.name):
                context = self.context_of(run, pod, container.name)
                container.given = Given(context.container, context.single_files())
                if context.server and not is_one_off(pod["metadata"].get("labels")):
                    context.server.initialize()

    def _begin_work(self, run: PodRun, pod: Object) -> None:
        """Carry out the command of a job that has just started."""
        is_job = is_one_off(pod["metadata"].get("labels")) and self.crash(run.key) is None
        for container in run.containers if is_job else ():
            if container.kind == "main" and container.state == "running" and container.output is None:
                context = self.context_of(run, pod, container.name)
                result = None if reads_input(context.container) else carry_out(context)
                container.output = result.out if result else ""
                seconds, container.exit_code = ending(context.container, result.status if result else None)
                container.exits = container.started + max(seconds, self.pace.start)

    def context_of(self, run: PodRun, pod: Object, container: str) -> ContainerContext:
        """The surroundings of a container's commands."""
        spec, objects = spec_of(pod, container), self.fleet.objects
        attempt = next((each.attempt for each in run.containers if each.name == container), 0)
        anonymous = anonymous_mounts(spec, container_id(run.uid, container, attempt))
        mounts = Mounts(self.disk, [*mounts_of(pod, spec, objects), *anonymous])
        inputs = next((each.given for each in run.containers if each.name == container), None)
        spec, files = (inputs.container, inputs.files) if inputs else (as_started(pod, spec, objects), {})
        return ContainerContext(pod, spec, run.ip, objects, self.fleet.clock, mounts=mounts, fixed_files=files)

    def apply_deadline(self, run: PodRun) -> None:
        """Follow a pod's deadline, which may have been shortened."""
        if (pod := self.fleet.objects.get("pods", *run.key)) is not None:
            limit_to_deadline(run, pod, self)
            self._schedule(run)

    def _finish(self, run: PodRun) -> None:
        """Delete the pod's object after all containers have ended."""
        self.forget(run)
        try:
            self.fleet.objects.delete("pods", *run.key, grace=0)
        except ApiError as error:
            if error.status != 404:
                raise

    def _update_status(self, run: PodRun, pod: Object) -> None:
        status = pod_status(run, pod, self.facts.address, self.now)
        if status != pod.get("status"):
            self.fleet.objects.update_status("pods", *run.key, status)
        self.fleet.notify(run)

    def _record_events(self, pod: Object, events: list[PodEvent]) -> None:
        for event in events:
            involved_object = reference("pods", pod)
            involved_object |= {"fieldPath": f"spec.containers{{{event.container}}}"} if event.container else {}
            self._recorder.record(involved_object, event.reason, event.message, event.type)

    def _describe_container(self, run: PodRun, container: ContainerRun) -> RunningContainer:
        pod = self.fleet.objects.get("pods", *run.key)
        image = spec_of(pod, container.name)["image"] if pod is not None else ""
        id = container_id(run.uid, container.name, container.attempt)
        return RunningContainer(id, container.name, run.key, run.uid, container.attempt, container.started, image)


def _has_inputs(pod: Object, container: str) -> bool:
    spec = spec_of(pod, container)
    return any(spec.get(part) for part in ("env", "envFrom", "volumeMounts"))
