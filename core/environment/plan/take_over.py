"""What the take-over of another cluster's machine leaves behind."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import partial

from core.cluster.context import ClusterContext
from core.cluster.spec.layout import Node
from core.cluster.volumes.local import ROOTS
from core.engine.step import Loss, Step
from core.environment.context import EnvironmentContext
from core.machines.directory_trees import find_trees
from core.machines.facts import gather_host
from core.model.phases import Phase
from core.providers.marks import is_same_machine


def with_take_over_losses(context: EnvironmentContext, steps: Sequence[Step]) -> list[Step]:
    """The steps, of which those that take a machine over name the volumes that no claim will have any more."""
    if not context.ownership.taken or context.acts_on is not None:
        return list(steps)
    losses = {
        (Phase.SSH, node.name): partial(_losses, cluster, node)
        for cluster in context.clusters.values()
        for node in cluster.blueprint.layout.nodes
    }
    return [replace(step, losses=losses.get((step.phase, step.target), step.losses)) for step in steps]


async def _losses(cluster: ClusterContext, node: Node) -> list[Loss]:
    """Only the former cluster's etcd knows which directory is whose, and that is deleted."""
    ownership = cluster.ownership
    if not (cluster.exists(node) and cluster.display_name(node) in ownership.taken):
        return []
    facts = await gather_host(connection := await cluster.connect(node))
    is_kept = is_same_machine(ownership.own_mark(cluster.name, node.name), facts)
    if is_kept or not ownership.owner(cluster.name, node.name, facts):
        return []
    if all(root.empty for root in (await find_trees(connection, ROOTS[:1])).values()):
        return []
    text = (
        f"the former cluster's volumes stay unused in {ROOTS[0]} on {cluster.display_name(node)}, and "
        "claims start empty; to keep them, `gondolier import` that environment, or restore its backup"
    )
    return [Loss("cluster", cluster.name, text)]
