"""Restores a cluster's etcd from a snapshot, on its existing machines or on new ones.

One control plane gets the state; the other members set their data aside and rejoin as learners. The revision is bumped
and marked as compacted, so that every watcher lists again: etcd.io, "Disaster recovery", and kubernetes.io, "Restoring
an etcd cluster", which also says what must be stopped meanwhile.
"""

from __future__ import annotations

import asyncio
import json
from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path

from core.cluster.context import ClusterContext, single_change
from core.cluster.daemons.etcd import DATA, etcd_state, etcdctl, initial_file, peer_url
from core.cluster.encryption.snapshot_keys import required_keys
from core.cluster.etcd.restore_request import (
    PENDING,
    RESTORED,
    RESTORED_REVISION,
    Restore,
    pending_restore,
    request_restore,
)
from core.cluster.etcd.snapshots import SNAPSHOT_PATH, SNAPSHOT_TIMEOUT, revision_of, snapshots_directory, taken_at
from core.cluster.networks import network_of
from core.cluster.nodes.former_nodes import former_nodes_step
from core.cluster.spec.keyring import Keyring
from core.cluster.spec.layout import Node
from core.cluster.spec.versions import ROLLING_BACK
from core.cluster.updates.displaced import forget_displaced
from core.engine.step import Change, Report, Step
from core.machines.apply_state import apply_state
from core.machines.facts import gather
from core.machines.ssh.connection import Connection
from core.machines.state import DesiredState
from core.machines.unit_actions import start_command
from core.model.phases import Phase
from core.support.backoff import Backoff
from core.support.errors import Refusal, Trouble, Unknown, Unreachable
from core.support.times import local_time

_CONTROL_PLANE_UNITS = "kube-apiserver.service kube-controller-manager.service kube-scheduler.service"

_WATCHERS = Change("restart", "daemons that have read the former state")
"""The change that remains of a restore which was interrupted after etcd had started."""


def restore_steps(context: ClusterContext) -> list[Step]:
    """The steps of a pending restore, and those that clean up after a restore or a roll-back."""
    stored = partial(context.store.values.get, context.environment, context.name)
    steps, restore = [], pending_restore(context)
    if restore is not None:
        node = context.blueprint.layout.node(restore.node)
        steps += [_restore_step(context, node, restore), _kubelets_step(context), _record_step(context, restore)]
    if stored(ROLLING_BACK):
        steps.append(_rolled_back_step(context))
    return [*steps, former_nodes_step(context)] if restore or stored(RESTORED) else steps


def _restore_step(context: ClusterContext, node: Node, restore: Restore) -> Step:
    """Start etcd on a node from the snapshot, with nothing else that could still serve the former state."""
    snapshot, finished = _snapshot_path(context, restore), False

    async def probe() -> Sequence[Change]:
        if context.exists(node) and await _is_restored(context, node, restore):
            return [] if finished else [_WATCHERS]
        return single_change("update", f"etcd on {node.name}", f"revision {revision_of(snapshot)} of {snapshot.name}")

    async def apply(changes: Sequence[Change], report: Report) -> None:
        nonlocal finished
        if _WATCHERS not in changes:
            await _start_from_snapshot(context, node, restore, report)
        await _restart_watchers(context, await context.connect(node), report)
        finished = True
        report(
            f"etcd on {node.name} has the state of {_local_time(snapshot)}; "
            f"its old data is in {restore.old_data_directory}"
        )

    title = f"restore etcd on {node.name}"
    return context.step(Phase.RESTORE_ETCD, title, probe, apply, node=node, deadline=2 * SNAPSHOT_TIMEOUT)


async def _start_from_snapshot(context: ClusterContext, node: Node, restore: Restore, report: Report) -> None:
    connection, snapshot = await context.connect(node), _snapshot_path(context, restore)
    desired = etcd_state(context.blueprint, node)
    await _apply(context, connection, replace(desired, units=()), report)
    if not await _exists(connection, restore.old_data_directory):
        await _unpack(context, node, restore, report)
    request_restore(context, replace(restore, begun=True))
    context.store.values.set(context.environment, context.name, RESTORED_REVISION, revision_of(snapshot) + restore.leap)
    await _stop_control_planes(context, report)
    await _run_on_all(context, _set_aside_command(restore), exclude=[node.name])
    await _exchange(connection, restore)
    await _apply(context, connection, desired, report)
    await _wait_until_serving(context, node, restore)


def _kubelets_step(context: ClusterContext) -> Step:
    """Start all kubelets, even if earlier steps failed; after a kill, each node's own step does it."""
    started = False

    async def probe() -> Sequence[Change]:
        return [] if started else single_change("start", "kubelets")

    async def apply(changes: Sequence[Change], report: Report) -> None:
        nonlocal started
        await _run_on_all(context, start_command("kubelet.service"))
        started = True

    return context.step(Phase.START_KUBELETS, "start the kubelets", probe, apply)


def _record_step(context: ClusterContext, restore: Restore) -> Step:
    """Delete the request as soon as it is fulfilled, so that nothing restores again."""

    async def probe() -> Sequence[Change]:
        return [Change("update", "record of etcd's restore")] if pending_restore(context) else []

    async def apply(changes: Sequence[Change], report: Report) -> None:
        forget_displaced(context, since=taken_at(_snapshot_path(context, restore)))
        context.store.values.set(context.environment, context.name, RESTORED, restore.snapshot)
        context.store.values.delete(context.environment, context.name, PENDING)

    title = "record that etcd is restored"
    return context.step(Phase.RECORD_RESTORE, title, probe, apply)


def _rolled_back_step(context: ClusterContext) -> Step:
    """End the rollback once all machines have the old versions; newer ones then count as an upgrade again."""
    values, key = context.store.values, (context.environment, context.name, ROLLING_BACK)

    async def probe() -> Sequence[Change]:
        return [Change("update", "record of the former versions")] if values.get(*key) else []

    async def apply(changes: Sequence[Change], report: Report) -> None:
        values.delete(*key)

    return context.step(Phase.RECORD_ROLL_BACK, "record that the upgrade is undone", probe, apply)


async def _is_restored(context: ClusterContext, node: Node, restore: Restore) -> bool:
    """Whether the node's etcd is the restored one."""
    try:
        expected = restore.cluster_id(peer_url(context.blueprint, node))
        answer = json.loads(await etcdctl(await context.connect(node), "member list -w json"))
    except (Trouble, Unknown):
        return False
    return bool(answer["header"]["cluster_id"] == expected)


async def _wait_until_serving(context: ClusterContext, node: Node, restore: Restore) -> None:
    pauses = Backoff()
    while not await _is_restored(context, node, restore):
        await pauses.wait()


async def _apply(context: ClusterContext, connection: Connection, desired: DesiredState, report: Report) -> None:
    await apply_state(connection, desired, await gather(connection, desired), context.artifacts, report)


async def _stop_control_planes(context: ClusterContext, report: Report) -> None:
    """Stop API servers and controllers everywhere, then all of etcd."""
    for units in (_CONTROL_PLANE_UNITS, "etcd.service"):
        answers = await _run_on_all(context, f"systemctl stop {units}; systemctl is-active {units}")
        for name, answer in answers.items():
            if answer is None:
                report(f"{name} does not answer: it must not serve the former state; switch it off", "warning")
            elif "active" in answer.split():
                raise Trouble(f"not everything of {units} stopped", where=name)


async def _restart_watchers(context: ClusterContext, member: Connection, report: Report) -> None:
    """Restart the nodes' daemons that cache what they have read; pods keep running unless they lost their address.

    Kubelets wait until volumes are bound to their data, or a pod could start on a node that its data has left.
    """
    network = network_of(context.blueprint)
    watchers = [*network.daemons, "kube-proxy.service"]
    await _run_on_all(context, "systemctl stop kubelet.service")
    await _run_on_each(context, await network.after_restore(context, member, report))
    await _run_on_all(context, f"systemctl try-restart {' '.join(watchers)}")


def _set_aside_command(restore: Restore) -> str:
    """The idempotent command that moves a member's data out of its data directory."""
    return f"test -d {restore.old_data_directory} || test ! -d {DATA} || mv -T {DATA} {restore.old_data_directory}"


async def _run_on_all(context: ClusterContext, command: str, exclude: Collection[str] = ()) -> dict[str, str | None]:
    """Run a command on the cluster's machines, except `exclude`; None for those that do not answer."""
    return await _run_on_each(context, {name: command for name in context.machines if name not in exclude})


async def _run_on_each(context: ClusterContext, commands: Mapping[str, str]) -> dict[str, str | None]:
    async def run_on(node: Node) -> str | None:
        try:
            return (await (await context.connect(node)).run(commands[node.name], check=False, timeout=120)).stdout
        except (Unreachable, Refusal):
            return None

    layout = context.blueprint.layout
    nodes = [node for node in (*layout.nodes, *layout.leaving) if node.name in commands and context.exists(node)]
    answers = await asyncio.gather(*(run_on(node) for node in nodes))
    return {node.name: answer for node, answer in zip(nodes, answers, strict=True)}


async def _exchange(connection: Connection, restore: Restore) -> None:
    """Swap in the new data and keep the old; safe to interrupt after any command."""
    if not await _exists(connection, restore.old_data_directory):
        await connection.run(f"mkdir -p {DATA}")
        await connection.run(f"mv -T {DATA} {restore.old_data_directory}")
    if await _exists(connection, restore.new_data_directory):
        await connection.run(f"mv -T {restore.new_data_directory} {DATA}")


async def _unpack(context: ClusterContext, node: Node, restore: Restore, report: Report) -> None:
    """Build the new data directory from the snapshot, while everything still runs."""
    connection, peer = await context.connect(node), peer_url(context.blueprint, node)
    snapshot = _snapshot_path(context, restore)
    if not snapshot.exists():
        raise Refusal("the snapshot is missing", where=str(snapshot), fix="restore from a backup's file again")
    await asyncio.to_thread(_borrow_keys, Keyring(context.blueprint.pki.directory), snapshot)
    report(f"etcd on {node.name}: restoring the snapshot of {_local_time(snapshot)}")
    await connection.put(initial_file({node.name: peer}, existing=False, token=restore.token))
    await connection.upload(snapshot, f"{SNAPSHOT_PATH}.gz", 0o600, timeout=SNAPSHOT_TIMEOUT)
    await connection.run(f"gzip -dc < {SNAPSHOT_PATH}.gz > {SNAPSHOT_PATH}", timeout=SNAPSHOT_TIMEOUT)
    await connection.run(f"rm -rf {restore.new_data_directory}")
    await connection.run(restore.command(peer), timeout=SNAPSHOT_TIMEOUT)
    await connection.run(f"rm -f {SNAPSHOT_PATH} {SNAPSHOT_PATH}.gz")


def _borrow_keys(keyring: Keyring, snapshot: Path) -> None:
    """Give the API servers the snapshot's keys, whoever requested the restore and whatever happened since."""
    with snapshot.open("rb") as content:
        keyring.borrow(required_keys(content, keyring.known).keys)


def _snapshot_path(context: ClusterContext, restore: Restore) -> Path:
    return snapshots_directory(context) / restore.snapshot


async def _exists(connection: Connection, path: str) -> bool:
    return (await connection.run(f"test -d {path}", check=False)).status == 0


def _local_time(snapshot: Path) -> str:
    """When a snapshot was taken, in local time."""
    return local_time(taken_at(snapshot))
