"""Whether a pod could run on a node; pure functions.

These are the scheduler's filters that keep a pod off a node for good (kubernetes/pkg/scheduler/framework/plugins):
cordon, taints, selectors, requests and required anti-affinity.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property, reduce
from operator import or_
from typing import Any

from core.agent.common.quantities import parse_quantity
from core.kube.client.api import Object


@dataclass(frozen=True)
class Pod:
    """A pod, or a workload's template of one. `node` is where it runs or has to run; empty if undecided.

    `replica_of` is the uid of its StatefulSet or custom resource, if it has one.
    """

    namespace: str
    labels: Mapping[str, str]
    spec: Object
    node: str = ""
    replica_of: str = ""

    @cached_property
    def requests(self) -> Counter[str]:
        """What the scheduler reserves: for the containers and sidecars together, or for a larger init container.

        Source: kubernetes.io, "Sidecar Containers", resource sharing within containers.
        """
        first = self.spec.get("initContainers") or ()
        lasting = (*(self.spec.get("containers") or ()), *(each for each in first if each.get("restartPolicy")))
        return reduce(or_, map(_requests, first), sum(map(_requests, lasting), Counter[str]()))

    @cached_property
    def repels_pods(self) -> bool:
        return bool(_required(self, "podAntiAffinity"))

    @property
    def claims(self) -> set[str]:
        """The claims that it mounts, as "namespace/name"."""
        sources = (volume.get("persistentVolumeClaim") for volume in self.spec.get("volumes") or ())
        return {f"{self.namespace}/{source['claimName']}" for source in sources if source}


def fits(pod: Pod, node: str, nodes: Mapping[str, Object], neighbours: Sequence[Pod]) -> bool:
    """Whether the pod could run on this one of the `nodes`, beside the `neighbours` in the cluster."""
    live = nodes.get(node)
    return (
        live is not None
        and not live["spec"].get("unschedulable")
        and all(tolerates(pod, taint) for taint in live["spec"].get("taints") or ())
        and _selects_node(pod, live)
        and _has_capacity(live, [pod, *(neighbour for neighbour in neighbours if neighbour.node == node)])
        and not (pod.repels_pods and any(_repels(pod, other, live, nodes.get(other.node)) for other in neighbours))
        and not any(_repels(other, pod, live, nodes.get(other.node)) for other in neighbours if other.repels_pods)
    )


def tolerates(pod: Pod, taint: Object) -> bool:
    """Whether the scheduler may put the pod on a node with this taint."""
    return taint["effect"] == "PreferNoSchedule" or any(
        toleration.get("effect", "") in ("", taint["effect"])
        and toleration.get("key", "") in ("", taint["key"])
        and (toleration.get("operator") == "Exists" or toleration.get("value", "") == taint.get("value", ""))
        for toleration in pod.spec.get("tolerations") or ()
    )


def _required(pod: Pod, kind: str) -> Any:
    return ((pod.spec.get("affinity") or {}).get(kind) or {}).get("requiredDuringSchedulingIgnoredDuringExecution")


def _selects_node(pod: Pod, node: Object) -> bool:
    labels, fields = _labels(node), {"metadata.name": node["metadata"]["name"]}
    terms = (_required(pod, "nodeAffinity") or {}).get("nodeSelectorTerms") or [{}]
    return _selects({"matchLabels": pod.spec.get("nodeSelector")}, labels) and any(
        _selects(term, labels) and _selects({"matchExpressions": term.get("matchFields")}, fields) for term in terms
    )


def _labels(node: Object) -> Mapping[str, str]:
    return node["metadata"].get("labels") or {}


def _selects(selector: Object, labels: Mapping[str, str]) -> bool:
    equal = all(labels.get(key) == value for key, value in (selector.get("matchLabels") or {}).items())
    return equal and all(
        _matches_expression(rule, labels.get(rule["key"])) for rule in selector.get("matchExpressions") or ()
    )


def _matches_expression(rule: Object, value: str | None) -> bool:
    operator, values = rule["operator"], rule.get("values") or []
    if operator in ("Gt", "Lt"):
        if value is None or not all(text.removeprefix("-").isdecimal() for text in (value, values[0])):
            return False
        return int(value) > int(values[0]) if operator == "Gt" else int(value) < int(values[0])
    present = value is not None
    return {"In": value in values, "NotIn": value not in values, "Exists": present}.get(operator, not present)


def _has_capacity(node: Object, pods: Sequence[Pod]) -> bool:
    """Whether the node has what the first pod requests, beside the others; one that is only planned has."""
    if not (allocatable := node.get("status", {}).get("allocatable")):
        return True
    return len(pods) <= int(allocatable.get("pods", len(pods))) and all(
        sum(pod.requests[name] for pod in pods) <= parse_quantity(str(allocatable.get(name, 0)))
        for name, amount in pods[0].requests.items()
        if amount
    )


def _requests(container: Object) -> Counter[str]:
    """In a template, a missing request defaults to the limit."""
    resources = container.get("resources") or {}
    amounts = (resources.get("limits") or {}) | (resources.get("requests") or {})
    return Counter({name: parse_quantity(str(amount)) for name, amount in amounts.items()})


def _repels(pod: Pod, neighbour: Pod, node: Object, other_node: Object | None) -> bool:
    """Whether a pod's anti-affinity forbids that one of the two is on each of these nodes."""
    return other_node is not None and any(
        (domain := _labels(node).get(term["topologyKey"])) is not None
        and _labels(other_node).get(term["topologyKey"]) == domain
        and ("namespaceSelector" in term or neighbour.namespace in (term.get("namespaces") or [pod.namespace]))
        and "labelSelector" in term
        and _selects(term["labelSelector"], neighbour.labels)
        for term in _required(pod, "podAntiAffinity") or ()
    )
