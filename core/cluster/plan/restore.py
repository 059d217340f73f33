"""Takes a cluster's etcd back to a snapshot, or starts it from one on new machines.

One control plane gets the state; the other members join it anew, as learners, and their own data is set aside. The
revision makes a leap, and all before it counts as compacted, so that whoever watches has to read again: etcd.io,
"Disaster recovery", and kubernetes.io, "Restoring an etcd cluster", which also says what must not run meanwhile.
"""

from __future__ import annotations

import asyncio
import json
import time
from collections.abc import Collection, Sequence
from dataclasses import replace
from pathlib import Path

from core.cluster.context import ClusterContext, single_change
from core.cluster.daemons.etcd import DATA, etcd_state, etcdctl, initial_file, peer_url
from core.cluster.daemons.network import CALICO_NODES
from core.cluster.encryption.snapshot_keys import required_keys
from core.cluster.etcd.restore_request import (
    KUBELETS_PHASE,
    PENDING,
    RESTORED,
    RESTORED_REVISION,
    Restore,
    pending_restore,
    request_restore,
)
from core.cluster.etcd.snapshots import SNAPSHOT_PATH, SNAPSHOT_TIMEOUT, revision_of, snapshots_directory, taken_at
from core.cluster.nodes.former_nodes import former_nodes_step
from core.cluster.spec.keyring import Keyring
from core.cluster.spec.layout import Node
from core.cluster.spec.versions import ROLLING_BACK
from core.engine.step import Change, Report, Step
from core.machines.apply_state import apply_state
from core.machines.facts import gather
from core.machines.ssh.connection import Connection
from core.machines.state import DesiredState
from core.machines.steps import Unknown
from core.support.backoff import Backoff
from core.support.errors import Refusal, Trouble, Unreachable

_API = "kube-apiserver.service kube-controller-manager.service kube-scheduler.service"
_WATCHERS = "kube-proxy.service calico-node.service flanneld.service"
"""Daemons on all nodes that remember what they have read, as the kubelets do."""


def with_restore(context: ClusterContext, steps: Sequence[Step]) -> list[Step]:
    """The steps of a cluster, with a pending restore before all that need etcd."""
    restore = pending_restore(context)
    if context.store.values.get(context.environment, context.name, ROLLING_BACK):
        steps = [*steps, _rolled_back_step(context, [step.id for step in steps])]
    if restore is None:
        former = context.store.values.get(context.environment, context.name, RESTORED)
        return [*steps, former_nodes_step(context, [context.id("access")])] if former else list(steps)
    before = _restore_step(context, context.blueprint.layout.node(restore.node), restore)
    kubelets = _kubelets_step(context, [before.id, context.id("access")])

    def in_order(step: Step) -> Step:
        if step.phase in ("etcd", "etcd-strays"):
            return replace(step, requires=step.requires | {before.id})
        return replace(step, after=step.after | {kubelets.id}) if step.phase == "kubelet" else step

    record = _record_step(context, restore, [before.id])
    return [before, kubelets, *map(in_order, steps), record, former_nodes_step(context, [context.id("access")])]


def _restore_step(context: ClusterContext, node: Node, restore: Restore) -> Step:
    """Start etcd on a node from the snapshot, with nothing else that could still serve the former state."""
    snapshot = _file(context, restore)

    async def probe() -> Sequence[Change]:
        if context.exists(node) and await _serves(context, node, restore):
            return []
        return single_change("update", f"etcd on {node.name}", f"revision {revision_of(snapshot)} of {snapshot.name}")

    async def apply(changes: Sequence[Change], report: Report) -> None:
        connection = await context.connect(node)
        desired = etcd_state(context.blueprint, node)
        await _apply(context, connection, replace(desired, units=()), report)
        if not await _exists(connection, restore.aside):
            await _unpack(context, node, restore, report)
        request_restore(context, replace(restore, begun=True))
        context.store.values.set(
            context.environment, context.name, RESTORED_REVISION, revision_of(snapshot) + restore.leap
        )
        await _stop_users(context, report)
        await _on_all(context, _set_aside(restore), exclude=[node.name])
        await _exchange(connection, restore)
        await _apply(context, connection, desired, report)
        await _wait_until_serving(context, node, restore)
        await _restart_watchers(context, connection)
        report(f"etcd on {node.name} has the state of {_moment(snapshot)}; what it had is in {restore.aside}")

    requires = frozenset(context.id(phase, node) for phase in ("ssh", "system", "identity"))
    title = f"restore etcd on {node.name}"
    return context.step(
        "etcd-restore", title, probe, apply, node=node, requires=requires, deadline=2 * SNAPSHOT_TIMEOUT
    )


def _kubelets_step(context: ClusterContext, after: Sequence[str]) -> Step:
    """Start all kubelets at once, however the steps before have ended; after a kill, each node's own step does it."""
    started = False

    async def probe() -> Sequence[Change]:
        return [] if started else single_change("start", "kubelets")

    async def apply(changes: Sequence[Change], report: Report) -> None:
        nonlocal started
        await _on_all(context, "systemctl start kubelet.service")
        started = True

    return replace(context.step(KUBELETS_PHASE, "start the kubelets", probe, apply), after=frozenset(after))


def _record_step(context: ClusterContext, restore: Restore, requires: Sequence[str]) -> Step:
    """Forget the order as soon as it is carried out: nothing may restore again."""

    async def probe() -> Sequence[Change]:
        return [Change("update", "record of etcd's restore")] if pending_restore(context) else []

    async def apply(changes: Sequence[Change], report: Report) -> None:
        context.store.values.set(context.environment, context.name, RESTORED, restore.snapshot)
        context.store.values.delete(context.environment, context.name, PENDING)

    title = "record that etcd is restored"
    return context.step("etcd-restored", title, probe, apply, requires=frozenset(requires))


def _rolled_back_step(context: ClusterContext, requires: Sequence[str]) -> Step:
    """Once all machines have the former versions, newer ones on a machine are an upgrade's again, and stay."""
    values, where = context.store.values, (context.environment, context.name, ROLLING_BACK)

    async def probe() -> Sequence[Change]:
        return [Change("update", "record of the former versions")] if values.get(*where) else []

    async def apply(changes: Sequence[Change], report: Report) -> None:
        values.delete(*where)

    return context.step("rolled-back", "record that the upgrade is undone", probe, apply, requires=frozenset(requires))


async def _serves(context: ClusterContext, node: Node, restore: Restore) -> bool:
    """Whether the node's etcd is the restored one."""
    try:
        expected = restore.cluster_id(peer_url(context.blueprint, node))
        answer = json.loads(await etcdctl(await context.connect(node), "member list -w json"))
    except (Trouble, Unknown):
        return False
    return bool(answer["header"]["cluster_id"] == expected)


async def _wait_until_serving(context: ClusterContext, node: Node, restore: Restore) -> None:
    pauses = Backoff()
    while not await _serves(context, node, restore):
        await pauses.wait()


async def _apply(context: ClusterContext, connection: Connection, desired: DesiredState, report: Report) -> None:
    await apply_state(connection, desired, await gather(connection, desired), context.artifacts, report)


async def _stop_users(context: ClusterContext, report: Report) -> None:
    """Stop API servers and controllers everywhere, then all of etcd."""
    for units in (_API, "etcd.service"):
        answers = await _on_all(context, f"systemctl stop {units}; systemctl is-active {units}")
        for name, answer in answers.items():
            if answer is None:
                report(f"{name} does not answer: it must not serve the former state; switch it off", "warning")
            elif "active" in answer.split():
                raise Trouble(f"not everything of {units} stopped", where=name)


async def _restart_watchers(context: ClusterContext, member: Connection) -> None:
    """Make the nodes read again, in order; containers run on meanwhile.

    Kubelets wait until volumes are bound to their data, or a pod could start on a node that its data has left. On a
    node that joined after the snapshot, Calico waits for the kubelet, for the reason that `steps.network_step` gives.
    """
    if context.blueprint.cluster.network == "calico":
        keys = (await etcdctl(member, f"get --prefix --keys-only {CALICO_NODES}")).split()
        known = [key.removeprefix(CALICO_NODES) for key in keys]
        await _on_all(context, "systemctl stop calico-node.service", exclude=known)
    await _on_all(context, f"systemctl stop kubelet.service; systemctl try-restart {_WATCHERS}")


def _set_aside(restore: Restore) -> str:
    """The command that keeps a member's data where the member cannot start from it; the second time it does nothing."""
    return f"test -d {restore.aside} || test ! -d {DATA} || mv -T {DATA} {restore.aside}"


async def _on_all(context: ClusterContext, command: str, exclude: Collection[str] = ()) -> dict[str, str | None]:
    """Run a command on the machines of the cluster, `exclude` some; None for those that do not answer."""

    async def one(node: Node) -> str | None:
        try:
            return (await (await context.connect(node)).run(command, check=False, timeout=120)).stdout
        except (Unreachable, Refusal):
            return None

    layout = context.blueprint.layout
    nodes = [node for node in (*layout.nodes, *layout.leaving) if node.name not in exclude and context.exists(node)]
    answers = await asyncio.gather(*(one(node) for node in nodes))
    return {node.name: answer for node, answer in zip(nodes, answers, strict=True)}


async def _exchange(connection: Connection, restore: Restore) -> None:
    """Put the new data in the place of the node's own, which is kept; each command can be the last one."""
    if not await _exists(connection, restore.aside):
        await connection.run(f"mkdir -p {DATA}")
        await connection.run(f"mv -T {DATA} {restore.aside}")
    if await _exists(connection, restore.fresh):
        await connection.run(f"mv -T {restore.fresh} {DATA}")


async def _unpack(context: ClusterContext, node: Node, restore: Restore, report: Report) -> None:
    """Make the new data from the snapshot, while everything still runs."""
    connection, peer = await context.connect(node), peer_url(context.blueprint, node)
    snapshot = _file(context, restore)
    if not snapshot.exists():
        raise Refusal("the snapshot is missing", where=str(snapshot), fix="restore from a backup's file again")
    await asyncio.to_thread(_borrow_keys, Keyring(context.blueprint.pki.directory), snapshot)
    report(f"etcd on {node.name}: going back to {_moment(snapshot)}")
    await connection.put(initial_file({node.name: peer}, existing=False, token=restore.token))
    await connection.upload(snapshot, f"{SNAPSHOT_PATH}.gz", 0o600, timeout=SNAPSHOT_TIMEOUT)
    await connection.run(f"gzip -dc < {SNAPSHOT_PATH}.gz > {SNAPSHOT_PATH}", timeout=SNAPSHOT_TIMEOUT)
    await connection.run(f"rm -rf {restore.fresh}")
    await connection.run(restore.command(peer), timeout=SNAPSHOT_TIMEOUT)
    await connection.run(f"rm -f {SNAPSHOT_PATH} {SNAPSHOT_PATH}.gz")


def _borrow_keys(keyring: Keyring, snapshot: Path) -> None:
    """Give the API servers the snapshot's keys, whoever has ordered the restore and whatever has happened since."""
    with snapshot.open("rb") as content:
        keyring.borrow(required_keys(content, keyring.known).keys)


def _file(context: ClusterContext, restore: Restore) -> Path:
    return snapshots_directory(context) / restore.snapshot


async def _exists(connection: Connection, path: str) -> bool:
    return (await connection.run(f"test -d {path}", check=False)).status == 0


def _moment(snapshot: Path) -> str:
    """When a snapshot was taken, in the user's time."""
    return time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(taken_at(snapshot)))
