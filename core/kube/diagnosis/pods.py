"""Why a pod does not run."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import replace
from datetime import datetime

from core.api.live.diagnosis import ActionLink, Evidence, Finding
from core.api.tables import Health
from core.kube.diagnosis.configuration import older_than_configuration
from core.kube.diagnosis.containers import diagnose_containers
from core.kube.diagnosis.facts import Facts, condition_evidence, condition_of, event_evidence
from core.kube.diagnosis.nodes import node_not_ready
from core.kube.diagnosis.objects import Pod
from core.kube.diagnosis.phrases import duration, join_names, one_line, seconds_since
from core.kube.diagnosis.scheduling import unscheduled
from core.kube.diagnosis.volumes import cannot_mount, missing_volumes
from core.kube.rows import PodRow
from core.kube.rows.status_text import pod_summary
from core.kube.tables.kinds import POD

PodRule = Callable[[Pod, Facts], Iterator[Finding]]

_OVERDUE_SECONDS = 30
"""Seconds after its grace period after which a pod that still exists is reported."""

_SCHEDULING_SECONDS, _STARTING_SECONDS = 60, 300
"""Seconds after which a pod should have a node, and should run."""

_FAILURES = {
    "Evicted": ("evicted", "was evicted"),
    "DeadlineExceeded": ("deadline", "was ended because it ran longer than its deadline"),
    "Terminated": ("shutdown", "was ended because its node shut down"),
    "NodeShutdown": ("shutdown", "was refused because its node is shutting down"),
    "NodeLost": ("node-silent", "was lost with its node"),
    "Preempting": ("preempted", "was preempted by a pod with a higher priority"),
    "NodeAffinity": ("refused", "was refused by its node, whose labels have changed"),
}
"""Reasons in the status of a pod that failed as a whole (kubernetes/pkg/kubelet: eviction, nodeshutdown, lifecycle)."""


def diagnose_pod(pod: Pod, facts: Facts) -> list[Finding]:
    """What is wrong with a pod: the first rule with findings gives the cause, later ones only symptoms."""
    findings = next((findings for rule in POD_RULES if (findings := list(rule(pod, facts)))), [])
    if (health := overdue(pod, facts.now)) is None:
        return findings
    waited = f" (for {duration(seconds_since(pod.metadata.creation_timestamp, facts.now))} now)"
    return [
        replace(each, text=each.text + waited, health=health) if each.health == "busy" else each for each in findings
    ]


def overdue(pod: PodRow, now: datetime) -> Health | None:
    """The health of a pod that should have started or ended long ago; None for any other."""
    metadata = pod.metadata
    if metadata.deletion_timestamp is not None:
        return "warn" if seconds_since(metadata.deletion_timestamp, now) >= _OVERDUE_SECONDS else None
    if pod.status.phase != "Pending" or pod_summary(pod).status == "SchedulingGated":
        return None
    age = seconds_since(metadata.creation_timestamp, now)
    if not pod.spec.node_name:
        return "bad" if age >= _SCHEDULING_SECONDS else None
    return "warn" if age >= _STARTING_SECONDS else None


def on_lost_node(pod: Pod, facts: Facts) -> Iterator[Finding]:
    """Its node does not answer, so nothing is known of its containers."""
    node = facts.nodes.get(pod.spec.node_name)
    if node is None or pod.status.phase in ("Succeeded", "Failed"):
        return
    terminating = pod.metadata.deletion_timestamp is not None
    problem = "cannot end" if terminating else "cannot be reached"
    remedies = (_delete(pod, facts),) if terminating else ()
    for finding in node_not_ready(node, facts):
        text = f"{pod.metadata.name} {problem}: {finding.text}"
        yield Finding(finding.cause, text, "bad", finding.evidence, finding.link, remedies, node=finding.node)


def stuck_terminating(pod: Pod, facts: Facts) -> Iterator[Finding]:
    """It was deleted, but still exists."""
    metadata = pod.metadata
    if metadata.deletion_timestamp is None:
        return
    # The timestamp is the time at which the grace period ends (k8s.io/apiserver, pkg/registry/rest/delete.go).
    late = seconds_since(metadata.deletion_timestamp, facts.now)
    if late < _OVERDUE_SECONDS:
        yield Finding("ending", f"{metadata.name} is being deleted", "busy")
    elif metadata.finalizers:
        finalizers = join_names(metadata.finalizers)
        text = f"{metadata.name} was deleted {duration(late)} ago, but {finalizers} must release it first"
        yield Finding("finalizer", text, "warn", remedies=())
    else:
        text = f"{metadata.name} should have ended {duration(late)} ago, but its node has not confirmed it"
        evidence = event_evidence(facts.event(metadata.uid, ("FailedKillPod", "Killing")), facts.cluster)
        yield Finding("ending", text, "warn", evidence, remedies=(_delete(pod, facts),), node=pod.spec.node_name)


def pod_failed(pod: Pod, facts: Facts) -> Iterator[Finding]:
    """The node terminated or rejected it."""
    status = pod.status
    if status.phase != "Failed" or not status.reason:
        return
    cause, outcome = _FAILURES.get(status.reason, ("refused", "was refused by its node"))
    message = one_line(status.message) or status.reason
    text = f"{pod.metadata.name} {outcome}: {message}"
    evidence = (Evidence("container", f"{status.reason}: {message}"),)
    yield Finding(cause, text, "bad", evidence, remedies=facts.change(pod, "edit"), node=pod.spec.node_name)


def sandbox_failed(pod: Pod, facts: Facts) -> Iterator[Finding]:
    """The node cannot set up its network or its sandbox."""
    event = facts.event(pod.metadata.uid, ("FailedCreatePodSandBox", "NetworkNotReady"))
    if event is None or pod.status.phase != "Pending" or pod.status.pod_ip:
        return
    text = f"{pod.metadata.name} cannot start: its node cannot set up its network: {one_line(event.message)}"
    evidence = event_evidence(event, facts.cluster)
    yield Finding("sandbox", text, "bad", evidence, facts.open_node(pod.spec.node_name), node=pod.spec.node_name)


def starting(pod: Pod, facts: Facts) -> Iterator[Finding]:
    """It has a node, and nothing is known to be wrong."""
    statuses = (*pod.status.init_container_statuses, *pod.status.container_statuses)
    if (
        pod.status.phase != "Pending"
        or not pod.spec.node_name
        or any(_is_explained(status.state) for status in statuses)
    ):
        return
    event = next(iter(facts.events.get(pod.metadata.uid, ())), None)
    doing = f": {one_line(event.message)}" if event else ""
    evidence = event_evidence(event, facts.cluster)
    yield Finding("starting", f"{pod.metadata.name} is starting{doing}", "busy", evidence, node=pod.spec.node_name)


def not_ready(pod: Pod, facts: Facts) -> Iterator[Finding]:
    """Its containers are ready, but a readiness gate or the node's controller says that it is not."""
    ready = condition_of(pod.status.conditions, "Ready")
    if pod.status.phase == "Running" and ready is not None and ready.status != "True":
        reason = one_line(ready.message) or ready.reason
        text = f"{pod.metadata.name} runs, but is not ready{f': {reason}' if reason else ''}"
        yield Finding("gates", text, "warn", (condition_evidence(ready),), node=pod.spec.node_name)


POD_RULES: tuple[PodRule, ...] = (
    on_lost_node,
    stuck_terminating,
    pod_failed,
    missing_volumes,
    unscheduled,
    cannot_mount,
    sandbox_failed,
    diagnose_containers,
    not_ready,
    starting,
    older_than_configuration,
)
"""From the cause to the symptom."""


def _is_explained(state: object) -> bool:
    """Whether another rule explains what a container is waiting for."""
    waiting = getattr(state, "waiting", None)
    return waiting is None or waiting.reason not in ("", "ContainerCreating", "PodInitializing")


def _delete(pod: Pod, facts: Facts) -> ActionLink:
    target = facts.target(POD, pod.metadata.name, pod.metadata.namespace, pod)
    return ActionLink("delete", target)
