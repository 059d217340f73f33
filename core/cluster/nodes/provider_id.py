"""Recreates the Node object of a replaced server, because a node's provider id is immutable.

Source: `ValidateNodeUpdate` in kubernetes, pkg/apis/core/validation/validation.go.
"""

from __future__ import annotations

from collections.abc import Sequence

from core.cluster.context import ClusterContext, single_change
from core.cluster.spec.layout import Node
from core.cluster.spec.node_labels import APPLIED
from core.cluster.waiting import api_problem
from core.engine.step import Change, Report, Step
from core.kube.client import paths
from core.kube.client.api import Object
from core.model.phases import Phase


def recreate_node_step(context: ClusterContext, node: Node) -> Step:
    """Replace a Node object that refers to the old server, before the new server's kubelet starts."""

    async def stale_node() -> Object | None:
        machine = context.machines.get(node.name)
        if machine is None or await api_problem(context):
            return None
        live = await (await context.api()).get(paths.node(node.name))
        return live if live and has_stale_provider_id(live, machine.provider_id) else None

    async def probe() -> Sequence[Change]:
        return single_change("update", f"node {node.name}", "belongs to a former server") if await stale_node() else []

    async def apply(_: Sequence[Change], report: Report) -> None:
        if live := await stale_node():
            api = await context.api()
            await api.delete(paths.node(node.name), uid=live["metadata"]["uid"])
            await api.create(paths.collection("v1", "nodes"), recreated_node(live))
            report(f"node {node.name} created again for its new server")

    return context.step(Phase.RECREATE_NODE, f"node of {node.name}", probe, apply, node=node)


def has_stale_provider_id(live: Object, provider_id: str) -> bool:
    """Whether the id's last segment differs; a user's cloud controller may put a region before it."""
    node_provider_id = str(live["spec"].get("providerID", ""))
    return (
        bool(node_provider_id and provider_id) and node_provider_id.rpartition("/")[2] != provider_id.rpartition("/")[2]
    )


def recreated_node(live: Object) -> Object:
    """A Node with the labels, taints and cordon that users gave the old one; Kubernetes adds its own again."""
    metadata, spec = live["metadata"], live["spec"]
    annotations = {key: value for key, value in metadata.get("annotations", {}).items() if key == APPLIED}
    taints = [taint for taint in spec.get("taints") or () if not taint["key"].startswith("node.kubernetes.io/")]
    return {
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {"name": metadata["name"], "labels": metadata.get("labels", {}), "annotations": annotations},
        "spec": {"taints": taints, "unschedulable": bool(spec.get("unschedulable"))},
    }
