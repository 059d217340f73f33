"""Pods and their containers."""

from __future__ import annotations

from datetime import datetime

from core.kube.rows.common import Amounts, Condition, Metadata, Part


class Waiting(Part, frozen=True):
    """Why a container is waiting."""

    reason: str = ""
    message: str = ""


class Running(Part, frozen=True):
    """When a container was started."""

    started_at: datetime | None = None


class Terminated(Part, frozen=True):
    """How a container ended."""

    exit_code: int = 0
    signal: int = 0
    reason: str = ""
    message: str = ""
    container_id: str = ""
    started_at: datetime | None = None
    finished_at: datetime | None = None


class ContainerState(Part, frozen=True):
    """The state of a container; at most one of the three fields is set."""

    waiting: Waiting | None = None
    running: Running | None = None
    terminated: Terminated | None = None


class ContainerStatus(Part, frozen=True):
    """The status of a container, as reported by the kubelet; `container_id` is "runtime://id"."""

    name: str
    ready: bool = False
    started: bool | None = None
    restart_count: int = 0
    image: str = ""
    image_id: str = ""
    container_id: str = ""
    state: ContainerState = ContainerState()
    last_state: ContainerState = ContainerState()


class Resources(Part, frozen=True):
    """What a container requests, and what it may use at most."""

    requests: Amounts = Amounts()
    limits: Amounts = Amounts()


class Container(Part, frozen=True):
    """The specification of a container."""

    name: str
    image: str = ""
    restart_policy: str = ""
    resources: Resources = Resources()


class Volume(Part, frozen=True):
    """A volume of a pod; only the source that is lost with the pod is decoded."""

    name: str
    empty_dir: dict[str, object] | None = None


class ClaimSource(Part, frozen=True):
    claim_name: str = ""


class ClaimVolume(Volume, frozen=True):
    persistent_volume_claim: ClaimSource | None = None


class PodSpec(Part, frozen=True):
    """The specification of a pod; its own `resources` replace the sums of its containers."""

    node_name: str = ""
    containers: tuple[Container, ...] = ()
    init_containers: tuple[Container, ...] = ()
    ephemeral_containers: tuple[Container, ...] = ()
    volumes: tuple[Volume, ...] = ()
    host_network: bool = False
    resources: Resources = Resources()


class PodStatus(Part, frozen=True):
    """The status of a pod."""

    phase: str = ""
    reason: str = ""
    message: str = ""
    pod_ip: str = ""
    host_ip: str = ""
    conditions: tuple[Condition, ...] = ()
    container_statuses: tuple[ContainerStatus, ...] = ()
    init_container_statuses: tuple[ContainerStatus, ...] = ()
    ephemeral_container_statuses: tuple[ContainerStatus, ...] = ()

    @property
    def restarts(self) -> int:
        """How often its main containers were restarted."""
        return sum(status.restart_count for status in self.container_statuses)

    def of_container(self, name: str) -> ContainerStatus | None:
        """The status of a container of any sort, None until the kubelet reports it."""
        statuses = (*self.container_statuses, *self.init_container_statuses, *self.ephemeral_container_statuses)
        return next((status for status in statuses if status.name == name), None)


class PodRow(Part, frozen=True):
    """A pod."""

    metadata: Metadata
    spec: PodSpec = PodSpec()
    status: PodStatus = PodStatus()
