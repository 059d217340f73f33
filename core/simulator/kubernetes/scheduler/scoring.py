"""Chooses the best node for a pod, or explains why no node fits; pure functions."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping

from core.simulator.kubernetes.pods import PodRow
from core.simulator.kubernetes.scheduler.filters import (
    Candidate,
    count_by_domain,
    filter_node,
    preference_for,
    topology_domain,
)
from core.simulator.kubernetes.scheduler.nodes import NodeInfo

_PREEMPTION = "Preemption is not helpful for scheduling"


def choose_node(pod: Candidate, nodes: Mapping[str, NodeInfo]) -> tuple[str, str]:
    """The best node's name, or an empty name and the reason that the user sees."""
    failures = {name: filter_node(pod, node_info, nodes) for name, node_info in nodes.items()}
    fitting = [name for name, failure in failures.items() if not failure]
    if not fitting:
        return "", explain_no_node(failures.values())
    return min(fitting, key=_Rank(pod, nodes)), ""


def explain_no_node(failures: Iterable[str]) -> str:
    """The message of the real scheduler, such as "0/3 nodes are available: 2 Insufficient cpu, …"."""
    counts = Counter(failures)
    total = sum(counts.values())
    if not total:
        return "no nodes available to schedule pods"
    reasons = ", ".join(sorted(f"{count} {text}" for text, count in counts.items()))
    return (
        f"0/{total} nodes are available: {reasons}. preemption: 0/{total} nodes are available: {total} {_PREEMPTION}."
    )


class _Rank:
    """Sorts nodes for a pod by its preference, even topology spread, few pods of its owner, and low utilization."""

    def __init__(self, pod: Candidate, nodes: Mapping[str, NodeInfo]) -> None:
        self._pod = pod
        self._owner_uid = _owner_uid(pod.row)
        self._nodes = nodes
        rules = pod.spec.get("topologySpreadConstraints") or ()
        self._spreads = [(constraint["topologyKey"], count_by_domain(pod, constraint, nodes)) for constraint in rules]

    def __call__(self, name: str) -> tuple[int, int, int, float, str]:
        node_info = self._nodes[name]
        spread_pods = sum(counts.get(topology_domain(node_info, key), 0) for key, counts in self._spreads)
        siblings = sum(_owner_uid(pod) == self._owner_uid for pod in node_info.pods.values()) if self._owner_uid else 0
        return -preference_for(self._pod, node_info), spread_pods, siblings, _utilization(node_info), name


def _owner_uid(pod: PodRow) -> str:
    return pod.owner.uid if pod.owner else ""


def _utilization(node_info: NodeInfo) -> float:
    """A node's utilization: the mean of cores, memory and pods, each from 0 to 1."""
    shares = [
        1 - node_info.free(name) / capacity
        for name in ("cpu", "memory", "pods")
        if (capacity := node_info.capacity(name))
    ]
    return sum(shares) / len(shares) if shares else 0.0
