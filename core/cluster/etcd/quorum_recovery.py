"""Recovers from the permanent loss of etcd's quorum, with a snapshot of the most recent surviving member."""

from __future__ import annotations

import asyncio
import shlex
from collections.abc import Collection, Sequence
from pathlib import Path
from typing import Literal

from core.cluster.context import ETCD_STARTED, ClusterContext
from core.cluster.daemons.etcd import has_data, list_members
from core.cluster.etcd.snapshots import SNAPSHOT_PATH, SNAPSHOT_TIMEOUT, fetch_snapshot, snapshot_status
from core.cluster.spec.layout import Node
from core.cluster.spec.membership import quorum
from core.cluster.templates import TEMPLATES
from core.engine.step import Report
from core.machines.ssh.connection import Connection
from core.support.errors import Refusal, Trouble

_RESTORE = "`gondolier restore FILE` starts it from a backup or snapshot"

_SCRIPT = TEMPLATES.joinpath("rescue.sh").read_text(encoding="utf-8")


async def lost_voters(context: ClusterContext) -> list[str]:
    """The voters whose machines are gone, silent or empty, if too few are left for a quorum; otherwise none."""
    return _without_quorum(context, await _empty_voters(context))


async def refuse_lost_quorum(context: ClusterContext, assumed_gone: Collection[str]) -> None:
    """Raises `Refusal` if etcd, which does not answer, has lost voters that no deployment brings back."""
    empty = await _empty_voters(context)
    lost = _without_quorum(context, empty)
    if gone := [name for name in lost if name not in {*context.machines, *assumed_gone}]:
        cause = f"no machine is left for {', '.join(gone)}"
    elif not _leave_quorum(context, empty):
        cause = f"none of its data is on the new {', '.join(empty)}"
    else:
        return
    fix = await recovery_advice(context)
    if silent := [name for name in lost if name in context.machines and name not in empty]:
        fix = f"start {', '.join(silent)} first if you can; otherwise {fix}"
    raise Refusal(f"etcd has lost its quorum: {cause}", where=context.name, fix=fix)


async def recovery_advice(context: ClusterContext) -> str:
    """The commands that bring etcd back without its lost voters; `recover` needs a machine with its data."""
    states = await asyncio.gather(*(_member_state(context, node) for node in _survivors(context)))
    if set(states) <= {"empty"}:
        return _RESTORE
    recover = f"`gondolier recover {context.environment}/{context.name}` continues with the remaining members"
    return f"{recover}, or {_RESTORE}"


def _voters(context: ClusterContext) -> list[Node]:
    """The nodes that should vote; those that were declared but never created do not count."""
    desired = [context.blueprint.layout.node(name) for name in context.blueprint.voters]
    return [node for node in desired if context.store.machines.get(context.environment, node.name)] or desired


def _leave_quorum(context: ClusterContext, lost: Collection[str]) -> bool:
    voters = len(_voters(context))
    return voters - len(lost) >= quorum(voters)


def _without_quorum(context: ClusterContext, empty: Collection[str]) -> list[str]:
    lost = [node.name for node in _voters(context) if node.name in empty or not _is_alive(context, node)]
    return [] if _leave_quorum(context, lost) else lost


async def _empty_voters(context: ClusterContext) -> list[str]:
    """The voters whose machines have no data, as an interrupted replacement leaves them.

    They may also be new ones that have not joined yet. So none counts while a member could still be started.
    """
    survivors = _survivors(context)
    states = await asyncio.gather(*(_member_state(context, node) for node in survivors))
    if "stopped" in states:
        return []
    voters = _voters(context)
    return [node.name for node, state in zip(survivors, states, strict=True) if state == "empty" and node in voters]


async def _member_state(context: ClusterContext, node: Node) -> Literal["empty", "stopped", "started", "unknown"]:
    try:
        connection = await context.connect(node)
        if not await has_data(connection):
            return "empty"
        state = (await connection.run("systemctl is-active etcd.service", check=False)).stdout.strip()
    except (Trouble, OSError):
        return "unknown"
    return "started" if state in ("active", "activating") else "stopped"


async def describe_lost_quorum(context: ClusterContext, lost: Sequence[str]) -> str:
    """The message for a quorum lost with these voters, and how to recover."""
    if not context.store.values.get(context.environment, context.name, ETCD_STARTED):
        return f"etcd has not started yet on {', '.join(lost)}: `gondolier deploy {context.environment}` starts it"
    return (
        f"etcd has lost its quorum, and does not answer on {', '.join(lost)}: start these machines; "
        f"if they are gone for good, {await recovery_advice(context)}"
    )


def _is_alive(context: ClusterContext, node: Node) -> bool:
    return context.exists(node) and context.is_reachable(node)


async def refuse_recovery(context: ClusterContext) -> None:
    """Raises `Refusal` if etcd has its quorum, or no machine has its data."""
    await _refuse_with_quorum(context)
    if not any([await has_data(await context.connect(node)) for node in _survivors(context)]):
        raise _no_data_refusal(context)


def _survivors(context: ClusterContext) -> list[Node]:
    layout = context.blueprint.layout
    return [node for node in (*layout.nodes, *layout.leaving) if _is_alive(context, node)]


def _no_data_refusal(context: ClusterContext) -> Refusal:
    return Refusal("no machine that answers has etcd's data", where=context.name, fix=_RESTORE)


async def recovery_snapshot(context: ClusterContext, report: Report) -> tuple[Path, str]:
    """A snapshot of the member with the latest state, and the name of its machine.

    Raises:
        Refusal: etcd has its quorum, or no machine has its data.
    """
    await _refuse_with_quorum(context)
    answers = await asyncio.gather(*(_save_snapshot(context, node, report) for node in _survivors(context)))
    if not (saved := [answer for answer in answers if answer]):
        raise _no_data_refusal(context)
    _, member = max(saved, key=lambda answer: answer[0])
    return await fetch_snapshot(context, member, report), member.name


async def _refuse_with_quorum(context: ClusterContext) -> None:
    try:
        await context.ask_voter(list_members)
    except Trouble:
        return
    fix = "`gondolier restore FILE` restores a backup"
    raise Refusal("etcd has its quorum, so there is nothing to recover", where=context.name, fix=fix)


async def _save_snapshot(context: ClusterContext, node: Node, report: Report) -> tuple[int, Connection] | None:
    """Save a snapshot of a member on its machine and return its revision; None if it has no usable data."""
    connection = await context.connect(node)
    if not await has_data(connection):
        return None
    try:
        await connection.run(f"sh -s {shlex.quote(SNAPSHOT_PATH)}", stdin=_SCRIPT, timeout=SNAPSHOT_TIMEOUT)
        status = await snapshot_status(connection, SNAPSHOT_PATH)
    except Trouble as trouble:
        report(f"{node.name}: its data cannot be read: {trouble}", "warning")
        return None
    report(f"{node.name} has {status}")
    return status.revision, connection
