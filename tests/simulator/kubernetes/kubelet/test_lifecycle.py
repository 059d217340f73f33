"""Tests of a pod's lifecycle on its node, with a clock that the test controls."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any

import pytest

from core.simulator.kubernetes.kubelet.lifecycle import PodEvent, advance, begin, kill, stop
from core.simulator.kubernetes.kubelet.pace import Pace
from core.simulator.kubernetes.kubelet.resume import resume
from core.simulator.kubernetes.kubelet.runs import NEVER, PodRun
from core.simulator.kubernetes.kubelet.status import pod_status
from core.simulator.kubernetes.unstructured import Key, Object, has_condition
from tests.simulator.kubernetes.builders import NOW, meta, template


@dataclass
class Node:
    """A node context with a clock that the test controls."""

    now: float = NOW
    pace: Pace = field(default_factory=Pace)
    images: set[str] = field(default_factory=set)
    crashing: int | None = None
    trouble: str = ""

    def has_image(self, image: str) -> bool:
        return image in self.images

    def add_image(self, image: str) -> None:
        self.images.add(image)

    def digest_of(self, image: str, *, pulls: bool) -> str:
        return ""

    def crash(self, pod: Key) -> int | None:
        return self.crashing

    def volume_problem(self, pod: Object) -> str:
        return self.trouble


class Life:
    """A pod that the test advances step by step; `events` are its events so far."""

    def __init__(self, node: Node | None = None, **spec: Any) -> None:
        self.node = node or Node()
        self.pod = {"metadata": meta("web"), "spec": template(**spec)["spec"], "status": {}}
        self.run = begin(self.pod, "kube-2", "10.244.0.1", self.node)
        self.events: list[PodEvent] = []
        self.update_status()

    def update_status(self) -> None:
        self.pod["status"] = pod_status(self.run, self.pod, "10.0.0.2", self.node.now)

    def step(self, times: int = 1) -> None:
        """Advance to the time of the next event."""
        for _ in range(times):
            self.node.now = self.run.next
            self.events += advance(self.run, self.pod, self.node)
            self.update_status()

    def until(self, state: str) -> None:
        """Advance until a container has this state."""
        for _ in range(50):
            if state in self.states:
                return
            self.step()
        raise AssertionError(f"never {state}, but {self.states}")

    @property
    def states(self) -> list[str]:
        """The state of each container: its reason, or "running"."""
        statuses = self.pod["status"].get("initContainerStatuses", []) + self.pod["status"]["containerStatuses"]
        return [next((v.get("reason", "running") for v in status["state"].values()), "") for status in statuses]

    @property
    def reasons(self) -> list[str]:
        return [event.reason for event in self.events]

    @property
    def phase(self) -> str:
        return str(self.pod["status"]["phase"])

    @property
    def main(self) -> Object:
        status: Object = self.pod["status"]["containerStatuses"][0]
        return status

    def settle(self, seconds: float = 1.0) -> None:
        """Advance through all events within this many seconds."""
        end = self.node.now + seconds
        while self.run.next <= end:
            self.step()


def test_from_creating_to_ready() -> None:
    life = Life()
    assert (life.phase, life.states) == ("Pending", ["ContainerCreating"])
    assert "podIP" not in life.pod["status"]
    life.settle()
    assert (life.phase, life.states, life.run.next) == ("Running", ["running"], NEVER)
    assert life.reasons == ["Pulling", "Pulled", "Created", "Started"]
    assert life.pod["status"]["podIP"] == "10.244.0.1"
    assert has_condition(life.pod, "Ready")
    assert life.main["containerID"].startswith("containerd://")


def test_present_image_is_not_pulled_again() -> None:
    node = Node(images={"nginx:1.29"})
    life = Life(node)
    life.settle()
    assert life.reasons == ["Pulled", "Created", "Started"]


@pytest.mark.parametrize("image", ["nginx:does-not-exist", "no-such-registry.example.org/nginx:1"])
def test_pull_of_a_missing_image_backs_off(image: str) -> None:
    life = Life(image=image)
    life.until("ErrImagePull")
    life.until("ImagePullBackOff")
    assert life.phase == "Pending"
    assert life.reasons.count("Failed") == 3
    before = life.run.next - life.node.now
    life.step(2)
    life.until("ImagePullBackOff")
    assert life.run.next - life.node.now == pytest.approx(2 * before)


def test_invalid_image_reference_is_reported() -> None:
    life = Life(image="Nginx:Latest:1")
    life.until("InvalidImageName")
    assert "couldn't parse image name" in life.main["state"]["waiting"]["message"]


def test_crashing_container_restarts_with_growing_back_off() -> None:
    life = Life(container={"command": ["false"]})
    life.until("Error")
    assert life.main["restartCount"] == 0
    life.until("running")
    assert life.main["restartCount"] == 1
    waits = []
    for _ in range(3):
        life.until("CrashLoopBackOff")
        waits.append(life.run.next - life.node.now)
        life.until("running")
    assert waits == pytest.approx([1.0, 2.0, 4.0])
    assert life.phase == "Running"
    assert "BackOff" in life.reasons
    assert life.main["lastState"]["terminated"]["exitCode"] == 1


def test_exit_status_137_means_out_of_memory() -> None:
    life = Life(Node(crashing=137))
    life.until("OOMKilled")
    life.node.crashing = None
    life.until("running")
    life.settle()
    assert has_condition(life.pod, "Ready")
    assert life.main["lastState"]["terminated"]["reason"] == "OOMKilled"


def test_init_containers_run_in_order() -> None:
    inits = [{"name": name, "image": "busybox:1"} for name in ("first", "second")]
    life = Life(initContainers=inits)
    assert life.states == ["PodInitializing"] * 3
    life.until("running")
    assert life.states == ["running", "PodInitializing", "PodInitializing"]
    assert not has_condition(life.pod, "Initialized")
    life.settle(5)
    assert life.states == ["Completed", "Completed", "running"]
    assert has_condition(life.pod, "Initialized")


@pytest.mark.parametrize("code", [0, 1])
def test_an_init_container_holds_the_pod_back_across_a_restart_of_the_kubelet(code: int) -> None:
    life = Life(initContainers=[{"name": "wait", "image": "busybox:1", "command": ["sh", "-c", f"exit {code}"]}])
    life.until("running")
    assert not has_condition(life.pod, "Initialized")
    life.run = resume(life.pod, "kube-2", "10.244.0.1", life.node, rebooted=False)
    life.settle(5)
    assert life.states[1] == ("PodInitializing" if code else "running")


def test_sidecar_starts_first_and_keeps_running() -> None:
    life = Life(initContainers=[{"name": "side", "image": "nginx:1", "restartPolicy": "Always"}])
    life.settle()
    assert life.states == ["running", "running"]
    assert has_condition(life.pod, "Ready")


@pytest.mark.parametrize(("command", "phase"), [("true", "Succeeded"), ("false", "Failed"), ("exit 3", "Failed")])
def test_a_pod_that_is_not_restarted_ends(command: str, phase: str) -> None:
    life = Life(restartPolicy="Never", container={"command": ["sh", "-c", command]})
    life.settle()
    assert (life.phase, life.run.next) == (phase, NEVER)
    assert not has_condition(life.pod, "Ready")


def test_readiness_probe_fails_until_its_port_is_open() -> None:
    probe = {"httpGet": {"port": 81, "path": "/"}, "periodSeconds": 1}
    life = Life(container={"readinessProbe": probe})
    life.until("running")
    life.step(2)
    assert not has_condition(life.pod, "Ready")
    assert any("connection refused" in event.message for event in life.events)
    probe["httpGet"] = {"port": 80, "path": "/"}
    life.step()
    assert has_condition(life.pod, "Ready")


def test_initial_delay_of_a_probe_is_shortened() -> None:
    life = Life(container={"readinessProbe": {"tcpSocket": {"port": 80}, "initialDelaySeconds": 20}})
    life.until("running")
    assert life.run.next - life.node.now == pytest.approx(2.0)
    life.step()
    assert has_condition(life.pod, "Ready")


def test_a_container_that_fails_its_liveness_probe_is_restarted() -> None:
    life = Life(container={"livenessProbe": {"tcpSocket": {"port": 81}, "failureThreshold": 2, "periodSeconds": 1}})
    life.until("running")
    life.until("Error")
    assert life.reasons.count("Unhealthy") == 2


def test_pod_waits_for_missing_volumes() -> None:
    node = Node(trouble='MountVolume.SetUp failed for volume "c" : configmap "c" not found')
    life = Life(node)
    life.step()
    assert (life.states, life.reasons) == (["ContainerCreating"], ["FailedMount"])
    node.trouble = ""
    life.settle(3)
    assert life.states == ["running"]


def test_pod_terminates() -> None:
    life = Life()
    life.settle()
    assert [event.reason for event in stop(life.run, life.node)] == ["Killing"]
    assert stop(life.run, life.node) == []
    life.step()
    assert life.run.stage == "done"


def test_container_stopped_in_the_runtime_restarts_with_a_new_id() -> None:
    life = Life()
    life.settle()
    before = life.main["containerID"]
    kill(life.run.containers[0], 0, life.node)
    life.settle()
    assert life.states == ["running"]
    assert (life.main["restartCount"], life.main["containerID"] != before) == (1, True)


def again(life: Life, *, rebooted: bool) -> PodRun:
    life.run = resume(life.pod, "kube-2", "10.244.0.1", life.node, rebooted=rebooted)
    return life.run


def test_restarted_kubelet_resumes_running_pods() -> None:
    life = Life()
    life.settle()
    before = life.pod["status"]
    assert again(life, rebooted=False).next == NEVER
    life.update_status()
    assert life.pod["status"] == before


def test_containers_restart_after_a_reboot() -> None:
    life = Life()
    life.settle()
    again(life, rebooted=True)
    life.settle()
    assert (life.states, life.main["restartCount"]) == (["running"], 1)


def test_restarted_kubelet_resumes_a_back_off() -> None:
    life = Life(container={"command": ["false"]})
    life.until("CrashLoopBackOff")
    again(life, rebooted=False)
    life.until("running")
    assert life.main["restartCount"] == 2
