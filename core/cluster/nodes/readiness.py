"""The step that labels and taints a node, and waits until it is ready."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import datetime
from typing import Any

from core.cluster.context import ClusterContext, single_change
from core.cluster.health.conditions import read_gateway
from core.cluster.networks import network_of
from core.cluster.nodes.registration import KubeletRestarter, pending_registration
from core.cluster.spec.layout import Node
from core.cluster.spec.node_labels import UNREADY_TAINTS, has_extra_role, label_changes
from core.cluster.updates.node_update import UPDATING, WORKLOADS_TIMEOUT, finish_update
from core.cluster.waiting import WaitReasons, api_problem
from core.engine.step import Change, Report, Step
from core.kube.client import paths
from core.kube.client.errors import Conflict
from core.machines.facts import gather, gather_host
from core.machines.state import DesiredState, Unit
from core.model.phases import Phase
from core.support.backoff import Backoff
from core.support.deadlines import Deadline
from core.support.errors import Trouble

LEAVING = "gondolier.io/leaving"
"""Annotation of a node that Gondolier cordoned for removal; if the node stays after all, it is uncordoned."""


READY_SECONDS = 300.0

_KUBELET = DesiredState(units=(Unit("kubelet.service"),))
_STILL_TAINTED = "kube-controller-manager has not yet opened it for pods"


def ready_step(context: ClusterContext, node: Node, *, relabels: bool = True) -> Step:
    """Give the node its labels and taints, wait until it is ready for pods, and finish its update."""
    is_declared = relabels and node.name not in context.blueprint.layout.undeclared

    async def probe() -> Sequence[Change]:
        if await api_problem(context):
            return single_change("wait", f"node {node.name}")
        return await _node_changes(context, node, is_declared=is_declared)

    async def apply(changes: Sequence[Change], report: Report) -> None:
        reasons, restarter, pauses = WaitReasons(report), KubeletRestarter(context, node, report), Backoff()
        waiting = Deadline(READY_SECONDS)
        while pending := await _node_changes(context, node, is_declared=is_declared):
            if pending[0].action == "update":
                await _update_node(context, node)
            elif pending[0].action == "start":
                await finish_update(await context.api(), node.name, report)
            elif waiting.remaining < 0:
                raise _not_ready_error(node, pending[0])
            else:
                if reasons.report_new(pending):
                    waiting.restart()
                await restarter.observe(pending)
                await pauses.wait()
        report(f"node {node.name} is ready")

    # Longer than both waits, so that their own errors say what is missing.
    deadline = READY_SECONDS + WORKLOADS_TIMEOUT + 60
    title = f"wait for node {node.name}"
    return context.step(Phase.NODE_READY, title, probe, apply, node=node, deadline=deadline)


def _not_ready_error(node: Node, pending: Change) -> Trouble:
    is_tainted = pending.after == _STILL_TAINTED
    unit, machines = ("kube-controller-manager", "the control planes") if is_tainted else ("kubelet", "the machine")
    return Trouble(
        f"{pending.subject} is not ready, and got no further for {READY_SECONDS:.0f} s: {pending.after}",
        where=node.name,
        fix=f"see `journalctl -u {unit}` on {machines}, then repeat the command; later nodes were not updated",
    )


async def _node_changes(context: ClusterContext, node: Node, *, is_declared: bool) -> list[Change]:
    cluster, subject = await context.api(), f"node {node.name}"
    live = await cluster.get(f"/api/v1/nodes/{node.name}")
    if live is None:
        return pending_registration(node)
    if is_declared and (updates := [*_uncordon_changes(node, live), *_label_update(context, node, live)[0]]):
        return updates
    if await _is_outdated(context, node, live["status"]):
        return single_change("wait", subject, "its kubelet has not reported since the machine started")
    ready = next(
        (condition for condition in live["status"].get("conditions", []) if condition["type"] == "Ready"), None
    )
    if ready is None or ready["status"] != "True":
        return single_change("wait", subject, (ready or {}).get("message", "no Ready condition"))
    if any(taint["key"] in UNREADY_TAINTS for taint in live["spec"].get("taints") or ()):
        return single_change("wait", subject, _STILL_TAINTED)
    if UPDATING not in live["metadata"].get("annotations", {}):
        return []
    if problem := await _problem_after_restart(context, node, ready):
        return single_change("wait", subject, problem)
    return single_change("start", subject, "back in service")


async def _problem_after_restart(context: ClusterContext, node: Node, ready: dict[str, Any]) -> str:
    """Why a node whose daemons were restarted does not serve yet, empty if it does.

    Kubernetes keeps reporting it ready for a while. A kubelet reports as soon as it has started (kubernetes,
    pkg/kubelet/kubelet_node_status.go, `isUpdateStatusPeriodExpired`), with the time of its machine.
    """
    connection = await context.connect(node)
    kubelet = (await gather(connection, _KUBELET)).units["kubelet.service"]
    reported = datetime.fromisoformat(ready["lastHeartbeatTime"]).timestamp()
    if kubelet.started is None or reported < int(kubelet.started):
        return "its kubelet has not reported since it was restarted"
    if problem := await network_of(context.blueprint).problem(context, node):
        return problem
    return (await read_gateway(context, node)).problem if node.is_gateway else ""


async def _is_outdated(context: ClusterContext, node: Node, status: dict[str, Any]) -> bool:
    """Whether the node's status is from an earlier boot of its machine, or from a previous machine."""
    boot_id = status.get("nodeInfo", {}).get("bootID", "")
    if boot_id in ("", context.boot_ids.get(node.name, boot_id)):
        return False
    # The machine may have restarted since its facts were gathered.
    context.record_facts(node, await gather_host(await context.connect(node)))
    return bool(boot_id != context.boot_ids[node.name])


async def _update_node(context: ClusterContext, node: Node) -> None:
    """Update the Node object's labels and taints, and uncordon it if it is no longer to be removed."""
    api, path = await context.api(), paths.node(node.name)
    live = await api.get(path)
    if live and _uncordon_changes(node, live):
        live = await api.patch(path, {"metadata": {"annotations": {LEAVING: None}}, "spec": {"unschedulable": None}})
    if live:
        await label_node(context, node, live)


async def label_node(context: ClusterContext, node: Node, live: Mapping[str, Any]) -> None:
    """Give the Node object its labels and taints."""
    if patch := _label_update(context, node, live)[1]:
        with suppress(Conflict):  # The taints have just changed; the next probe finds what is left to do.
            await (await context.api()).patch(paths.node(node.name), patch)


def _label_update(context: ClusterContext, node: Node, live: Mapping[str, Any]) -> tuple[list[Change], dict[str, Any]]:
    if node.name in context.blueprint.layout.undeclared:
        return [], {}
    if has_extra_role(live, "worker") and not node.runs_pods:
        # The control plane keeps taking pods until the workers are ready for them: see `former_workers`.
        node = replace(node, extra_roles=("worker", *node.extra_roles))
    return label_changes(context.blueprint.cluster, node, live, context.machines.get(node.name))


def _uncordon_changes(node: Node, live: Mapping[str, Any]) -> list[Change]:
    is_leaving = LEAVING in live["metadata"].get("annotations", {})
    return single_change("update", f"node {node.name}", "schedulable again") if is_leaving else []
