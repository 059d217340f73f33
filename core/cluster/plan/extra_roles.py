"""The steps that end the extra roles of control planes, and the warnings about clusters that have such roles."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial

from core.agent.gateway.objects import GATEWAYS_NAME
from core.cluster.context import ClusterContext
from core.cluster.daemons.gateway import balancer_address
from core.cluster.nodes.former_gateways import former_gateways, former_gateways_step
from core.cluster.nodes.former_workers import former_workers, former_workers_step
from core.cluster.plan.machine_settings import node_settings_steps
from core.cluster.spec.layout import Node
from core.cluster.updates.displaced import note_all_displaced
from core.cluster.updates.node_update import needs_drain
from core.engine.step import Advice, Change, Report, Step
from core.kube.client import paths
from core.model.machine_settings import MachineSettings
from core.model.phases import Phase
from core.support.errors import Unknown

_NO_API = "the Kubernetes API is unavailable while it restarts on {}, the only control plane; pods keep running"
_OUTAGES = {
    "unit etcd.service": _NO_API,
    "unit kube-apiserver.service": _NO_API,
    "unit haproxy.service": "the published ports do not answer while HAProxy restarts on {}, the only gateway",
}
"""By unit, the warning about its restart in a cluster that has no second one."""


def handover_steps(context: ClusterContext) -> list[Step]:
    """The steps that take the roles from the control planes that the document no longer gives them.

    Only machines and Node objects know which roles they had, so every cluster that has run before gets these steps.
    """
    roles = context.blueprint.cluster.extra_roles()
    endings = {"worker": former_workers_step, "gateway": former_gateways_step}
    handovers = [
        ending(context) for role, ending in endings.items() if context.members is not None and role not in roles
    ]
    return [*handovers, *_former_settings(context)]


async def observe_former_roles(context: ClusterContext) -> None:
    """Find the roles that control planes have yet to hand over. Only roles with machine settings are looked for."""
    cluster, context.former_roles = context.blueprint.cluster, {}
    if cluster.workers.count and MachineSettings.of(cluster.workers):
        for node in former_workers(context, await context.listed("/api/v1/nodes")):
            context.former_roles[node.name] = ["worker"]
    if cluster.gateways.count and MachineSettings.of(cluster.gateways):
        for node in await former_gateways(context):
            context.former_roles.setdefault(node.name, []).append("gateway")


def _former_settings(context: ClusterContext) -> Iterator[Step]:
    """The steps that undo the settings of the roles that control planes have handed over."""
    for node in map(context.blueprint.layout.node, () if context.as_installed else context.former_roles):
        for step in node_settings_steps(context, node):
            yield replace(step, id=context.id(Phase.FORMER_SETTINGS, node), phase=Phase.FORMER_SETTINGS)


def with_size_warnings(context: ClusterContext, step: Step) -> Step:
    """The step, with the warnings about a cluster with few machines or a change of their number, if it gets any."""
    layout = context.blueprint.layout
    first, *others = layout.control_planes
    if step.id == context.id(Phase.GATEWAY_ADDRESSES):
        return _announcing(step, partial(_moved_addresses, context))
    resizing = (
        context.id(Phase.DELETE_MACHINE, layout.leaving[-1]) if layout.leaving else context.id(Phase.CREATE, first)
    )
    if len(layout.nodes) == 1 and step.id == resizing:
        return _advising(step, partial(_only_machine, first))
    if _outgrows_one_machine(context) and step.phase is Phase.CREATE:
        return _spreading(context, step)
    is_alone = first.extra_roles and not any(map(context.exists, others)) and step.target == first.name
    if is_alone and step.phase in (Phase.ETCD, Phase.CONTROL_PLANE, Phase.GATEWAY, Phase.RUNTIME, Phase.KUBELET):
        return _advising(step, partial(_outages, context, first, step))
    return step


def _advising(step: Step, advice: Advice) -> Step:
    async def both() -> Sequence[str]:
        return [*(await step.advice() if step.advice else ()), *await advice()]

    return replace(step, advice=both)


def _announcing(step: Step, advice: Advice) -> Step:
    """The step with a warning in the plan, which the run repeats because it knows more by then."""

    async def apply(changes: Sequence[Change], report: Report) -> None:
        for text in await advice():
            report(text, "warning")
        await step.apply(changes, report)

    return replace(_advising(step, advice), apply=apply)


async def _only_machine(node: Node) -> list[str]:
    return [
        f"{node.name} is the only machine: its reboot interrupts everything, and only a backup survives its loss; "
        "`gondolier status` names the data that none has"
    ]


def _outgrows_one_machine(context: ClusterContext) -> bool:
    """Whether a single machine gets further ones, and goes on running pods; otherwise its drain spreads them."""
    layout = context.blueprint.layout
    existing = [node for node in layout.nodes if node.name in context.machines]
    is_growing = len(existing) == 1 < len(layout.control_planes) and existing[0].is_control_plane
    return is_growing and existing[0].runs_pods and bool(context.members) and not context.as_installed


def _spreading(context: ClusterContext, step: Step) -> Step:
    """The step, which first records the workloads, so that this run or the next spreads them at its end."""

    async def advice() -> list[str]:
        return ["at the end, replicas that share one machine are spread: some are evicted, and start on the new ones"]

    async def apply(changes: Sequence[Change], report: Report) -> None:
        note_all_displaced(context)
        await step.apply(changes, report)

    is_last = step.target == context.blueprint.layout.control_planes[-1].name
    return replace(_advising(step, advice) if is_last else step, apply=apply)


async def _outages(context: ClusterContext, node: Node, step: Step) -> list[str]:
    changes = await step.probe()
    restarted = {change.subject for change in changes if change.action == "restart"}
    texts = [text.format(node.name) for unit, text in _OUTAGES.items() if unit in restarted]
    if needs_drain(changes) and context.blueprint.layout.of("worker") == (node,):
        texts.append(f"no other node takes the pods of {node.name}: they stay during its upgrade, and may restart")
    return texts


async def _moved_addresses(context: ClusterContext) -> list[str]:
    """The warning that the published addresses change, with the role of control planes or a gateway's machine."""
    layout = context.blueprint.layout
    live = await context.listed(paths.collection("v1", "configmaps", "kube-system"), f"metadata.name={GATEWAYS_NAME}")
    before: dict[str, str] = json.loads(live[0].get("data", {}).get("addresses", "{}")) if live else {}
    after = {node.name: _address(context, node) for node in layout.of("gateway")}
    old, new = (", ".join(sorted(set(addresses.values()))) for addresses in (before, after))
    with_control_planes = any(node.name in before | after for node in layout.api_servers)
    if old in ("", new) or not (with_control_planes or _has_moved(context, before)):
        return []
    return [f"the published ports move from {old} to {new}: change the DNS records and clients that use them"]


def _has_moved(context: ClusterContext, before: Mapping[str, str]) -> bool:
    """Whether a gateway that exists has another address than the published one, as after its replacement."""
    gateways = (node for node in context.blueprint.layout.of("gateway") if node.name in before and context.exists(node))
    return any(_address(context, node) != before[node.name] for node in gateways)


def _address(context: ClusterContext, node: Node) -> str:
    with suppress(Unknown):
        return balancer_address(context.blueprint, node)
    return f"the address of {node.name}"
