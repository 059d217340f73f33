"""The status of an environment, as shown by the console and `status --json`."""

from __future__ import annotations

from dataclasses import field
from typing import Literal

from core.model.schema.role import HasRoles, Role
from core.support.lazy_dataclasses import dataclass

Truth = Literal["True", "False", "Unknown"]
Health = Literal["well", "degraded", "down", "unknown"]

REBOOT_REQUIRED, EMERGENCY_ACCESS, OUT_OF_REACH = NOTICES = "RebootRequired", "EmergencyAccess", "OutOfReach"
"""Conditions that are there only while they are true, and count neither towards `Ready` nor for the health."""

TRAFFIC_ENCRYPTED = "TrafficEncrypted"
"""The condition of a cluster with `wireguard`."""

SERVED, PODS_CONNECTED = "Served", "PodsConnected"
"""The conditions for what requests get on the way of visitors, and packets between pods; without these, they lack."""


@dataclass(frozen=True, slots=True)
class ConditionStatus:
    """A condition, with a one-word reason and a message. `machines` are those that fail it, where it knows them."""

    type: str
    status: Truth
    reason: str = ""
    message: str = ""
    machines: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Impact:
    """The applications, data and services that are lost if a machine fails.

    `restarting` applications have all their replicas there, and start again on another machine; `stopping` ones do not.
    `data` are local volumes and host paths, `addresses` those of published ports that no other machine takes over.
    """

    restarting: tuple[str, ...] = ()
    stopping: tuple[str, ...] = ()
    data: tuple[str, ...] = ()
    api: bool = False
    quorum: bool = False
    addresses: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class NodeStatus(HasRoles):
    """A machine of a cluster; `ready` is its state in Kubernetes, `note` says why it is not ready, or "cordoned".

    `pool` is the name of a worker's pool, empty for the first one. `uid` is that of its Node, empty if unknown.
    `answers` is about SSH, `serves` about a gateway's HAProxy; like `impact`, they are None where that is not known.
    `cordoned` is true if somebody has cordoned it, and not merely one of our updates.
    """

    name: str
    role: Role
    ready: bool
    address: str
    note: str = ""
    pool: str = ""
    uid: str = ""
    extra_roles: tuple[Role, ...] = ()
    answers: bool | None = None
    serves: bool | None = None
    impact: Impact | None = None
    cordoned: bool = False


@dataclass(frozen=True, slots=True)
class PoolStatus:
    """A further pool of workers, with its declared number and its maximum."""

    name: str
    count: int
    max: int


@dataclass(frozen=True, slots=True)
class MemberStatus:
    """An etcd member; a learner cannot vote yet."""

    name: str
    learner: bool
    healthy: bool


@dataclass(frozen=True, slots=True)
class EtcdStatus:
    """The members of a cluster's etcd."""

    members: tuple[MemberStatus, ...] = ()


@dataclass(frozen=True, slots=True)
class InstanceStatus:
    """A Kubernetes pod of a KubernetesPod component; `status` is the status in `kubectl get pods`.

    The last restart was `restarted_seconds` ago, None if there was none or its time is unknown. A container of a
    Docker host has no `uid`. A pod has the `image` of its first container, and is `stuck` if it waits for something
    that does not come, such as a node that fits.
    """

    name: str
    status: str
    ready: bool
    node: str
    restarts: int
    age_seconds: int
    containers: tuple[str, ...] = ()
    restarted_seconds: int | None = None
    uid: str = ""
    stuck: bool = False
    image: str = ""


@dataclass(frozen=True, slots=True)
class ApplicationStatus:
    """An application is `reachable` while it has a ready replica, and each of its ports leads there.

    One of a manifest or a release is a workload of this `kind` in this `namespace`. `served` is what requests
    to its ports have found, and `answer_seconds` the time of the slowest page among them.
    """

    name: str
    reachable: bool
    kind: str = ""
    namespace: str = ""
    served: Health = "unknown"
    answer_seconds: float | None = None


@dataclass(frozen=True, slots=True)
class DataStatus:
    """A "claim", a Docker "volume" or a "host-path"; `machine` is empty if none has it, or that is not known.

    `saved` is the time of its newest backup, None if it is in none. `reason` says why backups leave it out, if they do.
    It `may_be_newer` if the machine that writes its scheduled backups does not answer. An application was
    last started on a copy of it when it was `rehearsed`; that has failed if there is a `rehearsal_problem`.
    """

    kind: str
    name: str
    machine: str = ""
    saved: float | None = None
    reason: str = ""
    may_be_newer: bool = False
    rehearsed: float | None = None
    rehearsal_problem: str = ""


@dataclass(frozen=True, slots=True)
class ObjectFault:
    """A live object that is "down" or "degraded", with the cause in a sentence; of a workload, its worst pod."""

    kind: str
    namespace: str
    name: str
    uid: str
    health: Health
    cause: str


@dataclass(frozen=True, slots=True)
class OtherWorkloads:
    """What a cluster has beside the document: so many `workloads`, and so many objects that are `broken`.

    `faults` are the worst of these. `trouble` says why nothing is known.
    """

    workloads: int = 0
    broken: int = 0
    faults: tuple[ObjectFault, ...] = ()
    trouble: str = ""


@dataclass(frozen=True, slots=True)
class ComponentStatus:
    """A component and its known state; fields that do not apply to its kind are empty.

    `workload` is the kind of the Kubernetes object behind a pod: Deployment, ReplicationController or Pod, and
    `namespace` the namespace of that object. `seen` is None if machines and replicas are current, otherwise the time
    when they were last read, 0 if never. A cluster's first certificate ends at `certificates_end`, in seconds since the
    epoch. A pod is `published` if it has a port for clients outside its cluster. `applications` is empty while
    they cannot be seen; a cluster has its ingress controller there. `data` is then as of the last backup.
    `faults` are those of its objects that no condition covers; like a cluster's `others`, they do not count for the
    health.
    """

    name: str
    kind: str
    conditions: tuple[ConditionStatus, ...] = ()
    version: str = ""
    network: str = ""
    cluster: str = ""
    workload: str = ""
    namespace: str = ""
    workers: int = 0
    workers_max: int = 0
    gateways: int = 0
    gateways_max: int = 0
    replicas: int = 0
    ready_replicas: int = 0
    nodes: tuple[NodeStatus, ...] = ()
    etcd: EtcdStatus = field(default_factory=EtcdStatus)
    instances: tuple[InstanceStatus, ...] = ()
    seen: float | None = None
    certificates_end: float | None = None
    pools: tuple[PoolStatus, ...] = ()
    published: bool = False
    applications: tuple[ApplicationStatus, ...] = ()
    data: tuple[DataStatus, ...] = ()
    faults: tuple[ObjectFault, ...] = ()
    others: OtherWorkloads | None = None


LIVE_RUN = ("deploying", "deleting")
"""The statuses of an environment with a live run."""


@dataclass(frozen=True, slots=True)
class EnvironmentStatus:
    """An environment with its components.

    `status` is one of "new", "pending", "deploying", "ready", "deploy failure", "deleting", "delete failure";
    `deployed` is True once it was deployed, `draft` if the draft differs from the deployed document. `taken` is the
    time of this status, in seconds since the epoch; `trouble` is a message if a part of it could not be read;
    `paused` is true while its run is paused, `protected` while it refuses `destroy` and `abandon`.
    `server` is the URL of the server that holds it, empty for one of this home. `health` is how its components do
    now, with the `cause` unless that is "well"; `conditions` are those that belong to no component.
    """

    environment: str
    status: str
    provider: str
    simulated: bool
    components: tuple[ComponentStatus, ...] = ()
    deployed: bool = False
    draft: bool = False
    taken: float = 0.0
    trouble: str = ""
    paused: bool = False
    protected: bool = False
    server: str = ""
    health: Health = "unknown"
    cause: str = ""
    conditions: tuple[ConditionStatus, ...] = ()


@dataclass(frozen=True, slots=True)
class EndpointStatus:
    """An endpoint of an application, as listed by `endpoints --json`."""

    component: str
    application: str
    address: str
    port: int
    scope: str
    port_scope: str
    container_port: int
    protocol: str
    simulated: bool = False
    path: str = ""


@dataclass(frozen=True, slots=True)
class UsageStatus:
    """The resources that a container on a Docker host uses, as listed by `stats --json`.

    `cpu` is in processors, memory and traffic in bytes; `memory_limit` is that of the machine if the container
    has none.
    """

    component: str
    application: str
    cpu: float
    memory: int
    memory_limit: int
    received: int
    sent: int
    processes: int


@dataclass(frozen=True, slots=True)
class ReportLine:
    """A line in the report of a run; `id` increases, `time` is in seconds since the epoch.

    `target` is the machine or part that it is about, empty for the component as a whole.
    """

    id: int
    time: float
    component: str
    level: str
    text: str
    target: str = ""

    @property
    def about(self) -> str:
        """The most specific subject: the machine, otherwise the component."""
        return self.target or self.component


def strip_name(name: str, text: str) -> str:
    """A report text without its leading name, for places that show the name separately."""
    return text.removeprefix(f"{name}: ")


@dataclass(frozen=True, slots=True)
class DeploymentStatus:
    """A run: its number in the environment, its action and its state; times in seconds since the epoch."""

    number: int
    action: str
    state: str
    started: float
    ended: float | None
    owner: str
