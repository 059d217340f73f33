"""etcd's steps: voters bootstrap in parallel; later ones join one after another, first as learners."""

from __future__ import annotations

from collections.abc import Sequence

from core.cluster.context import ETCD_ROSTER, ETCD_STARTED, ClusterContext, single_change
from core.cluster.daemons.etcd import (
    DATA,
    etcd_state,
    etcdctl,
    find_member,
    find_member_at,
    has_data,
    initial_file,
    leader_endpoint,
    list_members,
    no_etcd_state,
    peer_url,
)
from core.cluster.etcd.slow_members import answers_slowly
from core.cluster.spec.layout import Node
from core.cluster.spec.membership import Member, MemberChange, all_voters_started, why_unsafe
from core.engine.step import Change, Report, Step
from core.machines.apply_state import apply_state
from core.machines.difference import diff
from core.machines.facts import gather
from core.machines.observed import Facts
from core.machines.ssh.connection import Connection
from core.model.phases import Phase
from core.support.backoff import Backoff
from core.support.deadlines import moved
from core.support.errors import Refusal, Transient, Trouble, Unknown


def voter_step(context: ClusterContext, node: Node, roster: Sequence[str]) -> Step:
    """Make a node a voter: bootstrap it together with the others of `roster`, or join it to them."""

    async def probe() -> Sequence[Change]:
        if not context.exists(node):
            return await _new_machine_changes(context, node)
        connection = await context.connect(node)
        changes = await _state_changes(context, connection, node)
        return changes or await _membership_changes(context, connection, node)

    async def apply(changes: Sequence[Change], report: Report) -> None:
        if await _was_bootstrapped(context):
            await _join(context, node, report)
        else:
            await _bootstrap(context, node, roster, report)

    return context.step(Phase.ETCD, f"etcd on {node.name}", probe, apply, node=node, deadline=240)


def no_etcd_step(context: ClusterContext, node: Node) -> Step:
    """Remove etcd from a node that should not vote."""
    return context.state_step(Phase.ETCD, f"no etcd on {node.name}", node, no_etcd_state)


def leave_step(context: ClusterContext, node: Node, member_change: MemberChange | None) -> Step:
    """Remove a node from etcd's members, whether its machine still exists or not.

    `member_change` is None if it is not known yet whether the node is a member.
    """

    async def probe() -> Sequence[Change]:
        members = await list_members(await context.voter(exclude=node.name))
        if _member_of(context, members, node) is None:
            return []
        return single_change("delete", f"etcd member {node.name}", member_change.preview() if member_change else "")

    async def apply(changes: Sequence[Change], report: Report) -> None:
        await _leave(context, node, report)

    return context.step(Phase.LEAVE_ETCD, f"remove {node.name} from etcd", probe, apply, node=node, deadline=120)


def stray_learners_step(context: ClusterContext, names: Sequence[str]) -> Step:
    """Remove learners that should not vote: left by an interrupted join, they block other learners.

    `names` are the nodes that should vote.
    """

    async def probe() -> Sequence[Change]:
        learners = stray_learners(context, await context.ask_voter(list_members), names)
        return [Change("delete", f"etcd learner {member.name or member.peer}") for member in learners]

    async def apply(changes: Sequence[Change], report: Report) -> None:
        voter = await context.voter()
        await _remove_learners(voter, stray_learners(context, await list_members(voter), names), report)

    return context.step(Phase.STRAY_LEARNERS, "remove stray etcd learners", probe, apply, deadline=120)


def stray_learners(context: ClusterContext, members: Sequence[Member], names: Sequence[str]) -> list[Member]:
    """The learners that are not among these nodes; a learner that never started has only its peer URL."""
    nodes = [node for node in context.blueprint.layout.nodes if node.name in names]
    peers = {peer_url(context.blueprint, node) for node in nodes if node.name in context.blueprint.addresses}
    return [member for member in members if member.learner and member.peer not in peers]


async def _remove_learners(voter: Connection, learners: Sequence[Member], report: Report) -> None:
    for member in learners:
        await _change_membership(voter, f"member remove {member.id}", report)
        report(f"etcd: removed learner {member.name or member.peer}")


async def _new_machine_changes(context: ClusterContext, node: Node) -> Sequence[Change]:
    try:
        return diff(etcd_state(context.blueprint, node), Facts.absent(), context.artifacts)
    except Unknown as unknown:
        return single_change("create", f"etcd on {node.name}", f"when {unknown} is known")


async def _state_changes(context: ClusterContext, connection: Connection, node: Node) -> list[Change]:
    try:
        desired = etcd_state(context.blueprint, node)
    except Unknown as unknown:
        return single_change("create", f"etcd on {node.name}", f"when {unknown} is known")
    return list(diff(desired, await gather(connection, desired), context.artifacts))


async def _membership_changes(context: ClusterContext, connection: Connection, node: Node) -> list[Change]:
    try:
        own_member = await find_member_at(connection, peer_url(context.blueprint, node))
    except Transient as trouble:
        return single_change("wait", f"etcd member {node.name}", trouble.what)
    if own_member is None or not own_member.name:
        return single_change("create", f"etcd member {node.name}", "add as learner, then promote")
    if own_member.learner:
        return single_change("update", f"etcd member {node.name}", "promote the learner")
    is_healthy = own_member.healthy or await answers_slowly(context, node)
    return [] if is_healthy else single_change("wait", f"etcd member {node.name}", "is not healthy")


async def _was_bootstrapped(context: ClusterContext) -> bool:
    """Whether this cluster's etcd was ever up, according to the store or to a voter."""
    if context.store.values.get(context.environment, context.name, ETCD_STARTED):
        return True
    try:
        members = await context.ask_voter(list_members)
    except (Trouble, OSError):
        return False
    return all_voters_started(members)


async def _bootstrap(context: ClusterContext, node: Node, roster: Sequence[str], report: Report) -> None:
    await _store_roster(context, roster)
    connection = await context.connect(node)
    report(f"etcd on {node.name}: bootstrapping with {', '.join(roster)}")
    if not await has_data(connection):
        layout = context.blueprint.layout
        peers = {name: peer_url(context.blueprint, layout.node(name)) for name in roster}
        await connection.put(initial_file(peers, existing=False, token=_token(context)))
    await _start_etcd(context, connection, node, report)
    await _wait_until_member(context, connection, node)
    report(f"etcd on {node.name} is up")


async def _store_roster(context: ClusterContext, roster: Sequence[str]) -> None:
    """Store the nodes that bootstrap etcd, and refuse if others began before: their data would never match."""
    earlier: list[str] = context.store.values.get(context.environment, context.name, ETCD_ROSTER, [])
    layout = context.blueprint.layout
    existing = [node for node in (*layout.nodes, *layout.leaving) if node.name in earlier and context.exists(node)]
    if sorted(earlier) != sorted(roster):
        for node in existing:
            if await has_data(await context.connect(node)):
                raise Refusal(
                    f"etcd's bootstrap was interrupted and must be finished on the same nodes: {', '.join(earlier)}",
                    where=context.name,
                    fix="deploy once with the previous numbers of machines",
                )
    context.store.values.set(context.environment, context.name, ETCD_ROSTER, list(roster))


async def _join(context: ClusterContext, node: Node, report: Report) -> None:
    connection = await context.connect(node)
    if await has_data(connection):
        await _start_with_data(context, connection, node, report)
        if not await _membership_changes(context, connection, node):
            return
    peer = peer_url(context.blueprint, node)
    voter = await context.voter(exclude=node.name)
    own_member = await _ensure_member(context, voter, connection, node, report)
    if not await has_data(connection):
        members = await list_members(voter)
        peers = {member.name or node.name: member.peer for member in members}
        await connection.put(initial_file(peers, existing=True, token=_token(context)))
    await _start_etcd(context, connection, node, report)
    if own_member.learner:
        await _promote(voter, peer, node, report)
    await _wait_until_member(context, connection, node)


async def _start_with_data(context: ClusterContext, connection: Connection, node: Node, report: Report) -> None:
    """Write etcd's files and start it before any member is asked: with expired certificates, none of them answers."""
    try:
        await _start_etcd(context, connection, node, report)
    except (Transient, Refusal):
        raise
    except Trouble as trouble:
        # A removed member does not start. Once the other members confirm that, its data is set aside.
        report(f"etcd on {node.name} does not start with the data that it has: {trouble.what}", "warning")


async def _ensure_member(
    context: ClusterContext, voter: Connection, connection: Connection, node: Node, report: Report
) -> Member:
    """The node's own membership: an existing one is kept, otherwise the node is added as a learner."""
    peer = peer_url(context.blueprint, node)
    members = await list_members(voter)
    own_member = _member_of(context, members, node)
    has_old_data = await has_data(connection)
    if own_member is not None and own_member.name and not has_old_data:
        if own_member.has_started:
            report(f"etcd: {node.name} has lost its data; removing its old membership", "warning")
        else:
            report(f"etcd has started without {node.name}, which joins as a new member")
        await _change_membership(voter, f"member remove {own_member.id}", report)
        members, own_member = await list_members(voter), None
    elif own_member is not None and own_member.peer != peer:
        # It still reaches the others, but they use the address that the membership has (etcd.io, "Runtime
        # reconfiguration", "Update advertise peer URLs").
        report(f"etcd: {node.name} has moved from {own_member.peer} to {peer}")
        await _change_membership(voter, f"member update {own_member.id} --peer-urls={peer}", report)
    if own_member is None:
        _refuse_unsafe(members, "join", node)
        # etcd takes one learner (`--max-learners`). Another one is from an interrupted join, and joins again later.
        await _remove_learners(voter, [member for member in members if member.learner], report)
        if has_old_data:
            await _set_aside(connection, report)
        voters = sum(not member.learner for member in members)
        report(
            f"etcd: adding {node.name} as a learner; {MemberChange('join', node.name, voters, voters + 1).preview()}"
        )
        await _change_membership(voter, f"member add {node.name} --learner --peer-urls={peer}", report)
        own_member = find_member(await list_members(voter), peer)
    if own_member is None:
        raise Transient("etcd does not list the newly added member", where=node.name)
    return own_member


async def _set_aside(connection: Connection, report: Report) -> None:
    report(f"etcd: the data on {connection.name} belongs to no member; setting it aside", "warning")
    await connection.run(f"systemctl stop etcd.service; mv {DATA} {DATA}.removed-$(date +%s)")


async def _promote(voter: Connection, peer: str, node: Node, report: Report) -> None:
    """Promote the learner once it is in sync; etcd refuses earlier (before 90 % of the leader's log)."""
    pauses = Backoff()
    while True:
        members = await list_members(voter)
        own_member = find_member(members, peer)
        if own_member is None:
            raise Transient("the learner is no longer a member", where=node.name)
        if not own_member.learner:
            return
        try:
            await etcdctl(voter, f"member promote {own_member.id}", endpoints=leader_endpoint(members))
            report(f"etcd: {node.name} is now a voter")
            moved()
            return
        except Transient as trouble:
            if "in sync" not in trouble.what and "unhealthy" not in trouble.what:
                raise
            await pauses.wait()


async def _leave(context: ClusterContext, node: Node, report: Report) -> None:
    voter = await context.voter(exclude=node.name)
    members = await list_members(voter)
    own_member = _member_of(context, members, node)
    if own_member is None:
        return
    if not own_member.learner:
        _refuse_unsafe(members, "leave", node)
    # Only the leader accepts move-leader. If its machine is unreachable, the others elect one when it is removed.
    if own_member.leader and context.exists(node):
        successor = next(
            member for member in members if member.healthy and not member.learner and member.id != own_member.id
        )
        report(f"etcd: moving leadership from {node.name} to {successor.name}")
        await etcdctl(await context.connect(node), f"move-leader {successor.id}")
    await _change_membership(voter, f"member remove {own_member.id}", report)
    report(f"etcd: removed {node.name}")


async def _start_etcd(context: ClusterContext, connection: Connection, node: Node, report: Report) -> None:
    desired = etcd_state(context.blueprint, node)
    await apply_state(connection, desired, await gather(connection, desired), context.artifacts, report)


async def _wait_until_member(context: ClusterContext, connection: Connection, node: Node) -> None:
    pauses = Backoff()
    while await _membership_changes(context, connection, node):
        await pauses.wait()


async def _change_membership(voter: Connection, command: str, report: Report) -> None:
    """Change the membership, and retry while etcd reports that it is unhealthy.

    For five seconds after a member joined, etcd's strict check refuses the next change with "unhealthy cluster".
    """
    reported, pauses = False, Backoff()
    while True:
        try:
            await etcdctl(voter, command)
            return
        except Transient as trouble:
            if "unhealthy" not in trouble.what:
                raise
            if not reported:
                report(f"waiting until etcd accepts the change: {trouble.what}")
            reported = True
            await pauses.wait()


def _member_of(context: ClusterContext, members: Sequence[Member], node: Node) -> Member | None:
    """A node's member, found by name because its address may have changed.

    A member that has never started has no name, only the address that it was added with.
    """
    if named := next((member for member in members if member.name == node.name), None):
        return named
    try:
        at_address = find_member(members, peer_url(context.blueprint, node))
    except Unknown:
        return None
    return at_address if at_address and not at_address.name else None


def _refuse_unsafe(members: Sequence[Member], kind: str, node: Node) -> None:
    reason = why_unsafe(members, "join" if kind == "join" else "leave", node.name)
    if reason:
        raise Refusal(reason, where=f"etcd member {node.name}")


def _token(context: ClusterContext) -> str:
    return f"{context.environment}-{context.name}"
