"""Drains a node if its update needs that, and uncordons it afterwards.

An annotation on the node records that its update has begun, so that the next run finishes what a killed one started.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Collection, Sequence
from dataclasses import dataclass, replace

import msgspec

from core.cluster.context import ClusterContext, single_change
from core.cluster.daemons.container_runtime import runtime_state
from core.cluster.daemons.kubelet import kubelet_state
from core.cluster.spec.layout import Node
from core.cluster.spec.node_labels import TRANSIENT_TAINTS
from core.cluster.updates.draining import (
    drain_changes,
    drain_losses,
    drain_node,
    drain_seconds,
    pods_to_move,
    refuse_disruption,
)
from core.engine.step import Change, Loss, Report, Step
from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.operations.availability import (
    IncompleteWorkloads,
    complete_workloads,
    wait_until_complete,
    workload_names,
)
from core.kube.operations.drain import uncordon
from core.kube.operations.operated import ready_instances, wait_for_instances
from core.kube.rows import PodRow
from core.machines.facts import gather
from core.machines.state import DesiredState
from core.model.phases import Phase
from core.support.decodable import decodable
from core.support.errors import Trouble

UPDATING = "gondolier.io/updating"
"""Annotation of a node whose update has begun: an `UpdateMark` as JSON."""

PODS_STAY = "pods stay"
"""What a plan says of a node that is updated without a drain."""

WORKLOADS_TIMEOUT = 300.0
"""How long the workloads that lost a pod may take to be complete again."""

_POD_RUNTIME_PROGRAMS = frozenset(
    f"program {path}"
    for path in (
        "/usr/local/bin/kubelet",
        "/usr/local/bin/containerd",
        "/usr/local/bin/containerd-shim-runc-v2",
        "/usr/local/sbin/runc",
    )
)


class UpdateMark(msgspec.Struct, frozen=True):
    """What must be undone at the end of a node's update.

    `cordoned` is false for a node that somebody else had cordoned. `workloads` are the API paths of the complete
    workloads that lost a pod, and `instances` has how many ready pods the custom resources had that lost one.
    """

    cordoned: bool = True
    workloads: tuple[str, ...] = ()
    instances: dict[str, int] = {}


def needs_drain(changes: Collection[Change]) -> bool:
    """Whether a node must be drained before these changes.

    A new kubelet or container runtime requires it ("In-place minor version kubelet upgrades are not supported",
    kubernetes.io, version skew policy). Everything else restarts daemons: containers keep running, as the units have
    KillMode=process, so a drain would do more harm than good.
    """
    return any(change.action == "update" and change.subject in _POD_RUNTIME_PROGRAMS for change in changes)


@dataclass(frozen=True, slots=True)
class UpdateStart:
    """How a node's update begins: whether its changes need a drain, and what comes before that.

    With `stops_pods`, pods that cannot be moved stop, which their disruption budgets must allow.
    """

    drains: Callable[[Collection[Change]], Awaitable[bool]]
    prepare: Callable[[Report], Awaitable[None]]
    stops_pods: bool = False


def begin_update_step(context: ClusterContext, node: Node, steps: Sequence[Step]) -> Step:
    """Begin the update of a node's daemons if one of these steps has something to change."""

    async def drains(changes: Collection[Change]) -> bool:
        return needs_drain(changes) and not context.as_installed

    async def download(_: Report) -> None:
        # Only a download shows whether a program differs, and no pod should be evicted while it runs.
        if not context.as_installed:
            await _download(context, node)

    return node_update_step(context, node, steps, UpdateStart(drains, download))


def node_update_step(context: ClusterContext, node: Node, steps: Sequence[Step], start: UpdateStart) -> Step:
    """Mark the node, and drain it if need be, if one of these steps has something to change."""

    async def pending() -> list[Change]:
        changes_by_step = await asyncio.gather(*(step.probe() for step in steps))
        return [change for changes in changes_by_step for change in changes]

    async def probe() -> Sequence[Change]:
        changes = await pending()
        return await _preparations(context, node, start, changes) if changes else []

    async def apply(changes: Sequence[Change], report: Report) -> None:
        await start.prepare(report)
        if remaining := await pending():
            await _begin(context, node, report, start, remaining)

    async def losses() -> Sequence[Loss]:
        is_drained = await start.drains(await pending()) and await can_drain(context, node)
        return await drain_losses(context, node) if is_drained else []

    title, deadline = f"prepare {node.name} for its changes", drain_seconds(context) + 600
    step = context.step(Phase.NODE_UPDATE, title, probe, apply, node=node, deadline=deadline)
    return replace(step, losses=losses if context.blueprint.cluster.updates.drain.force else None)


async def _preparations(
    context: ClusterContext, node: Node, start: UpdateStart, pending: Sequence[Change]
) -> list[Change]:
    live = await (await context.api()).get(paths.node(node.name))
    if live is None:
        return []
    changes, outlook = [], PODS_STAY
    if await start.drains(pending):
        outlook = f"{PODS_STAY}; some may restart"
        if await can_drain(context, node):
            changes = await drain_changes(context, node, live)
        elif start.stops_pods:
            await refuse_disruption(context, node, live)
    return changes or ([] if _mark_of(live) else single_change("update", f"node {node.name}", outlook))


async def _begin(
    context: ClusterContext, node: Node, report: Report, start: UpdateStart, pending: Sequence[Change]
) -> None:
    api, wants_drain = await context.api(), await start.drains(pending)
    live = await api.get(paths.node(node.name))
    if live is None:
        return
    drained = wants_drain and await can_drain(context, node)
    if wants_drain and not drained:
        report(f"{node.name} is not drained, as no other node takes its pods; some may restart", "warning")
    loses_pods = drained or (wants_drain and start.stops_pods)
    mark = await _next_mark(api, live, (await pods_to_move(context, node, live)).moved if loses_pods else ())
    annotation = {UPDATING: msgspec.json.encode(mark).decode()}
    await api.patch(paths.node(node.name), {"metadata": {"annotations": annotation}})
    if drained:
        await drain_node(context, node, report)


async def _next_mark(api: Cluster, live: Object, leaving: Sequence[PodRow]) -> UpdateMark:
    """What an interrupted run has noted stays: the pods that it has evicted are missing by now."""
    previous = _mark_of(live) or UpdateMark(cordoned=not live["spec"].get("unschedulable", False))
    workloads = tuple(dict.fromkeys((*previous.workloads, *await complete_workloads(api, leaving))))
    return UpdateMark(previous.cordoned, workloads, await ready_instances(api, leaving) | previous.instances)


async def finish_update(api: Cluster, node: str, report: Report) -> None:
    """Uncordon a node, and wait until the workloads that lost a pod are complete."""
    live = await api.get(paths.node(node))
    mark = _mark_of(live) if live else None
    if mark is None:
        return
    if mark.cordoned:
        await uncordon(api, node)
    for incomplete in await asyncio.gather(
        wait_until_complete(api, mark.workloads, WORKLOADS_TIMEOUT),
        wait_for_instances(api, mark.instances, WORKLOADS_TIMEOUT),
    ):
        _require_complete(api, node, incomplete, report)
    await api.patch(paths.node(node), {"metadata": {"annotations": {UPDATING: None}}})


def _require_complete(api: Cluster, node: str, incomplete: IncompleteWorkloads, report: Report) -> None:
    """Workloads whose missing pods have no node are reported and skipped."""
    if incomplete.unplaced:
        report(f"no node takes pods of {workload_names(incomplete.unplaced)}: continuing without them", "warning")
    if incomplete.waiting:
        raise Trouble(
            f"not complete again after {node} was changed: {workload_names(incomplete.waiting)}",
            where=api.name,
            fix="check their pods, then repeat the command; later nodes were not updated",
        )


def is_cordoned_by_others(live: Object) -> bool:
    """Whether the node is cordoned, and the end of an update of ours will not uncordon it."""
    mark = _mark_of(live)
    return bool(live.get("spec", {}).get("unschedulable")) and not (mark and mark.cordoned)


def _mark_of(live: Object) -> UpdateMark | None:
    text = live["metadata"].get("annotations", {}).get(UPDATING)
    try:
        return None if text is None else msgspec.json.decode(text, type=decodable(UpdateMark))
    except msgspec.DecodeError:
        # Somebody else wrote it: the node is uncordoned, as after an update without a drain.
        return UpdateMark()


async def can_drain(context: ClusterContext, node: Node) -> bool:
    """Whether there is another node for ordinary pods."""
    node_list = await (await context.api()).get("/api/v1/nodes")
    others = (live for live in (node_list or {}).get("items", ()) if live["metadata"]["name"] != node.name)
    return any(_is_schedulable(live) for live in others)


def is_ready(live: Object) -> bool:
    """Whether Kubernetes reports a node as ready."""
    conditions = live.get("status", {}).get("conditions", ())
    return any(condition["type"] == "Ready" and condition["status"] == "True" for condition in conditions)


def _is_schedulable(live: Object) -> bool:
    taints = [taint for taint in live["spec"].get("taints", ()) if taint["key"] not in TRANSIENT_TAINTS]
    is_open = is_ready(live) and not live["spec"].get("unschedulable")
    return is_open and all(taint["effect"] == "PreferNoSchedule" for taint in taints)


async def _download(context: ClusterContext, node: Node) -> None:
    blueprint = context.blueprint
    arch = (await gather(await context.connect(node), DesiredState())).arch
    binaries = (*runtime_state(blueprint, node).binaries, *kubelet_state(blueprint, node).binaries)
    await asyncio.gather(*(context.artifacts.programs(binary, arch) for binary in binaries))
