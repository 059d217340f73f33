"""Drains during a deployment: what they would change and lose, what blocks them, and how they run."""

from __future__ import annotations

import asyncio
from collections.abc import Collection, Iterable, Sequence

from core.cluster.context import ClusterContext, single_change
from core.cluster.etcd.restore_request import pending_restore
from core.cluster.spec.layout import Node
from core.cluster.updates.displaced import note_displaced
from core.cluster.updates.held_pods import crowded_pods, is_handed_over
from core.engine.step import Change, Loss, Report, Step
from core.kube.client import paths
from core.kube.client.api import Object
from core.kube.operations.budgets import Held, held_pods, list_budgets
from core.kube.operations.drain import NodePods, check_losses, drain, evict_pods, pod_name, sort_pods
from core.kube.rows import PodRow, PodSpec
from core.kube.rows.common import Part
from core.machines.unit_actions import start_command
from core.model.phases import Trait
from core.support.errors import Refusal

_FORCE_HINT = "set `updates.drain.force: true` for the cluster in its document"

_FORCED_SECONDS = 120
"""Time for the pods that a forced drain deletes after its timeout."""

_CORDON = "node.kubernetes.io/unschedulable"
"""The taint of a cordoned node."""


class _Toleration(Part, frozen=True):
    key: str = ""
    effect: str = ""


class _Spec(PodSpec, frozen=True):
    tolerations: tuple[_Toleration, ...] = ()


class _Pod(PodRow, frozen=True):
    spec: _Spec = _Spec()

    def tolerates(self, key: str, effect: str = "NoSchedule") -> bool:
        return any(
            toleration.key in ("", key) and toleration.effect in ("", effect) for toleration in self.spec.tolerations
        )


class BlockedDrain(Refusal):
    """A drain that is known to fail before it has begun."""


def drain_seconds(context: ClusterContext) -> float:
    """The longest time that a drain takes."""
    options = context.blueprint.cluster.updates.drain
    return options.timeout + (_FORCED_SECONDS if options.force else 0)


async def drain_node(context: ClusterContext, node: Node, report: Report, spared: Collection[str] = ()) -> None:
    """Drain a node as the document says, but for the `spared` pods; the plan lists what emptyDir volumes lose."""
    api, options = await context.api(), context.blueprint.cluster.updates.drain
    await _start_kubelet(context, node, report)
    note_displaced(context, (await pods_repelled(context, node, None)).moved)
    await drain(
        api,
        node.name,
        report,
        deadline=options.timeout,
        force=options.force,
        empty=True,
        steady=True,
        forcing=_FORCE_HINT,
        spared=spared,
    )


async def _start_kubelet(context: ClusterContext, node: Node, report: Report) -> None:
    """Start the node's kubelet if it is stopped, because only the kubelet ends an evicted pod.

    Nothing is started during a restore, which decides by itself when kubelets may run again.
    """
    if not context.is_reachable(node) or pending_restore(context):
        return
    connection = await context.connect(node)
    if (await connection.run("systemctl is-active kubelet.service", check=False)).status:
        # A failure is only a warning, as a forced drain does without the kubelet.
        failed = (await connection.run(start_command("kubelet.service"), check=False)).status
        outcome = "does not start" if failed else "was started"
        report(f"the drain needs the stopped kubelet of {node.name}, which {outcome}", "warning")


async def pods_to_move(context: ClusterContext, node: Node, live: Object) -> NodePods:
    """The pods that a drain would move; from a cordoned node not those that would come back at once."""
    return await pods_repelled(context, node, _CORDON if live["spec"].get("unschedulable") else None)


async def pods_repelled(context: ClusterContext, node: Node, taint: str | None) -> NodePods:
    """The node's pods that do not tolerate the taint with this key; all of them for None."""
    pods = await (await context.api()).list(paths.pods(), _Pod, fields=f"spec.nodeName={node.name}")
    return sort_pods([pod for pod in pods if not (taint and pod.tolerates(taint))])


async def evict(context: ClusterContext, node: Node, node_pods: NodePods, report: Report) -> None:
    """Evict only these pods as a drain does, without a cordon."""
    api, options = await context.api(), context.blueprint.cluster.updates.drain
    live = await api.get(paths.node(node.name))
    await _check_evictions(context, node, node_pods, cordoned=bool(live and live["spec"].get("unschedulable")))
    await _start_kubelet(context, node, report)
    note_displaced(context, node_pods.moved)
    await evict_pods(
        api,
        node.name,
        node_pods,
        report,
        deadline=options.timeout,
        force=options.force,
        steady=True,
        forcing=_FORCE_HINT,
    )


async def evict_by_uid(context: ClusterContext, node: Node, uids: Collection[str], report: Report) -> None:
    """Evict the pods that a drain has spared."""
    pods = (await pods_repelled(context, node, None)).moved
    if spared := [pod for pod in pods if pod.metadata.uid in uids]:
        await evict(context, node, sort_pods(spared), report)


async def drain_changes(
    context: ClusterContext, node: Node, live: Object, spared: Collection[str] = ()
) -> list[Change]:
    """The pods that would leave and the data that would be lost; empty if the node is drained but for the `spared`.

    Raises:
        BlockedDrain: pods cannot leave without `force`.
    """
    node_pods = await pods_to_move(context, node, live)
    if live["spec"].get("unschedulable") and not (node_pods.without(spared).moved or node_pods.orphans):
        return []
    return await eviction_changes(context, node, node_pods, "cordon", spared)


async def eviction_changes(
    context: ClusterContext, node: Node, node_pods: NodePods, first: str, spared: Collection[str] = ()
) -> list[Change]:
    """The changes of evicting these pods; `first` names what is done to the node before.

    Raises `BlockedDrain` if the pods cannot leave.
    """
    awaited = await _check_evictions(context, node, node_pods, spared, cordoned=first == "cordon")
    waits = [Change("wait", f"pod {held}, until its operator has switched to another pod") for held in awaited]
    deleted = [Change("delete", f"pod {pod_name(pod)}") for pod in node_pods.orphans]
    emptied = [Change("delete", f"data in emptyDir volumes of pod {pod_name(pod)}") for pod in node_pods.unapproved]
    moving = first + (f", and move {', '.join(map(pod_name, node_pods.moved))}" if node_pods.moved else "")
    return [*single_change("update", f"node {node.name}", moving), *waits, *deleted, *emptied]


async def drain_losses(context: ClusterContext, node: Node) -> list[Loss]:
    """The pods without a controller, which a forced drain deletes."""
    if not (context.blueprint.cluster.updates.drain.force and context.exists(node)):
        return []
    live = await (await context.api()).get(paths.node(node.name))
    return eviction_losses(context, node, await pods_to_move(context, node, live)) if live else []


def eviction_losses(context: ClusterContext, node: Node, node_pods: NodePods) -> list[Loss]:
    """The losses of a forced drain: the pods without a controller, which nothing recreates."""
    return [
        Loss(
            "object",
            f"{context.name}/{pod.metadata.namespace}/pod/{pod.metadata.name}",
            f"pod {pod_name(pod)} has no controller, and the forced drain of {node.name} deletes it",
        )
        for pod in node_pods.orphans
    ]


async def refuse_blocked_drains(steps: Iterable[Step]) -> None:
    """Raises `Refusal` with every drain among these steps that is known to fail."""
    probes = (step.probe() for step in steps if Trait.DRAINS in step.phase.traits)
    # Whatever else a probe raises may pass, or is reported by the run.
    outcomes = await asyncio.gather(*probes, return_exceptions=True)
    if blocked := [outcome for outcome in outcomes if isinstance(outcome, BlockedDrain)]:
        fixes = dict.fromkeys(drain.fix for drain in blocked)
        raise Refusal("; ".join(drain.what for drain in blocked), where=blocked[0].where, fix="; ".join(fixes))


async def refuse_disruption(context: ClusterContext, node: Node, live: Object) -> None:
    """Raises `BlockedDrain` if a budget does not allow the pods of a node that cannot be drained to stop at once."""
    if context.blueprint.cluster.updates.drain.force:
        return
    pods = (await pods_to_move(context, node, live)).moved
    budgets = await list_budgets(await context.api())
    if names := [
        f"{budget.metadata.namespace}/{budget.metadata.name}"
        for budget in budgets
        if sum(map(budget.counts, pods)) > budget.status.disruptions_allowed
    ]:
        raise BlockedDrain(
            f"no other node takes the pods of {node.name}, and these budgets do not let them stop: {', '.join(names)}",
            where=context.name,
            fix=f"first add or uncordon a worker, or loosen the budgets, or {_FORCE_HINT}",
        )


async def _check_evictions(
    context: ClusterContext, node: Node, node_pods: NodePods, spared: Collection[str] = (), *, cordoned: bool
) -> list[Held]:
    """The pods that can leave only after their operators have seen the cordon. Raises `BlockedDrain` for others."""
    api = await context.api()
    held = await held_pods(api, node_pods.moved)
    awaited = [each for each in held if cordoned and await is_handed_over(api, each, spared)]
    if not context.blueprint.cluster.updates.drain.force:
        _refuse_blocked(context, node, node_pods, [each for each in held if each not in awaited])
        if cordoned:
            await _refuse_crowded(context, node, node_pods.without(spared))
    return awaited


async def _refuse_crowded(context: ClusterContext, node: Node, node_pods: NodePods) -> None:
    staying = {pod.metadata.uid for pod in node_pods.moved}
    if len(staying) > 1 and (held := await crowded_pods(await context.api(), node.name, staying)):
        names = ", ".join(map(str, held))
        raise BlockedDrain(
            f"these pods have local volumes on node {node.name}, and their budgets do not let them all stop: {names}",
            where=context.name,
            fix=f"first add a worker and replace this one, which parts them, or loosen their budgets, or {_FORCE_HINT}",
        )


def _refuse_blocked(context: ClusterContext, node: Node, node_pods: NodePods, held: Sequence[Held]) -> None:
    try:
        check_losses(node_pods, node.name, context.name, empty=True, forcing=_FORCE_HINT)
    except Refusal as refusal:
        raise BlockedDrain(refusal.what, where=refusal.where, fix=refusal.fix) from None
    if names := ", ".join(map(str, held)):
        raise BlockedDrain(
            f"disruption budgets that need all of their pods keep these on node {node.name}: {names}",
            where=context.name,
            fix=f"first give the workloads more replicas on other nodes or loosen their budgets, or {_FORCE_HINT}",
        )
