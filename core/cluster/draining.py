"""What a drain of a node would change."""

from __future__ import annotations

from core.cluster.context import ClusterContext, single_change
from core.cluster.layout import Node
from core.engine.step import Change
from core.kube import paths
from core.kube.access import Object
from core.kube.drain import NodePods, check_losses, pod_name, sort_pods
from core.kube.rows import PodRow, PodSpec
from core.kube.rows.parts import Part

DRAIN_SECONDS = 300.0
"""How long a drain waits for pods protected by a PodDisruptionBudget."""

_CORDON = ("node.kubernetes.io/unschedulable", "NoSchedule")
"""The taint of a cordoned node."""


class _Toleration(Part, frozen=True):
    key: str = ""
    effect: str = ""


class _Spec(PodSpec, frozen=True):
    tolerations: tuple[_Toleration, ...] = ()


class _Pod(PodRow, frozen=True):
    spec: _Spec = _Spec()

    @property
    def ignores_cordons(self) -> bool:
        key, effect = _CORDON
        return any(one.key in ("", key) and one.effect in ("", effect) for one in self.spec.tolerations)


async def pods_to_move(context: ClusterContext, node: Node, live: Object) -> NodePods:
    """The pods that a drain would move; from a cordoned node not those that would come back at once.

    Raises:
        Refusal: some would be lost.
    """
    cluster, cordoned = await context.api(), live["spec"].get("unschedulable", False)
    pods = await cluster.list(paths.pods(), _Pod, fields=f"spec.nodeName={node.name}")
    node_pods = sort_pods([pod for pod in pods if not (cordoned and pod.ignores_cordons)])
    check_losses(node_pods, node.name, cluster.name, empty=True)
    return node_pods


async def drain_changes(context: ClusterContext, node: Node, live: Object) -> list[Change]:
    """The pods that would leave and the data that would be lost; empty if the node is drained."""
    node_pods = await pods_to_move(context, node, live)
    remaining = [pod_name(pod) for pod in (*node_pods.moved, *node_pods.orphans)]
    if live["spec"].get("unschedulable") and not remaining:
        return []
    losses = [Change("delete", f"data in emptyDir volumes of pod {pod_name(pod)}") for pod in node_pods.unapproved]
    moving = "cordon" + (f", and move {', '.join(remaining)}" if remaining else "")
    return [*single_change("update", f"node {node.name}", moving), *losses]
