"""The state that a kubelet keeps for each pod; small, because there may be thousands of pods."""

from __future__ import annotations

import hashlib
import math
from dataclasses import dataclass, field
from typing import Literal

from core.simulator.kubernetes.unstructured import Key, Object

NEVER = math.inf

Kind = Literal["init", "sidecar", "main", "ephemeral"]
State = Literal["waiting", "running", "ended"]
Step = Literal["", "pull", "pulled", "refused", "start", "again"]
Stage = Literal["sandbox", "running", "stopping", "done"]


@dataclass(frozen=True, slots=True)
class Ended:
    """How a run of a container ended; times in seconds since the epoch."""

    exit_code: int
    reason: str
    started: float
    finished: float
    attempt: int


@dataclass(frozen=True, slots=True)
class Given:
    """The specification and the files that a container has got at its start; later changes of Secrets pass it by."""

    container: Object
    files: dict[str, str]


@dataclass(slots=True)
class ContainerRun:
    """The state of a container: its current run, how earlier runs ended, and its next step.

    `due` is the time of the next `step`; `exits` and `probes` are the times of the process's end and the next probe.
    """

    name: str
    kind: Kind = "main"
    state: State = "waiting"
    reason: str = "ContainerCreating"
    message: str = ""
    attempt: int = 0
    started: float = 0.0
    ready: bool = False
    end: Ended | None = None
    last: Ended | None = None
    step: Step = ""
    due: float = NEVER
    exits: float = NEVER
    exit_code: int = 0
    exit_reason: str = ""
    probes: float = NEVER
    failures: int = 0
    pulls: int = 0
    digest: str = ""
    """Its image as "REGISTRY/REPOSITORY@DIGEST", if that has a digest."""
    crashes: int = 0
    output: str | None = None
    """What the command of a job has printed."""
    given: Given | None = None

    @property
    def next(self) -> float:
        """The time of its next event."""
        return min(self.due, self.exits, self.probes)

    @property
    def succeeded(self) -> bool:
        """Whether its last run ended successfully."""
        return self.state == "ended" and self.end is not None and self.end.exit_code == 0

    def set_waiting(self, reason: str, message: str = "") -> None:
        """Set the state to waiting, with the reason."""
        self.state, self.reason, self.message, self.ready = "waiting", reason, message, False

    def schedule(self, step: Step, due: float) -> None:
        """Schedule the next step."""
        self.step, self.due = step, due


@dataclass(slots=True)
class PodRun:
    """The state of a pod on a node; timer queue entries with an older `serial` are outdated."""

    key: Key
    uid: str
    node: str
    ip: str
    began: float
    stage: Stage = "sandbox"
    due: float = NEVER
    containers: list[ContainerRun] = field(default_factory=list)
    serial: int = 0
    volume_problem: str = ""

    @property
    def next(self) -> float:
        """The time of its next event."""
        return min([self.due, *(container.next for container in self.containers)])

    def container(self, name: str) -> ContainerRun | None:
        """Find a container by its name."""
        return next((container for container in self.containers if container.name == name), None)


def container_id(uid: str, name: str, attempt: int) -> str:
    """The runtime's id of one run of a container, without the "containerd://" prefix."""
    return hashlib.sha256(f"{uid}/{name}/{attempt}".encode()).hexdigest()
