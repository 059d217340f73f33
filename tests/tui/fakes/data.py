"""A small landscape: a ready lab, and environments that are unreachable, never deployed or failed."""

from __future__ import annotations

from typing import Literal

from core.api.home.runs import PlanChange, PlanStep, Preview, Quorum, RunRecord, StepRecord
from core.api.logs import LogRecord, LogSource, RecordKind
from core.api.objects import ClusterRef
from core.api.status import (
    ComponentStatus,
    ConditionStatus,
    DeploymentStatus,
    EndpointStatus,
    EnvironmentStatus,
    EtcdStatus,
    InstanceStatus,
    MemberStatus,
    NodeStatus,
    ReportLine,
)
from core.engine.events import (
    ApplyStarted,
    Event,
    Outcome,
    RunStarted,
    StageStarted,
    StepFinished,
    StepInfo,
    StepReported,
    StepStarted,
)
from core.model.ports.opening import Opening
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.live import FakeLive
from tests.tui.fakes.runs import FakeRuns

NOON = 1_790_160_000.0
"""The time of every status, in seconds since the epoch."""


def condition(type: str, message: str, reason: str = "Probed", status: bool = True) -> ConditionStatus:
    """A condition with status True or False."""
    return ConditionStatus(type, "True" if status else "False", reason, message)


def alpha(workers: int = 3, gateways: int = 1) -> ComponentStatus:
    """A cluster with a control plane, three of at most five workers and one of at most two gateways."""
    nodes = [NodeStatus("kube-1", "control-plane", True, "10.7.0.11")]
    nodes += [NodeStatus(f"kube-{n}", "worker", True, f"10.7.0.1{n}") for n in range(2, 2 + workers)]
    nodes += [NodeStatus(f"gateway-{n}", "gateway", True, f"10.7.0.2{n}") for n in range(1, 1 + gateways)]
    return ComponentStatus(
        "alpha",
        "KubernetesCluster",
        conditions=(
            condition("Ready", "all 7 conditions hold", "AllConditionsHold"),
            condition("EtcdHealthy", "3 voters, tolerates the loss of 1, leader kube-1", "Quorum"),
            condition("WorkersReady", "3 of 3 workers are Ready", "Registered"),
            condition("NetworkReady", "calico 3.31.7 runs on 5 of 5 nodes", "Routed"),
            condition("DnsReady", "cluster.local answers in 2 ms", "Answered"),
            condition("SystemPodsRunning", "11 of 11 pods of kube-system run", "Running"),
            condition("GatewaysServing", "gateway-1 serves 6 services, last reload 11:59:10", "Served"),
        ),
        version="1.36.4",
        network="calico",
        workers=workers,
        workers_max=5,
        gateways=gateways,
        gateways_max=2,
        nodes=tuple(nodes),
        etcd=EtcdStatus(tuple(MemberStatus(f"kube-{n}", False, True) for n in (1, 2, 3))),
    )


def web(replicas: int = 2) -> ComponentStatus:
    """A pod with its replicas on kube-2 and kube-3."""
    return ComponentStatus(
        "web",
        "KubernetesPod",
        conditions=(condition("Available", f"{replicas} of {replicas} replicas are available", "Rolled"),),
        cluster="alpha",
        namespace="default",
        workload="Deployment",
        replicas=replicas,
        ready_replicas=replicas,
        instances=tuple(
            InstanceStatus(f"web-6c9f7d4b5-{tail}", "Running", True, node, 0, 260, ("site",))
            for tail, node in zip(("x2kqp", "k8wzn")[:replicas], ("kube-2", "kube-3"), strict=False)
        ),
    )


def jobs() -> ComponentStatus:
    """A pod with a crashing replica."""
    return ComponentStatus(
        "queue",
        "KubernetesPod",
        conditions=(condition("Available", "queue-0 restarts: OOMKilled", "Crashing", False),),
        cluster="alpha",
        namespace="default",
        workload="ReplicationController",
        replicas=1,
        ready_replicas=0,
        instances=(InstanceStatus("queue-7d9c5b-m4rtl", "CrashLoopBackOff", False, "kube-4", 6, 1480, ("broker",)),),
    )


def lab(status: str = "ready", **parts: object) -> EnvironmentStatus:
    """The environment that is deployed on this machine."""
    components = (alpha(**parts), web(), jobs())
    return EnvironmentStatus("lab", status, "simulated", True, components, deployed=status != "new", taken=NOON)


def shop(name: str, status: str) -> EnvironmentStatus:
    """A cloud environment of which only the declaration is known."""
    cluster = ComponentStatus(
        "store", "KubernetesCluster", version="1.35.6", network="flannel", workers=4, workers_max=8, gateways=2,
        gateways_max=2,
    )  # fmt: skip
    return EnvironmentStatus(name, status, "openstack", False, (cluster,), deployed=True, taken=NOON - 190)


ENDPOINTS = [
    EndpointStatus("web", "site", "203.0.113.20", 80, "public", "public", 80, "tcp"),
    EndpointStatus("web", "site", "10.7.0.21", 80, "cloud", "public", 80, "tcp"),
    EndpointStatus("web", "site", "10.32.0.77", 80, "internal", "public", 80, "tcp"),
    EndpointStatus("queue", "broker", "10.7.0.21", 5672, "cloud", "cloud", 5672, "tcp"),
    EndpointStatus("queue", "broker", "10.32.0.91", 5672, "internal", "cloud", 5672, "tcp"),
]

RUN = DeploymentStatus(7, "scale-workers-up", "running", NOON - 21, None, "ada@quay")


def _step_id(target: str, phase: str) -> str:
    phase = {"forget": "forget-endpoints", "remove": "pods/removed"}.get(phase, phase)
    return f"{target}/{phase}" if target in ("alpha", "web", "lab") else f"alpha/{target}/{phase}"


def info(target: str, phase: str, estimate: float | None = 8.0) -> StepInfo:
    """A step of a run."""
    name = _step_id(target, phase)
    return StepInfo(id=name, component=name.partition("/")[0], target=target, phase=phase,
                    title=f"{phase} of {target}", estimate=estimate)  # fmt: skip


_MACHINES = ("kube-1", "kube-5")
_PHASES = {
    "pki": ("alpha",),
    "create": _MACHINES,
    "forget": ("lab",),
    "identity": _MACHINES,
    "ssh": _MACHINES,
    "system": _MACHINES,
    "runtime": _MACHINES,
    "etcd": _MACHINES,
    "etcd-access": ("alpha",),
    "options": ("alpha",),
    "control-plane": ("kube-1",),
    "api": ("alpha",),
    "version": ("alpha",),
    "access": ("alpha",),
    "kubelet": _MACHINES,
    "gateway": ("gateway-1",),
    "dns": ("alpha",),
    "network": _MACHINES,
    "remove": ("alpha",),
    "services": ("web",),
    "claims": ("web",),
    "settings": ("web",),
    "workload": ("web",),
    "ready": ("web", *_MACHINES),
    "calico-settings": ("alpha",),
    "calico": ("alpha",),
    "endpoints": ("web",),
    "published": ("web",),
    "conditions": ("alpha",),
}
"""The phases of a run for a cluster with a pod, and their targets."""

STEPS = tuple(
    info(target, phase, 8.0 if target in _MACHINES else 1.0) for phase, targets in _PHASES.items() for target in targets
)


def told(number: int, ago: float, text: str, level: Literal["info", "warning", "error"] = "info") -> StepReported:
    """A report line about etcd on kube-5."""
    return StepReported(time=NOON - ago, number=number, component="alpha", level=level, text=text,
                        step="alpha/kube-5/etcd", target="kube-5")  # fmt: skip


def finished(target: str, phase: str, outcome: Outcome = "done", text: str = "") -> StepFinished:
    """The event of a finished step."""
    return StepFinished(time=NOON - 5, step=_step_id(target, phase), outcome=outcome, seconds=4.5, text=text)


EVENTS: list[Event] = [
    RunStarted(
        time=RUN.started, environment="lab", deployment=7, action=RUN.action, owner=RUN.owner, host="quay", pid=1
    ),
    StageStarted(time=NOON - 21, stage=1, stages=1, steps=STEPS),
    *(finished("kube-1", phase, "unchanged") for phase, targets in _PHASES.items() if "kube-1" in targets),
    finished("alpha", "pki", "unchanged"),
    finished("lab", "forget", "unchanged"),
    *(finished("kube-5", phase) for phase in ("create", "identity", "ssh", "system", "runtime")),
    StepStarted(time=NOON - 12, step="alpha/kube-5/etcd"),
    ApplyStarted(time=NOON - 11, step="alpha/kube-5/etcd", attempt=1, count=2, changes="join etcd"),
    told(1, 12, "adding as learner; voters 3 → 3, tolerates the loss of 1 throughout"),
    told(2, 9, "calico-node not ready after 5 s, trying again", "warning"),
    told(3, 3, "81 % of the leader's log"),
]

OPENED = (
    Opening("db/postgres", "TCP", 5432, "gateways", "alpha", ("network",), 5432),
    Opening("web/site", "TCP", 443, "ingress", "alpha", ("anywhere",), route="shop.example.org"),
    Opening("Service chat", "UDP", None, "nodes", "alpha", ("anywhere",), 3478),
)

PREVIEW = Preview(
    "lab",
    (
        PlanStep("alpha/kube-5/create", "alpha", "kube-5", "create", "create kube-5", "",
                 (PlanChange("create", "machine kube-5", False, ("+10.7.0.15",)),), 6.0, opens=OPENED),
        PlanStep("alpha/kube-5/etcd", "alpha", "kube-5", "etcd", "etcd on kube-5", "",
                 (PlanChange("create", "file /etc/etcd.conf", False, tuple(f"+line {n}" for n in range(12))),
                  PlanChange("create", "file /etc/key.pem", True, ())), 8.0, opens=()),
        PlanStep("alpha/kube-4/state", "alpha", "kube-4", "kubelet", "kubelet of kube-4", "SSH was refused", (), None,
                 opens=()),
    ),
    (Quorum("alpha", 3, 5, 1, 2, ("kube-5",)),),
    14.0,
    ("1 step could not be looked at: the plan may be longer",),
    True,
)  # fmt: skip

RECORD = RunRecord(
    7,
    "environment: lab\nworkers: 3\n",
    (
        StepRecord("alpha/kube-5/create", "alpha", "kube-5", "create", "done", NOON - 20, 4.5, 1, "create machine"),
        StepRecord("alpha/kube-5/etcd", "alpha", "kube-5", "etcd", "failed", NOON - 12, 9.0, 3, "no space on /var"),
    ),
    (ReportLine(1, NOON - 12, "kube-5", "error", "no space on /var"),),
)

ALPHA = ClusterRef("lab", "alpha")

X2 = LogSource(ALPHA, "default", "web-6c9f7d4b5-x2kqp", "site")
K8 = LogSource(ALPHA, "default", "web-6c9f7d4b5-k8wzn", "site")


def record(source: LogSource, number: int, text: str, kind: RecordKind = "line") -> LogRecord:
    """A log line, written this many seconds after noon."""
    return LogRecord(source, int((NOON + number) * 1e9), text, kind)


LOG = [
    record(X2, 1, "INFO  GET /cart 200 12ms"),
    record(K8, 2, "WARN  upstream timeout after 3000ms order=1182"),
    record(X2, 3, "ERROR no such order: 1182"),
    record(K8, 4, "exit 137, OOMKilled", "restarted"),
    record(K8, 5, '{"level":"info","msg":"listening on :80","port":80}'),
]


def landscape() -> FakeBackend:
    """A fake backend with the whole landscape."""
    statuses = [lab(), shop("shop-prod", "deploy failure"), shop("shop-test", "new")]
    return FakeBackend(
        statuses={status.environment: status for status in statuses},
        endpoint_list={"lab": ENDPOINTS},
        runs=FakeRuns(deployed=[RUN], plan=PREVIEW, happened=list(EVENTS), records={7: RECORD}),
        live=FakeLive(cluster_list=[ALPHA], records=list(LOG)),
    )
