"""The order in which the nodes of a running cluster are changed: one batch after another."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import pairwise
from types import MappingProxyType
from typing import Literal

from core.cluster.context import ClusterContext
from core.cluster.spec.layout import Node
from core.cluster.updates.node_update import UPDATING, begin_update_step
from core.engine.step import Step
from core.kube.client.api import Object
from core.machines.steps import Unknown
from core.support.errors import Trouble
from core.support.shared_requests import SharedRequest

RESTARTING = ("runtime", "balancer", "kubelet", "network", "gateway")
"""The phases that restart a node's daemons."""

_PATIENCE = 10.0
"""Seconds for the API to say which nodes serve."""

NodeState = Literal["serving", "changing", "away"]
"""What a registered node does: it serves, its change has begun, or it is not ready or does not answer."""


@dataclass(frozen=True, slots=True)
class UpdateOrder:
    """The names of the nodes that wait for each other; all others are changed at once."""

    batches: tuple[tuple[str, ...], ...] = ()
    _places: Mapping[str, int] = field(default_factory=lambda: MappingProxyType({}))

    @classmethod
    def of(cls, batches: Sequence[Sequence[str]]) -> UpdateOrder:
        places = {name: place for place, batch in enumerate(batches) for name in batch}
        return cls(tuple(map(tuple, batches)), MappingProxyType(places))

    def __contains__(self, name: str) -> bool:
        return name in self._places

    def ahead(self, name: str) -> tuple[str, ...]:
        """The batch in front of the one with this node."""
        place = self._places[name]
        return self.batches[place - 1] if place else ()


def batch_nodes(nodes: Sequence[Node], standings: Mapping[str, NodeState], most: int) -> UpdateOrder:
    """Nodes whose change has begun come first; then control planes, workers and gateways.

    At most `most` workers are changed together, less those that are away, and never all of them: somebody has to take
    the pods. Control planes and gateways leave one at a time. New nodes and those that are away lose nothing by a
    change, so they do not wait, and nobody waits for them.
    """
    workers = [standings.get(node.name) for node in nodes if node.role == "worker"]
    at_once = max(1, min(most - workers.count("away"), len(workers) - workers.count("away") - 1))
    batches = list[Sequence[str]]()
    for standing in ("changing", "serving"):
        for role, size in (("control-plane", 1), ("worker", at_once), ("gateway", 1)):
            names = [node.name for node in nodes if node.role == role and standings.get(node.name) == standing]
            batches += _batches(names, size)
    return UpdateOrder.of(batches)


def _batches(names: Sequence[str], size: int) -> Iterator[Sequence[str]]:
    return (names[start : start + size] for start in range(0, len(names), size))


async def observe_update_order(context: ClusterContext) -> UpdateOrder:
    """The line of the nodes as they are now; empty if the API does not answer, as nothing is ready then."""
    if not context.api_exists or _has_moved(context):
        return UpdateOrder()
    try:
        async with asyncio.timeout(_PATIENCE):
            listed = await (await context.api()).get("/api/v1/nodes")
    except (Trouble, OSError, Unknown):
        return UpdateOrder()
    standings = {item["metadata"]["name"]: _standing(context, item) for item in (listed or {}).get("items", [])}
    return batch_nodes(context.blueprint.layout.nodes, standings, context.blueprint.cluster.updates.max_unavailable)


def _has_moved(context: ClusterContext) -> bool:
    """Whether the only API server has a new address: no node can reach it, so no pod would leave one."""
    blueprint, [first, *others] = context.blueprint, context.blueprint.layout.control_planes
    known = context.store.machines.get(context.environment, first.name)
    return not others and known is not None and known.address != blueprint.addresses.get(first.name)


def _standing(context: ClusterContext, live: Object) -> NodeState:
    if live["metadata"]["name"] not in context.blueprint.quirks:
        return "away"
    if UPDATING in live["metadata"].get("annotations", {}):
        return "changing"
    conditions = live.get("status", {}).get("conditions", ())
    ready = any(one["type"] == "Ready" and one["status"] == "True" for one in conditions)
    return "serving" if ready else "away"


def order_updates(context: ClusterContext, line: UpdateOrder, steps: Sequence[Step]) -> list[Step]:
    """The cluster's steps, with a turn for each node in the line before its daemons are restarted.

    A turn ends when the node is ready: that step takes it into service again. API servers are changed before, one after
    another, as no kubelet may be newer than any of them (kubernetes.io, version skew policy).
    """
    found = {step.id: step for step in steps}
    # All others come after the head's anyway.
    planes = [node for node in context.blueprint.layout.control_planes if node.name in line]
    planes.sort(key=lambda node: node != context.first_control_plane)
    servers = [context.id("control-plane", node) for node in planes]
    for ahead, server in pairwise(servers):
        found[server] = replace(found[server], behind=frozenset({ahead}))
    for node in context.blueprint.layout.nodes:
        if node.name in line:
            ahead_of_it = [f"{context.name}/{name}/ready" for name in line.ahead(node.name)] or servers
            found |= {step.id: step for step in _turn(context, node, found, frozenset(ahead_of_it))}
    return list(found.values())


def _turn(context: ClusterContext, node: Node, found: Mapping[str, Step], behind: frozenset[str]) -> Iterator[Step]:
    restarting = [found[name] for phase in RESTARTING if (name := context.id(phase, node)) in found]
    # The turn asks the same as these steps: together, they ask once.
    restarting = [replace(step, probe=SharedRequest(step.probe).answer) for step in restarting]
    turn = replace(begin_update_step(context, node, restarting), behind=behind)
    yield turn
    for step in restarting:
        yield replace(step, requires=step.requires | {turn.id}, behind=behind)
    ready = found[context.id("ready", node)]
    yield replace(ready, requires=ready.requires | {step.id for step in restarting}, behind=behind)
