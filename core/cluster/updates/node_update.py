"""A node's turn: its pods leave if its change demands it, and it returns to service afterwards.

The node itself says that its turn has begun, in an annotation, so that the next run finishes what a killed one began.
"""

from __future__ import annotations

import asyncio
from collections.abc import Collection, Sequence
from dataclasses import replace

import msgspec

from core.cluster.context import ClusterContext, single_change
from core.cluster.daemons.container_runtime import runtime_state
from core.cluster.daemons.kubelet import kubelet_state
from core.cluster.spec.layout import Node
from core.cluster.updates.draining import drain_changes, drain_losses, drain_node, drain_seconds, pods_to_move
from core.engine.step import Change, Loss, Report, Step
from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.operations.completeness import complete_workloads, wait_until_complete, workload_names
from core.kube.operations.drain import uncordon
from core.machines.facts import gather
from core.machines.state import DesiredState
from core.support.errors import Trouble

UPDATING = "gondolier.io/updating"
"""Annotation of a node whose turn has begun: a `UpdateMark` as JSON."""

WORKLOADS_TIMEOUT = 300.0
"""How long the workloads that lost a pod may take to be complete again."""

_RUN_PODS = frozenset(
    f"program {path}"
    for path in (
        "/usr/local/bin/kubelet",
        "/usr/local/bin/containerd",
        "/usr/local/bin/containerd-shim-runc-v2",
        "/usr/local/sbin/runc",
    )
)


class UpdateMark(msgspec.Struct, frozen=True):
    """What has to be undone at the end of a turn.

    `cordoned` is false for a node that somebody else had cordoned. `workloads` are the API paths of the complete
    workloads that lost a pod.
    """

    cordoned: bool = True
    workloads: tuple[str, ...] = ()


def needs_drain(changes: Collection[Change]) -> bool:
    """Whether pods must leave a node before these changes.

    New versions of what runs the pods demand it ("In-place minor version kubelet upgrades are not supported",
    kubernetes.io, version skew policy). Everything else restarts daemons only: containers run on, as the units have
    KillMode=process, so a drain would do more harm than good.
    """
    return any(change.action == "update" and change.subject in _RUN_PODS for change in changes)


def begin_update_step(context: ClusterContext, node: Node, steps: Sequence[Step]) -> Step:
    """Begin the node's turn if one of its steps has something to change."""
    own = frozenset(step.id for step in steps)
    requires = frozenset(need for step in steps for need in step.requires) - own
    after = frozenset(need for step in steps for need in step.after) - own

    def drains(changes: Collection[Change]) -> bool:
        return needs_drain(changes) and not context.as_installed

    async def pending() -> list[Change]:
        found = await asyncio.gather(*(step.probe() for step in steps))
        return [change for changes in found for change in changes]

    async def probe() -> Sequence[Change]:
        changes = await pending()
        return await _preparations(context, node, leaves=drains(changes)) if changes else []

    async def apply(changes: Sequence[Change], report: Report) -> None:
        # Only now it is certain whether a program differs; and no pod is away while programs are downloaded.
        if not context.as_installed:
            await _download(context, node)
        if found := await pending():
            await _begin(context, node, report, leaves=drains(found))

    async def losses() -> Sequence[Loss]:
        drained = drains(await pending()) and await _others_take_pods(await context.api(), node)
        return await drain_losses(context, node) if drained else []

    title, deadline = f"prepare {node.name} for its changes", drain_seconds(context) + 600
    step = context.step("turn", title, probe, apply, node=node, requires=requires, deadline=deadline)
    return replace(step, after=after, losses=losses if context.blueprint.cluster.updates.drain.force else None)


async def _preparations(context: ClusterContext, node: Node, *, leaves: bool) -> list[Change]:
    api = await context.api()
    live = await api.get(paths.node(node.name))
    if live is None:
        return []
    if leaves and await _others_take_pods(api, node):
        changes = await drain_changes(context, node, live)
    else:
        changes = []
    return changes or ([] if _mark_of(live) else single_change("update", f"node {node.name}", "pods stay"))


async def _begin(context: ClusterContext, node: Node, report: Report, *, leaves: bool) -> None:
    api = await context.api()
    live = await api.get(paths.node(node.name))
    if live is None:
        return
    drained = leaves and await _others_take_pods(api, node)
    if leaves and not drained:
        report(f"{node.name} is not drained, as no other node takes its pods; some may restart", "warning")
    known = _mark_of(live)
    cordoned = known.cordoned if known else not live["spec"].get("unschedulable", False)
    moved = await complete_workloads(api, (await pods_to_move(context, node, live)).moved) if drained else ()
    mark = UpdateMark(cordoned, tuple(dict.fromkeys((*(known.workloads if known else ()), *moved))))
    annotation = {UPDATING: msgspec.json.encode(mark).decode()}
    await api.patch(paths.node(node.name), {"metadata": {"annotations": annotation}})
    if drained:
        await drain_node(context, node, report)


async def finish_update(api: Cluster, node: str, report: Report) -> None:
    """Take a node into service again, and wait until the workloads that lost a pod are complete."""
    live = await api.get(paths.node(node))
    mark = _mark_of(live) if live else None
    if mark is None:
        return
    if mark.cordoned:
        await uncordon(api, node)
    await _pods_back(api, node, mark.workloads, report)
    await api.patch(paths.node(node), {"metadata": {"annotations": {UPDATING: None}}})


async def _pods_back(api: Cluster, node: str, workloads: Sequence[str], report: Report) -> None:
    """Wait until the workloads are complete; those whose pods no node takes are reported and left alone."""
    lacking = await wait_until_complete(api, workloads, WORKLOADS_TIMEOUT)
    if lacking.unplaced:
        report(f"no node takes pods of {workload_names(lacking.unplaced)}: going on without them", "warning")
    if lacking.waiting:
        raise Trouble(
            f"not complete again after {node} was changed: {workload_names(lacking.waiting)}",
            where=api.name,
            fix="look at their pods, then deploy again; nodes behind it were left as they are",
        )


def _mark_of(live: Object) -> UpdateMark | None:
    text = live["metadata"].get("annotations", {}).get(UPDATING)
    try:
        return None if text is None else msgspec.json.decode(text, type=UpdateMark)
    except msgspec.DecodeError:
        # Somebody else wrote it: the node is taken into service, as after a turn without a drain.
        return UpdateMark()


async def _others_take_pods(api: Cluster, node: Node) -> bool:
    """Whether there is another node for ordinary pods."""
    listed = await api.get("/api/v1/nodes")
    others = (item for item in (listed or {}).get("items", ()) if item["metadata"]["name"] != node.name)
    return any(_takes_pods(item) for item in others)


def _takes_pods(live: Object) -> bool:
    conditions = live.get("status", {}).get("conditions", ())
    ready = any(one["type"] == "Ready" and one["status"] == "True" for one in conditions)
    # A cordoned node has such a taint, too.
    return ready and all(taint["effect"] == "PreferNoSchedule" for taint in live["spec"].get("taints", ()))


async def _download(context: ClusterContext, node: Node) -> None:
    blueprint = context.blueprint
    arch = (await gather(await context.connect(node), DesiredState())).arch
    binaries = (*runtime_state(blueprint, node).binaries, *kubelet_state(blueprint, node).binaries)
    await asyncio.gather(*(context.artifacts.programs(binary, arch) for binary in binaries))
