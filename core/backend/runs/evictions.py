"""Enforces guardrails for the pods that an action evicts when it drains a node."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from core.actions import Selection, action, guardrails
from core.api.objects import ClusterRef, Target
from core.backend.guards import read_guardrails
from core.backend.records import Records
from core.cluster.spec.layout import Node
from core.environment.context import EnvironmentContext
from core.environment.plan.replacements import replacement_groups
from core.kube.tables.kinds import NODE
from core.operations.guards.removals import removed_by
from core.support.errors import Refusal, Trouble


async def refuse_guarded_evictions(
    records: Records, context: EnvironmentContext, name: str, staying: Iterable[Node] = ()
) -> None:
    """Raises `Refusal` if the action drains a node with pods that a guardrail keeps from being deleted.

    The action drains the nodes that leave or stop being workers, and the nodes in `staying`.
    """
    requested, rails = action(name), read_guardrails()
    nodes = tuple(
        node
        for node in _drained(context, {*staying, *_former_workers(records, context)})
        if guardrails.depends_on_removals(requested, node, rails)
    )
    selection = Selection(records.status(records.record(context.name)), objects=nodes, guardrails=rails)
    selection = replace(selection, removed={node: await _evicted(context, node) for node in nodes})
    if nodes and (reason := guardrails.refusal(requested, selection)):
        raise Refusal(reason, where=context.name)


def _former_workers(records: Records, context: EnvironmentContext) -> Iterator[Node]:
    """The control planes of clusters that get their first workers."""
    for deployed in records.deployed(context.name).clusters():
        cluster = context.clusters.get(deployed.name)
        if cluster and not deployed.workers.count and deployed.control_plane.taints != ():
            yield from (node for node in cluster.blueprint.layout.control_planes if not node.runs_pods)


def _drained(context: EnvironmentContext, staying: set[Node]) -> Iterator[Target]:
    """The nodes to drain: `staying`, and those that leave or are replaced. Dead nodes have no pods to evict."""
    leaving = [
        (cluster, (*cluster.blueprint.layout.leaving, *filter(staying.__contains__, cluster.blueprint.layout.nodes)))
        for cluster in context.clusters.values()
    ]
    for cluster, nodes in (*leaving, *replacement_groups(context)):
        place = ClusterRef(context.name, cluster.name)
        yield from (Target(place, NODE, node.name) for node in nodes if node.name in context.facts)


async def _evicted(context: EnvironmentContext, node: Target) -> Sequence[Target]:
    try:
        return await removed_by(await context.api(node.cluster.cluster)(), "drain", node, {})
    except Trouble as trouble:
        message = f"the guardrails cannot be checked for the pods on {node.name}: {trouble.what}"
        raise Refusal(message, where=trouble.where, fix=trouble.fix) from None
