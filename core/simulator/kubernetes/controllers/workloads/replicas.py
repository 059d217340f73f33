"""ReplicaSets and ReplicationControllers: they keep the desired number of pods.

Rules: kubernetes/pkg/controller/replicaset/replica_set.go and controller_utils.go (which pods are deleted first).
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence

from core.simulator.kubernetes.controllers.changes import Change, Create, Delete, Emit, RequeueAfter, SetStatus
from core.simulator.kubernetes.controllers.workloads.template import new_pod
from core.simulator.kubernetes.pods import PodRow
from core.simulator.kubernetes.selectors import selects
from core.simulator.kubernetes.unstructured import (
    Object,
    is_terminating,
    key_of,
    labels_of,
    reference,
    replicas_of,
    safe_hash,
    uid_of,
)

BURST = 500
"""The maximum number of pods that one reconciliation creates or deletes."""

_PHASES = {"Pending": 0, "Unknown": 1, "Running": 2}


def reconcile(resource: str, owner: Object, pods: Sequence[PodRow], now: float) -> Iterator[Change]:
    """`pods` are the pods that the owner controls, whatever their state."""
    active = [pod for pod in pods if pod.active]
    if not is_terminating(owner):
        yield from _create_pods(resource, owner, replicas_of(owner) - len(active), now)
        yield from _delete_pods(resource, owner, active)
    yield from _update_status(resource, owner, pods, active, now)


def _create_pods(resource: str, owner: Object, missing: int, now: float) -> Iterator[Change]:
    for number in range(min(missing, BURST)):
        suffix = safe_hash(f"{uid_of(owner)}/{now}/{number}", 5)
        pod = new_pod(resource, owner, owner["spec"]["template"], f"{owner['metadata']['name']}-{suffix}")
        yield Create("pods", pod)
        yield Emit(reference(resource, owner), "SuccessfulCreate", f"Created pod: {pod['metadata']['name']}")


def _delete_pods(resource: str, owner: Object, active: Sequence[PodRow]) -> Iterator[Change]:
    surplus = max(0, len(active) - replicas_of(owner))
    for victim in deletion_order(active)[: min(surplus, BURST)]:
        yield Delete("pods", victim.key, victim.uid)
        yield Emit(reference(resource, owner), "SuccessfulDelete", f"Deleted pod: {victim.name}")


def deletion_order(pods: Sequence[PodRow]) -> list[PodRow]:
    """Sort pods for deletion: unbound first, then unready, then those on crowded nodes, then the youngest."""
    pods_per_node = Counter(pod.node for pod in pods)

    def rank(pod: PodRow) -> tuple[bool, int, bool, int]:
        return bool(pod.node), _PHASES.get(pod.phase, 1), pod.ready, -pods_per_node[pod.node]

    youngest_first = sorted(pods, key=lambda pod: pod.metadata.creation_timestamp, reverse=True)
    return sorted(youngest_first, key=rank)


def _update_status(
    resource: str, owner: Object, pods: Sequence[PodRow], active: Sequence[PodRow], now: float
) -> Iterator[Change]:
    minimum = owner["spec"].get("minReadySeconds", 0)
    waits = [seconds for pod in active if (seconds := pod.available_in(minimum, now)) is not None]
    full = {"matchLabels": labels_of(owner["spec"]["template"])}
    counts = {
        "fullyLabeledReplicas": sum(selects(full, pod.labels) for pod in active),
        "readyReplicas": len(waits),
        "availableReplicas": waits.count(0),
        "terminatingReplicas": sum(pod.terminating for pod in pods) if resource == "replicasets.apps" else 0,
    }
    status: Object = {"replicas": len(active)} | {name: count for name, count in counts.items() if count}
    status["observedGeneration"] = owner["metadata"].get("generation", 1)
    if status != owner.get("status"):
        yield SetStatus(resource, key_of(owner), status)
    if later := [seconds for seconds in waits if seconds]:
        yield RequeueAfter(min(later))
