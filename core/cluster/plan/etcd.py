"""The steps that bring etcd's members to those that the document asks for."""

from __future__ import annotations

from collections.abc import Sequence

from core.cluster.context import ClusterContext
from core.cluster.etcd import voters
from core.cluster.etcd.restore_request import pending_restore
from core.cluster.spec.layout import Node
from core.cluster.spec.membership import Member, MemberChange, plan_member_changes
from core.engine.step import Step
from core.model.phases import Phase


def etcd_steps(context: ClusterContext) -> list[Step]:
    """A step for etcd on each node, one for each member that leaves, and one for stray learners if there are any."""
    members, desired = context.members, context.blueprint.voters
    roster = desired if members is None else [member.name for member in members]
    steps = (
        [voters.stray_learners_step(context, desired)] if voters.stray_learners(context, members or (), desired) else []
    )
    for node in context.blueprint.layout.nodes:
        steps.append(
            voters.voter_step(context, node, roster) if node.name in desired else voters.no_etcd_step(context, node)
        )
    leaves = ((node, change) for phase, node, change in membership_steps(context) if phase is Phase.LEAVE_ETCD)
    return [*steps, *(voters.leave_step(context, node, change) for node, change in leaves)]


def membership_steps(context: ClusterContext) -> list[tuple[Phase, Node, MemberChange | None]]:
    """The phase and the node of each step that changes etcd's members, in order, with its change if that is known.

    If etcd was up but does not answer, every node that should not vote may be a member, and leaves.
    """
    layout, desired = context.blueprint.layout, context.blueprint.voters
    if context.members is None:
        return []
    if not context.members:
        return [(Phase.LEAVE_ETCD, node, None) for node in (*layout.nodes, *layout.leaving) if node.name not in desired]
    return [
        (Phase.ETCD if change.kind == "join" else Phase.LEAVE_ETCD, _find_node(context, change.name), change)
        for change in etcd_member_changes(context, context.members)
    ]


def etcd_member_changes(context: ClusterContext, members: Sequence[Member]) -> tuple[MemberChange, ...]:
    """The changes that lead from these members to the desired voters, in order; empty if etcd does not answer."""
    # A member that never started has no name: its join is unfinished, and it is not a voter yet.
    current = [member.name for member in members if member.name and not member.learner]
    # Machines are drained one after another: members must leave in the same order, or two steps would wait for each
    # other.
    order, desired = [node.name for node in context.blueprint.layout.leaving], context.blueprint.voters
    current.sort(key=lambda name: order.index(name) if name in order else -1)
    lost = {name for name in current if is_lost(context, name)} | _unhealthy_leavers(members, desired)
    return plan_member_changes(current, desired, lost) if members else ()


def _unhealthy_leavers(members: Sequence[Member], desired: Sequence[str]) -> set[str]:
    """Unhealthy voters that should leave; until they do, a new member would need a larger quorum."""
    return {member.name for member in members if not (member.learner or member.healthy or member.name in desired)}


def is_lost(context: ClusterContext, name: str) -> bool:
    """Whether a member's machine is lost with its data; a machine that is only stopped can return.

    The one member that a restore begins with gets its data from a snapshot, on a new machine too.
    """
    if pending_restore(context):
        return False
    machine = context.machines.get(name)
    return machine is None or machine.status not in ("running", "stopped")


def _find_node(context: ClusterContext, name: str) -> Node:
    """The node with this name; a member without a node is treated as a leaving worker."""
    try:
        return context.blueprint.layout.node(name)
    except KeyError:
        return Node(name, "worker", 0)
