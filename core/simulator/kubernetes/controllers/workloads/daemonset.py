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
from core.simulator.kubernetes.scheduler.fit import tolerates
from core.simulator.kubernetes.scheduler.nodes import NodeRow
from core.simulator.kubernetes.selectors import selects
from core.simulator.kubernetes.shape import (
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


def reconcile(daemons: Object, nodes: Sequence[NodeRow], pods: Sequence[PodRow], now: float) -> Iterator[Change]:
    """`pods` are the pods that the DaemonSet controls."""
    pods_by_node: dict[str, list[PodRow]] = defaultdict(list)
    for pod in pods:
        pods_by_node[pod.node or pod.required_node].append(pod)
    wanted = [node.name for node in nodes if _is_suitable(daemons, node, stays=node.name in pods_by_node)]
    if not is_terminating(daemons):
        yield from _place_pods(daemons, wanted, pods_by_node, now)
        yield from _replace_outdated(daemons, wanted, pods_by_node)
    yield from _update_status(daemons, wanted, pods_by_node)


def revision(daemons: Object) -> str:
    """The hash of the template, which is also a label of its pods."""
    return safe_hash(msgspec.json.encode(daemons["spec"]["template"], order="sorted").decode(), 10)


def _place_pods(
    daemons: Object, wanted: Sequence[str], pods_by_node: dict[str, list[PodRow]], now: float
) -> Iterator[Change]:
    for node in wanted:
        if not any(pod.active for pod in pods_by_node.get(node, ())) and not any(
            pod.terminating for pod in pods_by_node.get(node, ())
        ):
            new_pod_object = _build_pod(daemons, node, now)
            yield Create("pods", new_pod_object)
            yield Emit(
                reference(RESOURCE, daemons), "SuccessfulCreate", f"Created pod: {new_pod_object['metadata']['name']}"
            )
    for node, found in pods_by_node.items():
        for pod in found:
            if not pod.terminating and (node not in wanted or pod.finished):
                yield _delete_pod(pod)
                yield Emit(reference(RESOURCE, daemons), "SuccessfulDelete", f"Deleted pod: {pod.name}")


def _delete_pod(pod: PodRow) -> Delete:
    return Delete("pods", pod.key, pod.uid)


def _replace_outdated(
    daemons: Object, wanted: Sequence[str], pods_by_node: dict[str, list[PodRow]]
) -> Iterator[Change]:
    """Delete pods of an older template, within the limit of unavailable pods."""
    strategy = daemons["spec"].get("updateStrategy") or {}
    if strategy.get("type") == "OnDelete":
        return
    room = int((strategy.get("rollingUpdate") or {}).get("maxUnavailable", 1))
    room -= sum(not any(pod.ready and pod.active for pod in pods_by_node.get(node, ())) for node in wanted)
    fresh = revision(daemons)
    for node in wanted:
        for pod in pods_by_node.get(node, ()):
            if pod.active and pod.labels.get(HASH) != fresh and (room > 0 or not pod.ready):
                room -= pod.ready
                yield _delete_pod(pod)


def _is_suitable(daemons: Object, node: NodeRow, *, stays: bool = False) -> bool:
    """Whether a node is suitable for a new pod or, with `stays`, for the pod that it already has."""
    spec = daemons["spec"]["template"]["spec"]
    if not selects({"matchLabels": spec.get("nodeSelector") or {}}, node.labels):
        return False
    tolerations = msgspec.convert([*(spec.get("tolerations") or ()), *_TOLERATIONS], list[TolerationRow])
    effects = ("NoExecute",) if stays else ("NoExecute", "NoSchedule")
    return all(tolerates(tolerations, taint) for taint in node.spec.taints if taint.effect in effects)


def _build_pod(daemons: Object, node: str, now: float) -> Object:
    spec = daemons["spec"]["template"]["spec"]
    fields = [{"key": "metadata.name", "operator": "In", "values": [node]}]
    terms = {"nodeSelectorTerms": [{"matchFields": fields}]}
    affinity = {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": terms}}
    extra = {"affinity": affinity, "tolerations": [*(spec.get("tolerations") or ()), *_TOLERATIONS]}
    labelled = {"metadata": {"labels": {HASH: revision(daemons)}}, "spec": extra}
    ending = safe_hash(f"{uid_of(daemons)}/{node}/{now}", 5)
    template = with_fields(daemons["spec"]["template"], labelled)
    return new_pod(RESOURCE, daemons, template, f"{daemons['metadata']['name']}-{ending}")


def _update_status(daemons: Object, wanted: Sequence[str], pods_by_node: dict[str, list[PodRow]]) -> Iterator[Change]:
    active = {node: [pod for pod in pods_by_node.get(node, ()) if pod.active] for node in wanted}
    ready = sum(any(pod.ready for pod in found) for found in active.values())
    fresh = revision(daemons)
    status = {
        "currentNumberScheduled": sum(bool(found) for found in active.values()),
        "desiredNumberScheduled": len(wanted),
        "numberAvailable": ready,
        "numberMisscheduled": sum(bool(found) for node, found in pods_by_node.items() if node not in wanted),
        "numberReady": ready,
        "numberUnavailable": len(wanted) - ready,
        "observedGeneration": daemons["metadata"].get("generation", 1),
        "updatedNumberScheduled": sum(any(pod.labels.get(HASH) == fresh for pod in found) for found in active.values()),
    }
    optional = ("numberAvailable", "numberUnavailable", "updatedNumberScheduled")
    status = {name: count for name, count in status.items() if count or name not in optional}
    if status != daemons.get("status"):
        yield SetStatus(RESOURCE, key_of(daemons), status)
