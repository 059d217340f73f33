"""Steps that remove a machine: drain it, delete its node and its network data, and release it."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import replace
from functools import partial

from core.cluster.context import ClusterContext, single_change
from core.cluster.networks import network_of
from core.cluster.nodes.fence import record_fence
from core.cluster.nodes.readiness import LEAVING
from core.cluster.nodes.warm_up import warm_up
from core.cluster.spec.certificates import delete_leaves
from core.cluster.spec.layout import Node
from core.cluster.updates.displaced import note_all_displaced
from core.cluster.updates.draining import drain_changes, drain_losses, drain_node, drain_seconds, evict_by_uid
from core.cluster.volumes.evacuation import evacuation_step
from core.cluster.volumes.moving import pods_with_data
from core.engine.step import Change, Report, Step
from core.kube.client import paths
from core.kube.operations.image_pulls import PULL_SECONDS
from core.machines.state import DesiredState, stopped_units
from core.model.phases import Phase


def spares_pods_with_data(context: ClusterContext, node: Node) -> bool:
    """Whether the pods with local volumes on a leaving node may run until their data is nearly copied.

    A control plane's kubelet needs its API server to stop pods, but an unhealthy member has to leave etcd first of all.
    """
    return not node.is_control_plane or all(member.healthy for member in context.members or ())


def emptying_steps(
    context: ClusterContext, node: Node, also_replaced: Collection[str] = (), *, sparing: bool = True
) -> list[Step]:
    """Drain a node, and move its volumes; with `sparing`, their pods run until their data is nearly copied."""
    evict = partial(evict_by_uid, context, node)
    return [_drain_step(context, node, sparing=sparing), evacuation_step(context, node, evict, also_replaced)]


def _drain_step(context: ClusterContext, node: Node, *, sparing: bool) -> Step:
    """Move all pods that can run elsewhere off the node; skipped if the machine no longer exists."""

    async def spared() -> Collection[str]:
        return await pods_with_data(context, node.name) if sparing else ()

    async def probe() -> Sequence[Change]:
        if not context.exists(node):
            return []
        live = await (await context.api()).get(f"/api/v1/nodes/{node.name}")
        if live is None:
            return []
        return await drain_changes(context, node, live, await spared())

    async def apply(changes: Sequence[Change], report: Report) -> None:
        api = await context.api()
        await warm_up(context, node, report)
        await api.patch(paths.node(node.name), {"metadata": {"annotations": {LEAVING: "true"}}})
        await drain_node(context, node, report, await spared())

    # Longer than the drain, so that the drain's own error names the pods and what holds them.
    deadline = max(drain_seconds(context), PULL_SECONDS) + 60
    step = context.step(Phase.DRAIN, f"drain {node.name}", probe, apply, node=node, deadline=deadline)
    return replace(step, losses=lambda: drain_losses(context, node))


_STOPS: dict[Phase, tuple[str, DesiredState]] = {
    Phase.STOP_CONTROLLERS: (
        "stop the controllers on {}",
        stopped_units("kube-controller-manager.service", "kube-scheduler.service"),
    ),
    # It removes itself from the endpoints of the Service `kubernetes`.
    Phase.STOP_API_SERVER: ("stop the API server on {}", stopped_units("kube-apiserver.service")),
}
"""Title and desired state of each phase that stops daemons of a leaving control plane."""


def stop_step(context: ClusterContext, phase: Phase, node: Node) -> Step:
    """Stop daemons of a leaving control plane before others depend on their absence."""
    title, state = _STOPS[phase]
    return context.state_step(phase, title.format(node.name), node, lambda: state)


def delete_node_step(context: ClusterContext, node: Node) -> Step:
    """Delete the node from Kubernetes."""

    async def probe() -> Sequence[Change]:
        live = await (await context.api()).get(f"/api/v1/nodes/{node.name}")
        return single_change("delete", f"node {node.name}") if live else []

    async def apply(changes: Sequence[Change], report: Report) -> None:
        if context.exists(node):
            # A kubelet that still runs would register the node again.
            connection = await context.connect(node)
            await connection.run("systemctl stop kubelet.service")
        else:
            report(f"machine {node.name} is not running: its pods were not drained", "warning")
            if not context.as_installed:
                note_all_displaced(context)
        await (await context.api()).delete(f"/api/v1/nodes/{node.name}")
        report(f"node {node.name} deleted")

    return context.step(Phase.DELETE_NODE, f"delete node {node.name}", probe, apply, node=node)


def delete_network_data_step(context: ClusterContext, node: Node) -> Step:
    """Delete the machine's data from the pod network's datastore, so that no block of addresses leaks."""
    network = network_of(context.blueprint)

    async def probe() -> Sequence[Change]:
        return [Change("delete", f"etcd key {key}") for key in await network.keys_of(context, node)]

    async def apply(changes: Sequence[Change], report: Report) -> None:
        await network.forget(context, node)
        report(f"network data of {node.name} deleted")

    return context.step(Phase.FREE_POD_ADDRESSES, f"delete network data of {node.name}", probe, apply, node=node)


def release_machine_step(context: ClusterContext, node: Node) -> Step:
    """Release the machine and delete its certificates and records."""

    async def probe() -> Sequence[Change]:
        record = context.store.machines.get(context.environment, node.name)
        if record is None and node.name not in context.machines:
            return []
        return single_change("delete", f"machine {node.name}", node.address or "")

    async def apply(changes: Sequence[Change], report: Report) -> None:
        if context.cloud.keeps_machines and context.exists(node):
            await _clean_up_if_owned(context, node, report)
        elif context.cloud.keeps_machines:
            record_fence(context, node)
            report(f"{node.name} does not answer: its daemons keep running, but the cluster shuts them out", "warning")
        await context.connections.drop(node.name)
        await context.cloud.delete(node.name, report)
        delete_leaves(context.blueprint.pki, node)
        context.forget(node)
        report(f"machine {node.name} released")

    return context.step(Phase.DELETE_MACHINE, f"delete {node.name}", probe, apply, node=node, deadline=300)


async def _clean_up_if_owned(context: ClusterContext, node: Node, report: Report) -> None:
    """Stop the cluster's daemons on a machine that is kept, unless it got another owner since the run started."""
    if owner := await context.ownership.current_owner(context.connections, context.component, node.name):
        report(f"{node.name} was left unchanged: it now belongs to {owner}", "warning")
    else:
        await context.ownership.remove_workloads(context.environment, node.name, report)
