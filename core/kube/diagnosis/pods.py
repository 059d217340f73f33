"""Why a pod does not run."""

from __future__ import annotations

from collections.abc import Callable, Iterator

from core.api.live.diagnosis import ActionLink, Evidence, Finding
from core.kube.diagnosis.containers import container_troubles
from core.kube.diagnosis.facts import Facts, condition_evidence, condition_of, event_evidence
from core.kube.diagnosis.nodes import away
from core.kube.diagnosis.objects import Pod
from core.kube.diagnosis.phrases import duration, listed, one_line, since
from core.kube.diagnosis.scheduling import unscheduled
from core.kube.diagnosis.volumes import cannot_mount, missing_volumes
from core.kube.tables.kinds import POD

PodRule = Callable[[Pod, Facts], Iterator[Finding]]

_LATE = 30
"""Seconds after its grace period from which a pod that is still there is worth telling."""

_ENDS = {
    "Evicted": ("evicted", "was evicted"),
    "DeadlineExceeded": ("deadline", "was ended because it ran longer than its deadline"),
    "Terminated": ("shutdown", "was ended because its node shut down"),
    "NodeShutdown": ("shutdown", "was refused because its node is shutting down"),
    "NodeLost": ("node-silent", "was lost with its node"),
    "Preempting": ("preempted", "had to make room for a more important pod"),
    "NodeAffinity": ("refused", "was refused by its node, whose labels have changed"),
}
"""Reasons in the status of a pod that failed as a whole (kubernetes/pkg/kubelet: eviction, nodeshutdown, lifecycle)."""


def pod_troubles(pod: Pod, facts: Facts) -> list[Finding]:
    """What is wrong with a pod: the first rule that finds something tells the cause, the others would tell symptoms."""
    return next((found for rule in POD_RULES if (found := list(rule(pod, facts)))), [])


def on_lost_node(pod: Pod, facts: Facts) -> Iterator[Finding]:
    """Its node does not answer, so nothing is known of its containers."""
    node = facts.nodes.get(pod.spec.node_name)
    if node is None or pod.status.phase in ("Succeeded", "Failed"):
        return
    leaving = pod.metadata.deletion_timestamp is not None
    what = "cannot end" if leaving else "cannot be reached"
    remedies = (_delete(pod, facts),) if leaving else ()
    for found in away(node, facts):
        text = f"{pod.metadata.name} {what}: {found.text}"
        yield Finding(found.cause, text, "bad", found.evidence, found.link, remedies, node=found.node)


def stays_although_deleted(pod: Pod, facts: Facts) -> Iterator[Finding]:
    """It was deleted, and is still there."""
    metadata = pod.metadata
    if metadata.deletion_timestamp is None:
        return
    # The timestamp is the time at which the grace period ends (k8s.io/apiserver, pkg/registry/rest/delete.go).
    late = since(metadata.deletion_timestamp, facts.now)
    if late < _LATE:
        yield Finding("ending", f"{metadata.name} is being deleted", "busy")
    elif metadata.finalizers:
        held = listed(metadata.finalizers)
        text = f"{metadata.name} was deleted {duration(late)} ago, but {held} must release it first"
        yield Finding("finalizer", text, "warn", remedies=())
    else:
        text = f"{metadata.name} should have ended {duration(late)} ago, but its node has not confirmed it"
        evidence = event_evidence(facts.event(metadata.uid, ("FailedKillPod", "Killing")), facts.cluster)
        yield Finding("ending", text, "warn", evidence, remedies=(_delete(pod, facts),), node=pod.spec.node_name)


def failed_as_a_whole(pod: Pod, facts: Facts) -> Iterator[Finding]:
    """The node ended or refused it."""
    status = pod.status
    if status.phase != "Failed" or not status.reason:
        return
    cause, words = _ENDS.get(status.reason, ("refused", "was refused by its node"))
    message = one_line(status.message) or status.reason
    text = f"{pod.metadata.name} {words}: {message}"
    evidence = (Evidence("container", f"{status.reason}: {message}"),)
    yield Finding(cause, text, "bad", evidence, remedies=facts.change(pod, "edit"), node=pod.spec.node_name)


def has_no_sandbox(pod: Pod, facts: Facts) -> Iterator[Finding]:
    """The node cannot set up its network or its sandbox."""
    event = facts.event(pod.metadata.uid, ("FailedCreatePodSandBox", "NetworkNotReady"))
    if event is None or pod.status.phase != "Pending" or pod.status.pod_ip:
        return
    text = f"{pod.metadata.name} cannot start: its node cannot set up its network: {one_line(event.message)}"
    evidence = event_evidence(event, facts.cluster)
    yield Finding("sandbox", text, "bad", evidence, facts.open_node(pod.spec.node_name), node=pod.spec.node_name)


def is_starting(pod: Pod, facts: Facts) -> Iterator[Finding]:
    """It has a node, and nothing is known to be wrong."""
    statuses = (*pod.status.init_container_statuses, *pod.status.container_statuses)
    if pod.status.phase != "Pending" or not pod.spec.node_name or any(_told(found.state) for found in statuses):
        return
    event = next(iter(facts.events.get(pod.metadata.uid, ())), None)
    doing = f": {one_line(event.message)}" if event else ""
    evidence = event_evidence(event, facts.cluster)
    yield Finding("starting", f"{pod.metadata.name} is starting{doing}", "busy", evidence, node=pod.spec.node_name)


def is_not_ready(pod: Pod, facts: Facts) -> Iterator[Finding]:
    """Its containers are ready, but a readiness gate or the node's controller says that it is not."""
    ready = condition_of(pod.status.conditions, "Ready")
    if pod.status.phase == "Running" and ready is not None and ready.status != "True":
        said = one_line(ready.message) or ready.reason
        text = f"{pod.metadata.name} runs, but is not ready{f': {said}' if said else ''}"
        yield Finding("gates", text, "warn", (condition_evidence(ready),), node=pod.spec.node_name)


POD_RULES: tuple[PodRule, ...] = (
    on_lost_node,
    stays_although_deleted,
    failed_as_a_whole,
    missing_volumes,
    unscheduled,
    cannot_mount,
    has_no_sandbox,
    container_troubles,
    is_not_ready,
    is_starting,
)
"""From the cause to the symptom."""


def _told(state: object) -> bool:
    """Whether another rule tells what a container waits for."""
    waiting = getattr(state, "waiting", None)
    return waiting is None or waiting.reason not in ("", "ContainerCreating", "PodInitializing")


def _delete(pod: Pod, facts: Facts) -> ActionLink:
    target = facts.target(POD, pod.metadata.name, pod.metadata.namespace, pod)
    return ActionLink("delete", target)
