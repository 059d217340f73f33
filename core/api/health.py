"""Derives an environment's health from its conditions, so that every place that shows it gives the same answer."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from core.api.status import (
    PODS_CONNECTED,
    SERVED,
    TRAFFIC_ENCRYPTED,
    ComponentStatus,
    ConditionStatus,
    EnvironmentStatus,
    Health,
    Impact,
    NodeStatus,
)
from core.support.lazy_dataclasses import dataclass

REACHABLE = "Reachable"
"""The condition type for an application whose pods are ready but cannot be reached. It is present only while false."""
MACHINES_ANSWER, DAEMONS_RUNNING, DISKS_HAVE_ROOM = "MachinesAnswer", "DaemonsRunning", "DisksHaveRoom"
NO_PRESSURE, JOBS_SUCCEED, HOST_CERTIFICATES_VALID = "NoPressure", "JobsSucceed", "HostCertificatesValid"
BACKUPS_ON_SCHEDULE, BACKUP_VERIFIED = "BackupsOnSchedule", "BackupVerified"

DATA_PERSISTENT = "DataPersistent"
"""The condition type for data that the next container would lose. It is present only while false."""
NONE_ANSWERS = "NoneAnswers"
"""The reason of `MachinesAnswer` if none does; then this computer may be the one that is cut off."""
SELF_EXPLAINING = (DAEMONS_RUNNING, DISKS_HAVE_ROOM, NO_PRESSURE, JOBS_SUCCEED, DATA_PERSISTENT)
"""The conditions that name a cause. They are no outage themselves: containers outlive their daemons."""
NOT_CHECKED = "not checked yet"
_WORST_FIRST: tuple[Health, ...] = ("down", "degraded", "unknown", "well")
_OF_OUTAGES = ("Unreachable", "QuorumLost", "NotDeployed", NONE_ANSWERS, "NoneRunning", "NoReplica")
_OF_SUMMARIES = ("AllConditionsHold", "ConditionsMissing", "NotLooked", "BeingCreated")


@dataclass(frozen=True, slots=True)
class Verdict:
    """A health value with its cause, the affected component, and the condition or application that it follows from."""

    health: Health
    cause: str = ""
    component: ComponentStatus | None = None
    condition: ConditionStatus | None = None
    application: str = ""


def with_health(status: EnvironmentStatus) -> EnvironmentStatus:
    """The status with its overall health derived from its components.

    A status that already has a health is unchanged.
    """
    if status.cause or status.health != "unknown":
        return status
    by_name = {component.name: component for component in status.components}
    components = tuple(_with_reachability(part, by_name.get(part.cluster)) for part in status.components)
    verdict = verdict_of(replace(status, components=components))
    return replace(status, components=components, health=verdict.health, cause=verdict.cause)


def verdict_of(status: EnvironmentStatus) -> Verdict:
    """The verdict for the environment's worst fault. Among equal faults, the component declared first wins."""
    return next(iter(verdicts_of(status)), Verdict("well"))


def verdicts_of(status: EnvironmentStatus) -> list[Verdict]:
    """A verdict for each fault of the environment, the worst first."""
    if not status.deployed:
        return [Verdict("unknown", status.trouble or "it is not deployed")]
    if status.trouble:
        return [Verdict("unknown", status.trouble)]
    own = [Verdict("degraded", each.message, condition=each) for each in status.conditions if each.status != "True"]
    verdicts = [*(verdict for component in status.components for verdict in _faults(component)), *own]
    # An application's outage is more informative than the outage of the machine that runs it.
    return sorted(verdicts, key=_urgency)


def _urgency(verdict: Verdict) -> tuple[int, bool, bool]:
    is_cluster = verdict.component is not None and verdict.component.kind == "KubernetesCluster"
    return _WORST_FIRST.index(verdict.health), is_cluster and verdict.health == "down", not _is_observed(verdict)


def _is_observed(verdict: Verdict) -> bool:
    """Whether requests or packets have failed: visitors feel that, unlike a stopped scheduler.

    Another outage of a cluster, such as DNS without a replica, explains its lost packets.
    """
    observed = (SERVED, TRAFFIC_ENCRYPTED, PODS_CONNECTED) if verdict.health == "degraded" else (SERVED,)
    return verdict.condition is not None and verdict.condition.type in observed and verdict.health != "unknown"


def _faults(component: ComponentStatus) -> Iterator[Verdict]:
    if any(condition.reason == "NotLooked" for condition in component.conditions):
        yield Verdict("unknown", NOT_CHECKED)
    # What has made it unreachable comes before what is only down with it, such as "2 of 2 replicas are ready; …".
    for condition in sorted(unmet_conditions(component), key=lambda condition: condition.reason not in _OF_OUTAGES):
        message = (condition.message or condition.reason).removeprefix(f"{component.name}: ")
        health = condition_health(component, condition)
        is_consequence = health == "degraded" and condition.type not in SELF_EXPLAINING
        cause = f"{component.name}: {(is_consequence and _silence(component)) or message}"
        yield Verdict(health, cause, component, condition)
    if any(each.type in (SERVED, REACHABLE) and each.reason == "Unreachable" for each in component.conditions):
        return
    for application in (application for application in component.applications if not application.reachable):
        cause = f"{component.name}: {application.name} has no ready replica"
        yield Verdict("down", cause, component, application=application.name)


def _silence(cluster: ComponentStatus) -> str:
    """Name the machines that do not answer and the applications with all replicas there, or return "".

    A dead machine stops answering before Kubernetes gives up on it, and this explains more than the consequences do.
    """
    silent = [node for node in cluster.nodes if node.answers is False and node.impact]
    names = [name for node in silent if node.impact for name in (*node.impact.stopping, *node.impact.restarting)]
    replicas = f", where all replicas of {', '.join(names)} are" if names else ""
    return f"no answer from {', '.join(node.name for node in silent)}{replicas}" if silent else ""


def condition_health(component: ComponentStatus, condition: ConditionStatus) -> Health:
    """The health that one condition implies for its component. A mere notice does not count as a fault."""
    if condition.status == "True":
        return "well"
    if condition.status == "Unknown" and not (condition.type == "GatewaysServing" and _has_lost_gateway(component)):
        return "unknown"
    if condition.reason in _OF_OUTAGES or (condition.type, condition.reason) == (HOST_CERTIFICATES_VALID, "Expired"):
        return "down"
    return "down" if condition.type not in SELF_EXPLAINING and _is_out(component) else "degraded"


def _is_out(component: ComponentStatus) -> bool:
    if component.applications and component.kind != "KubernetesCluster":
        return not all(application.reachable for application in component.applications)
    return component.replicas > component.ready_replicas == 0


def _has_lost_gateway(cluster: ComponentStatus) -> bool:
    return cluster.seen is None and any(node.is_gateway and not node.ready for node in cluster.nodes)


def own_conditions(component: ComponentStatus) -> list[ConditionStatus]:
    """The conditions without those that only summarize the others."""
    return [condition for condition in component.conditions if condition.reason not in _OF_SUMMARIES]


def unmet_conditions(component: ComponentStatus) -> list[ConditionStatus]:
    """The component's conditions that are not true, without those that only summarize others."""
    return [condition for condition in own_conditions(component) if condition.status != "True"]


def failing_gateways(cluster: ComponentStatus) -> list[NodeStatus]:
    """The gateways that are not known to be serving.

    The condition `GatewaysServing` decides, because HAProxy keeps running without the kubelet.
    """
    serving = next((condition for condition in cluster.conditions if condition.type == "GatewaysServing"), None)
    if serving is None or serving.status == "True":
        return []
    gateways = [node for node in cluster.nodes if node.is_gateway]
    return [node for node in gateways if not node.ready or node.name in serving.machines or len(gateways) == 1]


def _with_reachability(component: ComponentStatus, cluster: ComponentStatus | None) -> ComponentStatus:
    """Infer from nodes and gateways what no request has shown."""
    if any(condition.type == SERVED and condition.status != "Unknown" for condition in component.conditions):
        return component
    obstacle = _obstacle(component, cluster) if cluster and cluster.seen is None and component.ready_replicas else None
    if obstacle is None:
        return component
    is_cut_off = obstacle.reason == "Unreachable"
    applications = tuple(replace(each, reachable=each.reachable and not is_cut_off) for each in component.applications)
    return replace(component, conditions=(*component.conditions, obstacle), applications=applications)


def _obstacle(component: ComponentStatus, cluster: ComponentStatus) -> ConditionStatus | None:
    hosts, failing = {instance.node for instance in component.instances if instance.ready}, failing_gateways(cluster)
    if hosts and hosts <= {node.name for node in cluster.nodes if not node.ready}:
        return ConditionStatus(REACHABLE, "False", "Unreachable", "none of its pods is on a node that is ready")
    if not (component.published and 0 < len(failing) == sum(node.is_gateway for node in cluster.nodes)):
        return None
    may_serve = any(node.ready if node.serves is None else node.serves for node in failing)
    reason, verb = ("GatewaysFailing", "is known to work") if may_serve else ("Unreachable", "is working")
    names = ", ".join(node.name for node in failing)
    return ConditionStatus(REACHABLE, "False", reason, f"its pods run, but no gateway {verb} ({names})")


def impact_parts(impact: Impact) -> dict[str, str]:
    """The losses of an impact as texts, keyed by a label for their kind; empty if there are none."""
    parts = {
        "control": [*["the API"] * impact.api, *["etcd's quorum"] * impact.quorum],
        "addresses": impact.addresses,
        "data": impact.data,
        "stays down": impact.stopping,
        "restarts elsewhere": impact.restarting,
    }
    return {label: ", ".join(names) for label, names in parts.items() if names}


def impact_text(impact: Impact) -> str:
    """The losses of an impact, in one line."""
    parts = impact_parts(impact).items()
    return "; ".join(names if label == "control" else f"{label}: {names}" for label, names in parts) or "nothing"
