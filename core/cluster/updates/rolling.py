"""The order in which the nodes of a running cluster are updated, batch by batch."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Literal

from core.cluster.context import ClusterContext
from core.cluster.spec.layout import Node
from core.cluster.spec.update_order import UpdateOrder
from core.cluster.updates.node_update import UPDATING, begin_update_step, is_ready
from core.engine.step import Step
from core.kube.client.api import Object
from core.model.phases import Trait
from core.support.shared_requests import SharedRequest

NodeState = Literal["serving", "changing", "away"]
"""A registered node is serving, changing (its update has begun), or away (not ready or unreachable)."""


def batch_nodes(nodes: Sequence[Node], states: Mapping[str, NodeState], max_unavailable: int) -> UpdateOrder:
    """Nodes whose update has begun come first; then control planes, workers and gateways.

    At most `max_unavailable` workers are updated together, minus those that are away, and never all of them, so that
    evicted pods can run somewhere. Control planes and gateways go one at a time. New nodes and those that are away
    serve nothing, so they neither wait nor are waited for.
    """
    workers = [states.get(node.name) for node in nodes if node.role == "worker"]
    batch_size = max(1, min(max_unavailable - workers.count("away"), len(workers) - workers.count("away") - 1))
    batches = list[Sequence[str]]()
    for state in ("changing", "serving"):
        for role, size in (("control-plane", 1), ("worker", batch_size), ("gateway", 1)):
            names = [node.name for node in nodes if node.role == role and states.get(node.name) == state]
            batches += _batches(names, size)
    return UpdateOrder.of(batches)


def _batches(names: Sequence[str], size: int) -> Iterator[Sequence[str]]:
    return (names[start : start + size] for start in range(0, len(names), size))


async def observe_update_order(context: ClusterContext) -> UpdateOrder:
    """The order for the nodes' current state; empty if the API does not answer, as nothing is ready then."""
    if not context.api_exists or _has_moved(context):
        return UpdateOrder()
    states = {live["metadata"]["name"]: node_state(context, live) for live in await context.listed("/api/v1/nodes")}
    return batch_nodes(context.blueprint.layout.nodes, states, context.blueprint.cluster.updates.max_unavailable)


def _has_moved(context: ClusterContext) -> bool:
    """Whether the only API server has a new address: no node can reach it, so no pod would leave one."""
    blueprint, [first, *others] = context.blueprint, context.blueprint.layout.control_planes
    record = context.store.machines.get(context.environment, first.name)
    return not others and record is not None and record.address != blueprint.addresses.get(first.name)


def node_state(context: ClusterContext, live: Object) -> NodeState:
    """The state of a Node object; one whose machine did not answer is away."""
    if live["metadata"]["name"] not in context.blueprint.quirks:
        return "away"
    if UPDATING in live["metadata"].get("annotations", {}):
        return "changing"
    return "serving" if is_ready(live) else "away"


def with_node_updates(context: ClusterContext, steps: Sequence[Step]) -> list[Step]:
    """The cluster's steps, and for each node in service the step that begins its update.

    That step runs the probes of the steps that restart the node's daemons, so these share their requests with it.
    """
    restarting: dict[str, list[Step]] = defaultdict(list)
    steps_by_id = {step.id: step for step in steps}
    for step in steps:
        if Trait.RESTARTS in step.phase.traits and step.target in context.update_order:
            steps_by_id[step.id] = replace(step, probe=SharedRequest(step.probe).answer)
            restarting[step.target].append(steps_by_id[step.id])
    nodes = (node for node in context.blueprint.layout.nodes if node.name in restarting)
    return [*steps_by_id.values(), *(begin_update_step(context, node, restarting[node.name]) for node in nodes)]
