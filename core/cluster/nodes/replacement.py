"""Steps that free the place of a machine whose node stays; the next deployment puts another one there."""

from __future__ import annotations

from collections.abc import Sequence

from core.cluster.context import ClusterContext
from core.cluster.etcd import voters
from core.cluster.nodes import removal
from core.cluster.spec.layout import Node
from core.cluster.spec.membership import Member, MemberChange
from core.cluster.volumes.evacuation import evacuation_step
from core.engine.step import Step


def replacement_member_changes(nodes: Sequence[Node], members: Sequence[Member]) -> list[MemberChange]:
    """The members that leave etcd with these nodes, one after another."""
    voting = [member.name for member in members if not member.learner]
    leaving = [node.name for node in nodes if node.name in voting]
    return [
        MemberChange("leave", name, len(voting) - done, len(voting) - done - 1) for done, name in enumerate(leaving)
    ]


def replacement_steps(context: ClusterContext, nodes: Sequence[Node], members: Sequence[Member] | None) -> list[Step]:
    """Drain each machine that lives, move its volumes, and remove all that belongs to it, one after another.

    `members` are etcd's, None if it was never up: then the machines have nothing to leave.
    """
    if members is None:
        return [removal.release_machine_step(context, node, ()) for node in nodes]
    moves = {move.name: move for move in replacement_member_changes(nodes, members)}
    steps: list[Step] = []
    for node in nodes:
        before = [steps[-1].id] if steps else []
        only = context.blueprint.layout.api_servers == (node,)
        if not only:
            steps.append(removal.drain_step(context, node, before))
            before = [steps[-1].id]
        steps.append(evacuation_step(context, node, before, [gone.name for gone in nodes]))
        if not only and node.role == "control-plane" and context.exists(node):
            steps.append(removal.stop_step(context, "stop-api", node, [steps[-1].id]))
        steps.append(voters.leave_step(context, node, frozenset({steps[-1].id}), moves.get(node.name)))
        if not only:
            # Without the only API server, nobody can be asked: the next machine takes over its node and its network.
            steps.append(removal.delete_node_step(context, node, [steps[-1].id]))
            steps.append(removal.delete_network_data_step(context, node, [steps[-1].id]))
        steps.append(removal.release_machine_step(context, node, [steps[-1].id]))
    return steps
