"""Tells an etcd member that is slow from one that is down."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import replace

from core.cluster.context import ClusterContext
from core.cluster.daemons.etcd import etcdctl
from core.cluster.spec.layout import Node
from core.cluster.spec.membership import Member
from core.support.errors import Trouble

_SECONDS = 30
"""The time that a member has for its second answer."""


async def wait_for_slow_members(context: ClusterContext, members: Sequence[Member]) -> list[Member]:
    """The members, with each unhealthy one asked again on its own machine; one that is stopped costs no time."""
    nodes = {node.name: node for node in context.blueprint.layout.nodes if context.is_reachable(node)}

    async def ask_again(member: Member) -> Member:
        if member.healthy or member.name not in nodes:
            return member
        return replace(member, healthy=await answers_slowly(context, nodes[member.name]))

    return await asyncio.gather(*map(ask_again, members))


async def answers_slowly(context: ClusterContext, node: Node) -> bool:
    """Whether a node's member is healthy if it is given more time."""
    # `endpoint health` is a linearizable read, which a member serves only while it follows a leader (etcd,
    # etcdctl/ctlv3/command/ep_command.go).
    try:
        connection = await context.connect(node)
        if (await connection.run("systemctl is-active etcd.service", check=False)).status:
            return False
        await etcdctl(connection, "endpoint health", seconds=_SECONDS)
    except (Trouble, OSError):
        return False
    return True
