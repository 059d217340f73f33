"""Checks whether a pod may run on a node; pure functions. The messages are those of the real scheduler's plug-ins.

Rules: kubernetes/pkg/scheduler/framework/plugins.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from core.simulator.kubernetes.pods import PodRow, TolerationRow
from core.simulator.kubernetes.scheduler.nodes import NodeInfo, NodeRow, TaintRow, host_ports, requests_of
from core.simulator.kubernetes.selectors import selects
from core.simulator.kubernetes.unstructured import Object

_BLOCKING = ("NoSchedule", "NoExecute")
_CORDON = TaintRow("node.kubernetes.io/unschedulable", "NoSchedule")
_HOSTNAME = "kubernetes.io/hostname"
_SPREAD = "node(s) didn't match pod topology spread constraints"


@dataclass(frozen=True, slots=True)
class Candidate:
    """A pod to be scheduled: its row, its complete spec, and the terms of each of its volumes' node affinities."""

    row: PodRow
    spec: Object
    volumes: Sequence[Sequence[Object]] = ()


def tolerates(tolerations: Iterable[TolerationRow], taint: TaintRow) -> bool:
    """Whether one of the tolerations matches the taint."""
    return any(_matches_taint(toleration, taint) for toleration in tolerations)


def _matches_taint(toleration: TolerationRow, taint: TaintRow) -> bool:
    if toleration.effect not in ("", taint.effect) or toleration.key not in ("", taint.key):
        return False
    return toleration.operator == "Exists" or (toleration.key == taint.key and toleration.value == taint.value)


def filter_node(pod: Candidate, node_info: NodeInfo, nodes: Mapping[str, NodeInfo]) -> str:
    """Why the pod cannot run on this node; empty if it can."""
    return next((message for check in _CHECKS if (message := check(pod, node_info, nodes))), "")


def _check_cordon(pod: Candidate, node_info: NodeInfo, nodes: Mapping[str, NodeInfo]) -> str:
    node = _node(node_info)
    blocked = node.spec.unschedulable and not tolerates(pod.row.spec.tolerations, _CORDON)
    return "node(s) were unschedulable" if blocked else ""


def _check_taints(pod: Candidate, node_info: NodeInfo, nodes: Mapping[str, NodeInfo]) -> str:
    for taint in _node(node_info).spec.taints:
        if taint.effect in _BLOCKING and not tolerates(pod.row.spec.tolerations, taint):
            return f"node(s) had untolerated taint(s) {{{taint.key}: {taint.value}}}"
    return ""


def _check_node_affinity(pod: Candidate, node_info: NodeInfo, nodes: Mapping[str, NodeInfo]) -> str:
    selector = {"matchLabels": pod.spec.get("nodeSelector") or {}}
    terms = (_required(pod, "nodeAffinity") or {}).get("nodeSelectorTerms")
    matches = selects(selector, _node(node_info).labels) and (
        not terms or any(_matches_term(term, _node(node_info)) for term in terms)
    )
    return "" if matches else "node(s) didn't match Pod's node affinity/selector"


def _check_volumes(pod: Candidate, node_info: NodeInfo, nodes: Mapping[str, NodeInfo]) -> str:
    node = _node(node_info)
    reachable = all(any(_matches_term(term, node) for term in terms) for terms in pod.volumes if terms)
    return "" if reachable else "node(s) didn't match PersistentVolume's node affinity"


def preference_for(pod: Candidate, node_info: NodeInfo) -> int:
    """The sum of the weights of the pod's preferred node affinities that the node matches."""
    affinity = (pod.spec.get("affinity") or {}).get("nodeAffinity") or {}
    terms = affinity.get("preferredDuringSchedulingIgnoredDuringExecution") or ()
    return sum(term["weight"] for term in terms if _matches_term(term["preference"], _node(node_info)))


def _matches_term(term: Object, node: NodeRow) -> bool:
    fields = {"metadata.name": node.name}
    fields_match = all(_matches_expression(expression, fields) for expression in term.get("matchFields") or ())
    return fields_match and all(
        _matches_expression(expression, node.labels) for expression in term.get("matchExpressions") or ()
    )


def _matches_expression(expression: Object, labels: Mapping[str, str]) -> bool:
    """Whether the labels match one expression of a node selector."""
    value, values = labels.get(expression["key"]), expression.get("values") or []
    match expression["operator"]:
        case "In":
            return value in values
        case "NotIn":
            return value not in values
        case "Exists":
            return value is not None
        case "DoesNotExist":
            return value is None
        case "Gt":
            return value is not None and int(value) > int(values[0])
        case "Lt":
            return value is not None and int(value) < int(values[0])
    return False


def _required(pod: Candidate, kind: str) -> Any:
    return ((pod.spec.get("affinity") or {}).get(kind) or {}).get("requiredDuringSchedulingIgnoredDuringExecution")


def _check_resources(pod: Candidate, node_info: NodeInfo, nodes: Mapping[str, NodeInfo]) -> str:
    if node_info.free("pods") < 1:
        return "Too many pods"
    insufficient = (name for name, amount in requests_of(pod.row).items() if amount and amount > node_info.free(name))
    return next((f"Insufficient {name}" for name in insufficient), "")


def _check_host_ports(pod: Candidate, node_info: NodeInfo, nodes: Mapping[str, NodeInfo]) -> str:
    requested = host_ports(pod.row)
    in_use = requested and any(requested & host_ports(neighbour) for neighbour in node_info.pods.values())
    return "node(s) didn't have free ports for the requested pod ports" if in_use else ""


def _check_pod_affinity(pod: Candidate, node_info: NodeInfo, nodes: Mapping[str, NodeInfo]) -> str:
    """Pod affinity keeps the pod in the topology domains of matching pods; the first of a group may go anywhere."""
    for term in _required(pod, "podAffinity") or ():
        domains = {
            topology_domain(other_node, term["topologyKey"])
            for other_node in nodes.values()
            if any(_is_counted(pod, neighbour, term["labelSelector"]) for neighbour in other_node.pods.values())
        }
        is_first = not domains and _is_counted(pod, pod.row, term["labelSelector"])
        if not is_first and topology_domain(node_info, term["topologyKey"]) not in domains:
            return "node(s) didn't match pod affinity rules"
    return ""


def _check_pod_anti_affinity(pod: Candidate, node_info: NodeInfo, nodes: Mapping[str, NodeInfo]) -> str:
    """Pod anti-affinity keeps the pod out of topology domains that contain matching pods."""
    for term in _required(pod, "podAntiAffinity") or ():
        domain = topology_domain(node_info, term["topologyKey"])
        neighbours = (
            other_node
            for other_node in nodes.values()
            if domain and topology_domain(other_node, term["topologyKey"]) == domain
        )
        if any(
            _is_counted(pod, neighbour, term["labelSelector"])
            for other_node in neighbours
            for neighbour in other_node.pods.values()
        ):
            return "node(s) didn't match pod anti-affinity rules"
    return ""


def _check_topology_spread(pod: Candidate, node_info: NodeInfo, nodes: Mapping[str, NodeInfo]) -> str:
    for constraint in pod.spec.get("topologySpreadConstraints") or ():
        if constraint.get("whenUnsatisfiable") != "DoNotSchedule":
            continue
        counts, domain = count_by_domain(pod, constraint, nodes), topology_domain(node_info, constraint["topologyKey"])
        if not domain:
            return f"{_SPREAD} (missing required label)"
        if counts[domain] + 1 - min(counts.values()) > constraint["maxSkew"]:
            return _SPREAD
    return ""


def count_by_domain(pod: Candidate, constraint: Object, nodes: Mapping[str, NodeInfo]) -> dict[str, int]:
    """The number of pods that match a spread constraint, for each topology domain."""
    counts: dict[str, int] = {}
    shared = {key: pod.row.labels[key] for key in constraint.get("matchLabelKeys") or () if key in pod.row.labels}
    for node_info in nodes.values():
        if domain := topology_domain(node_info, constraint["topologyKey"]):
            neighbours = (other for other in node_info.pods.values() if shared.items() <= other.labels.items())
            matching = sum(_is_counted(pod, neighbour, constraint.get("labelSelector")) for neighbour in neighbours)
            counts[domain] = counts.get(domain, 0) + matching
    return counts


def topology_domain(node_info: NodeInfo, key: str) -> str:
    """The topology domain of a node: the value of this label, or empty if it has none."""
    if node_info.node is None:
        return ""
    return node_info.node.labels.get(key) or (node_info.node.name if key == _HOSTNAME else "")


def _is_counted(pod: Candidate, neighbour: PodRow, selector: Object | None) -> bool:
    same_namespace = neighbour.metadata.namespace == pod.row.metadata.namespace and not neighbour.terminating
    return same_namespace and selects(selector, neighbour.labels)


def _node(node_info: NodeInfo) -> NodeRow:
    if node_info.node is None:
        raise ValueError("a node that does not exist cannot take pods")
    return node_info.node


_CHECKS: tuple[Callable[[Candidate, NodeInfo, Mapping[str, NodeInfo]], str], ...] = (
    _check_cordon,
    _check_taints,
    _check_node_affinity,
    _check_host_ports,
    _check_resources,
    _check_volumes,
    _check_pod_affinity,
    _check_pod_anti_affinity,
    _check_topology_spread,
)
