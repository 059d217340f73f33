"""Machines that are replaced: by an action, or because the inventory has another one instead."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import replace

from core.cluster.context import ETCD_STARTED, ClusterContext
from core.cluster.daemons.etcd import list_members
from core.cluster.nodes.replacement import replacement_member_changes, replacement_steps
from core.cluster.spec.layout import Node
from core.cluster.spec.membership import Member, first_unsafe_change
from core.engine.step import Graph, Report
from core.environment.context import EnvironmentContext
from core.environment.data_migration.guarding import guarded
from core.environment.order.other_runs import REPLACEMENT_RULES
from core.environment.order.rule import ordered
from core.store.replacements import clear_replacement, is_replacement_pending, pending_replacements
from core.support.errors import Refusal, Trouble

ReplacementGroup = tuple[ClusterContext, tuple[Node, ...]]
"""Nodes of a cluster whose machines are replaced together."""


def replacement_groups(context: EnvironmentContext) -> list[ReplacementGroup]:
    """The declared nodes whose machines must be replaced: all dead ones together, then each running one.

    The environment must have been observed.
    """
    groups: list[ReplacementGroup] = []
    for cluster in context.clusters.values():
        nodes = [node for node in cluster.blueprint.layout.nodes if _needs_replacement(context, cluster, node)]
        dead = tuple(node for node in nodes if node.name not in context.facts)
        groups += [(cluster, dead)] if dead else []
        groups += [(cluster, (node,)) for node in nodes if node not in dead]
    return groups


def has_replacement_request(context: EnvironmentContext) -> bool:
    """Whether a user wants a machine to be replaced."""
    stored = (
        pending_replacements(context.store, context.name, cluster.name) for cluster in context.environment.clusters()
    )
    return context.replacing is not None or any(stored)


def _needs_replacement(context: EnvironmentContext, cluster: ClusterContext, node: Node) -> bool:
    record = context.store.machines.get(context.name, node.name)
    if record is None or node.name not in context.machines or node.name in context.withdrawn:
        return False
    if context.as_installed:
        return context.as_installed.rebuild and node.name in context.former and node.name not in context.facts
    return node.name in context.former or record == context.replacing or is_replacement_pending(context.store, record)


async def replacement_graph(context: EnvironmentContext, groups: Sequence[ReplacementGroup]) -> Graph:
    """The steps that remove the machines of these groups.

    Raises:
        Refusal: etcd needs one of the machines, or does not answer.
    """
    steps = []
    for cluster, nodes in groups:
        members = await _members(cluster, nodes)
        for node in nodes:
            if node.name not in context.facts:
                # It does not answer: nothing can be done on it.
                context.machines[node.name] = replace(context.machines[node.name], status="error")
        steps += replacement_steps(cluster, nodes, members)
    graph = ordered(context, steps, REPLACEMENT_RULES)
    return await guarded(context, graph) if steps else graph


async def needs_api_first(cluster: ClusterContext, nodes: Sequence[Node]) -> bool:
    """Whether the API, which the removal of these machines needs, is down, and could run on another machine."""
    others = {node.name for node in cluster.blueprint.layout.api_servers} - {node.name for node in nodes}
    has_run = cluster.store.values.get(cluster.environment, cluster.name, ETCD_STARTED)
    return bool(others and has_run) and not await cluster.listed("/api/v1/namespaces", "metadata.name=kube-system")


async def refuse_replacements(context: EnvironmentContext) -> None:
    """Raises `Refusal` if etcd needs a machine that is to be replaced, or does not answer.

    The request of an interrupted run is withdrawn instead: it would block the deployment that repairs etcd.
    """
    asked_now = context.former | ({context.replacing.name} if context.replacing else set())
    for cluster, nodes in replacement_groups(context):
        try:
            await _members(cluster, nodes)
        except Refusal as refusal:
            if any(node.name in asked_now for node in nodes):
                raise
            context.withdrawn |= {node.name: refusal.what for node in nodes}


def clear_withdrawn(context: EnvironmentContext, report: Report) -> None:
    """Delete the withdrawn requests from the store, each with a warning."""
    for record in context.store.machines.list(context.name):
        if reason := context.withdrawn.pop(record.name, ""):
            command = f"gondolier action {context.name}/{record.component}/{record.name} replace-node"
            report(f"{reason}. The machine stays; after this run, repeat `{command}`", "warning")
            clear_replacement(context.store, context.name, record.component, record.name)


async def _members(cluster: ClusterContext, nodes: Sequence[Node]) -> Sequence[Member] | None:
    """etcd's members, None if it was never up."""
    names = ", ".join(node.name for node in nodes)
    if not cluster.store.values.get(cluster.environment, cluster.name, ETCD_STARTED):
        return None
    if len(voters := cluster.blueprint.voters) == 1 and voters[0] in (node.name for node in nodes):
        fix = (
            f"deploy with `control_plane.without: [{voters[0]}]`, which moves everything to a new machine first; "
            "if it is lost, `gondolier restore FILE --document DOCUMENT` with a backup"
        )
        raise Refusal(f"{voters[0]} cannot be replaced: it is etcd's only voter", where=cluster.name, fix=fix)
    try:
        async with asyncio.timeout(30):
            members = await list_members(await cluster.voter(exclude=nodes[0].name))
    except (Trouble, OSError, TimeoutError) as trouble:
        message = f"{names} cannot be replaced while etcd does not answer: {trouble or 'no answer'}"
        raise Refusal(message, where=cluster.name, fix="start etcd again on enough voters for a quorum") from trouble
    if reason := first_unsafe_change(members, replacement_member_changes(nodes, members)):
        raise Refusal(f"{names} cannot be replaced: {reason}", where=cluster.name, fix="repair the other voters first")
    return members
