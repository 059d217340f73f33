"""DaemonSets: one pod on every suitable node.

Rules: kubernetes/pkg/controller/daemon.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence

import msgspec

from core.simulator.kubernetes.controllers.changes import Change, Create, Delete, Emit, SetStatus
from core.simulator.kubernetes.controllers.workloads.template import new_pod
from core.simulator.kubernetes.pods import PodRow, TolerationRow
from core.simulator.kubernetes.scheduler.filters import tolerates
from core.simulator.kubernetes.scheduler.nodes import NodeRow
from core.simulator.kubernetes.selectors import selects
from core.simulator.kubernetes.unstructured import (
    Object,
    is_terminating,
    key_of,
    reference,
    safe_hash,
    uid_of,
    with_fields,
)

RESOURCE = "daemonsets.apps"
HASH = "controller-revision-hash"

_TOLERATED_TAINTS = (
    ("node.kubernetes.io/not-ready", "NoExecute"),
    ("node.kubernetes.io/unreachable", "NoExecute"),
    ("node.kubernetes.io/disk-pressure", "NoSchedule"),
    ("node.kubernetes.io/memory-pressure", "NoSchedule"),
    ("node.kubernetes.io/pid-pressure", "NoSchedule"),
    ("node.kubernetes.io/unschedulable", "NoSchedule"),
)
"""The taints that the pods of every DaemonSet tolerate."""

_TOLERATIONS = [{"key": key, "operator": "Exists", "effect": effect} for key, effect in _TOLERATED_TAINTS]


def reconcile(daemon_set: Object, nodes: Sequence[NodeRow], pods: Sequence[PodRow], now: float) -> Iterator[Change]:
    """`pods` are the pods that the DaemonSet controls."""
    pods_by_node: dict[str, list[PodRow]] = defaultdict(list)
    for pod in pods:
        pods_by_node[pod.node or pod.required_node].append(pod)
    desired_nodes = [node.name for node in nodes if _is_suitable(daemon_set, node, stays=node.name in pods_by_node)]
    if not is_terminating(daemon_set):
        yield from _place_pods(daemon_set, desired_nodes, pods_by_node, now)
        yield from _replace_outdated(daemon_set, desired_nodes, pods_by_node)
    yield from _update_status(daemon_set, desired_nodes, pods_by_node)


def revision(daemon_set: Object) -> str:
    """The hash of the template, which is also a label of its pods."""
    return safe_hash(msgspec.json.encode(daemon_set["spec"]["template"], order="sorted").decode(), 10)


def _place_pods(
    daemon_set: Object, desired_nodes: Sequence[str], pods_by_node: dict[str, list[PodRow]], now: float
) -> Iterator[Change]:
    for node in desired_nodes:
        if not any(pod.active for pod in pods_by_node.get(node, ())) and not any(
            pod.terminating for pod in pods_by_node.get(node, ())
        ):
            new_pod_object = _build_pod(daemon_set, node, now)
            yield Create("pods", new_pod_object)
            yield Emit(
                reference(RESOURCE, daemon_set),
                "SuccessfulCreate",
                f"Created pod: {new_pod_object['metadata']['name']}",
            )
    for node, node_pods in pods_by_node.items():
        for pod in node_pods:
            if not pod.terminating and (node not in desired_nodes or pod.finished):
                yield _delete_pod(pod)
                yield Emit(reference(RESOURCE, daemon_set), "SuccessfulDelete", f"Deleted pod: {pod.name}")


def _delete_pod(pod: PodRow) -> Delete:
    return Delete("pods", pod.key, pod.uid)


def _replace_outdated(
    daemon_set: Object, desired_nodes: Sequence[str], pods_by_node: dict[str, list[PodRow]]
) -> Iterator[Change]:
    """Delete pods of an older template, within the limit of unavailable pods."""
    strategy = daemon_set["spec"].get("updateStrategy") or {}
    if strategy.get("type") == "OnDelete":
        return
    budget = int((strategy.get("rollingUpdate") or {}).get("maxUnavailable", 1))
    budget -= sum(not any(pod.ready and pod.active for pod in pods_by_node.get(node, ())) for node in desired_nodes)
    current_hash = revision(daemon_set)
    for node in desired_nodes:
        for pod in pods_by_node.get(node, ()):
            if pod.active and pod.labels.get(HASH) != current_hash and (budget > 0 or not pod.ready):
                budget -= pod.ready
                yield _delete_pod(pod)


def _is_suitable(daemon_set: Object, node: NodeRow, *, stays: bool = False) -> bool:
    """Whether a node is suitable for a new pod or, with `stays`, for the pod that it already has."""
    spec = daemon_set["spec"]["template"]["spec"]
    if not selects({"matchLabels": spec.get("nodeSelector") or {}}, node.labels):
        return False
    tolerations = msgspec.convert([*(spec.get("tolerations") or ()), *_TOLERATIONS], list[TolerationRow])
    effects = ("NoExecute",) if stays else ("NoExecute", "NoSchedule")
    return all(tolerates(tolerations, taint) for taint in node.spec.taints if taint.effect in effects)


def _build_pod(daemon_set: Object, node: str, now: float) -> Object:
    spec = daemon_set["spec"]["template"]["spec"]
    fields = [{"key": "metadata.name", "operator": "In", "values": [node]}]
    terms = {"nodeSelectorTerms": [{"matchFields": fields}]}
    affinity = {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": terms}}
    extra = {"affinity": affinity, "tolerations": [*(spec.get("tolerations") or ()), *_TOLERATIONS]}
    labelled = {"metadata": {"labels": {HASH: revision(daemon_set)}}, "spec": extra}
    suffix = safe_hash(f"{uid_of(daemon_set)}/{node}/{now}", 5)
    template = with_fields(daemon_set["spec"]["template"], labelled)
    return new_pod(RESOURCE, daemon_set, template, f"{daemon_set['metadata']['name']}-{suffix}")


def _update_status(
    daemon_set: Object, desired_nodes: Sequence[str], pods_by_node: dict[str, list[PodRow]]
) -> Iterator[Change]:
    active = {node: [pod for pod in pods_by_node.get(node, ()) if pod.active] for node in desired_nodes}
    ready = sum(any(pod.ready for pod in node_pods) for node_pods in active.values())
    current_hash = revision(daemon_set)
    status = {
        "currentNumberScheduled": sum(bool(node_pods) for node_pods in active.values()),
        "desiredNumberScheduled": len(desired_nodes),
        "numberAvailable": ready,
        "numberMisscheduled": sum(
            bool(node_pods) for node, node_pods in pods_by_node.items() if node not in desired_nodes
        ),
        "numberReady": ready,
        "numberUnavailable": len(desired_nodes) - ready,
        "observedGeneration": daemon_set["metadata"].get("generation", 1),
        "updatedNumberScheduled": sum(
            any(pod.labels.get(HASH) == current_hash for pod in node_pods) for node_pods in active.values()
        ),
    }
    optional = ("numberAvailable", "numberUnavailable", "updatedNumberScheduled")
    status = {name: count for name, count in status.items() if count or name not in optional}
    if status != daemon_set.get("status"):
        yield SetStatus(RESOURCE, key_of(daemon_set), status)
