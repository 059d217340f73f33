"""Steps that remove a machine whose node stays declared; the next deployment creates its replacement."""

from __future__ import annotations

from collections.abc import Sequence

from core.cluster.context import ClusterContext
from core.cluster.etcd import voters
from core.cluster.nodes import removal
from core.cluster.spec.layout import Node
from core.cluster.spec.membership import Member, MemberChange
from core.cluster.volumes.evacuation import evacuation_step
from core.engine.step import Step
from core.model.phases import Phase


def replacement_member_changes(nodes: Sequence[Node], members: Sequence[Member]) -> list[MemberChange]:
    """The members that leave etcd with these nodes, one after another."""
    voting = [member.name for member in members if not member.learner]
    leaving = [node.name for node in nodes if node.name in voting]
    return [
        MemberChange("leave", name, len(voting) - removed, len(voting) - removed - 1)
        for removed, name in enumerate(leaving)
    ]


def replacement_steps(context: ClusterContext, nodes: Sequence[Node], members: Sequence[Member] | None) -> list[Step]:
    """The steps that drain each running machine, move its volumes, and remove all that belongs to it.

    `members` are etcd's, None if it was never up: the machines are then only released.
    """
    if members is None:
        return [removal.release_machine_step(context, node) for node in nodes]
    changes = {change.name: change for change in replacement_member_changes(nodes, members)}
    names = [node.name for node in nodes]
    return [step for node in nodes for step in _node_steps(context, node, names, changes.get(node.name))]


def _node_steps(context: ClusterContext, node: Node, names: Sequence[str], change: MemberChange | None) -> list[Step]:
    leave, release = voters.leave_step(context, node, change), removal.release_machine_step(context, node)
    if context.blueprint.layout.api_servers == (node,):
        # If the only API server goes, its replacement inherits the Node object and the network data.
        return [evacuation_step(context, node, None, names), leave, release]
    has_api_server = node.is_control_plane and context.exists(node)
    return [
        *removal.emptying_steps(context, node, names),
        *([removal.stop_step(context, Phase.STOP_API_SERVER, node)] if has_api_server else []),
        leave,
        removal.delete_node_step(context, node),
        removal.delete_network_data_step(context, node),
        release,
    ]
