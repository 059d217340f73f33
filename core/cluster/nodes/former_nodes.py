"""Removes nodes that a restored etcd still lists although their machines have since been removed."""

from __future__ import annotations

from collections.abc import Sequence

from core.cluster.context import ClusterContext
from core.cluster.nodes import removal
from core.cluster.spec.layout import Node
from core.cluster.spec.node_labels import ROLE_LABEL
from core.cluster.waiting import api_problem
from core.engine.step import Change, Report, Step
from core.kube.client import paths
from core.kube.rows import NodeRow
from core.model.phases import Phase


def former_nodes_step(context: ClusterContext) -> Step:
    """Delete the nodes that Gondolier created and no longer has, with their pod network data."""

    async def probe() -> Sequence[Change]:
        if await api_problem(context):
            return []
        return [Change("delete", f"node {node.name}") for node in await _former_nodes(context)]

    async def apply(changes: Sequence[Change], report: Report) -> None:
        for node in await _former_nodes(context):
            for step in (
                removal.delete_node_step(context, node),
                removal.delete_network_data_step(context, node),
            ):
                if pending := await step.probe():
                    await step.apply(pending, report)

    title = "remove nodes without a machine"
    return context.step(Phase.FORMER_NODES, title, probe, apply, deadline=120)


def _address(row: NodeRow) -> str | None:
    return next((address.address for address in row.status.addresses if address.type == "InternalIP"), None)


async def _former_nodes(context: ClusterContext) -> list[Node]:
    layout = context.blueprint.layout
    node_names = {node.name for node in (*layout.nodes, *layout.leaving)}
    rows = await (await context.api()).list(paths.collection("v1", "nodes"), NodeRow)
    return [
        Node(row.metadata.name, "worker", 0, _address(row))
        for row in rows
        if row.metadata.name not in node_names and any(label.startswith(ROLE_LABEL) for label in row.metadata.labels)
    ]
