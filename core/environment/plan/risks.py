"""Warns in a plan if the death of one machine would afterwards take more with it than before."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import replace

from core.api.health import impact_text
from core.api.status import Impact
from core.cluster.context import ClusterContext
from core.cluster.daemons.etcd import list_members
from core.cluster.health.impact import new_risks, rescheduled
from core.cluster.health.topology import gateway_addresses, read_topology
from core.cluster.spec.layout import Node
from core.cluster.spec.node_labels import ROLE_TAINTS, as_declared, has_extra_role
from core.cluster.updates.node_update import is_ready
from core.engine.step import Step
from core.environment.context import EnvironmentContext
from core.kube.client.api import Object
from core.model.phases import Phase
from core.model.schema.role import EXTRA_ROLES
from core.support.errors import Trouble, Unknown


def with_risk_warnings(context: EnvironmentContext, steps: Sequence[Step]) -> list[Step]:
    """The steps, with a warning if one machine's death would take more with it afterwards.

    The warning stands at the first machine that leaves, or else at the workload that gets a single replica.
    """
    by_id = {step.id: step for step in steps}
    for cluster in filter(lambda cluster: cluster.api_exists, context.clusters.values()):
        pods = context.environment.pods(cluster.name)
        replicas = {pod.name: max(1, pod.replicas) for pod in pods if isinstance(pod.replicas, int)}
        single = {f"{name}/{Phase.WORKLOAD.key}": {name: 1} for name, count in replicas.items() if count == 1}
        leaving = {cluster.id(Phase.DELETE_MACHINE, node): replicas for node in cluster.blueprint.layout.leaving[:1]}
        for step_id, counts in (leaving or single).items():
            if step_id in by_id:
                by_id[step_id] = _with_warning(cluster, by_id[step_id], counts)
    return list(by_id.values())


def _with_warning(cluster: ClusterContext, step: Step, replicas: Mapping[str, int]) -> Step:
    async def advice() -> Sequence[str]:
        warnings = [*await step.advice()] if step.advice else []
        # Other steps of the plan say what does not answer.
        with suppress(Trouble, OSError, Unknown):
            if (risks := await _risks(cluster, replicas)) != Impact():
                warnings.append(f"afterwards, the death of one machine can take with it: {impact_text(risks)}")
        return warnings

    return replace(step, advice=advice)


async def _risks(cluster: ClusterContext, replicas: Mapping[str, int]) -> Impact:
    blueprint, layout = cluster.blueprint, cluster.blueprint.layout
    live = {node["metadata"]["name"]: node for node in await cluster.listed("/api/v1/nodes") if is_ready(node)}
    if not live:
        return Impact()
    working = [_as_it_is(node, live[node.name]) for node in (*layout.nodes, *layout.leaving) if node.name in live]
    members = await cluster.ask_voter(list_members)
    before = await read_topology(cluster, working, {each.name: each.healthy for each in members if not each.learner})
    if not layout.leaving:
        return new_risks(before, rescheduled(before, (), replicas))
    planned = replace(
        before,
        api_servers=frozenset(node.name for node in layout.control_planes),
        voters=frozenset(blueprint.voters),
        members=len(blueprint.voters),
        nodes={
            node.name: as_declared(blueprint.cluster, node, live.get(node.name) or _new_node(node, live))
            for node in layout.nodes
        },
        gateways=gateway_addresses(cluster, layout.nodes),
    )
    return new_risks(before, rescheduled(planned, (node.name for node in layout.leaving), replicas))


def _new_node(node: Node, live: Mapping[str, Object]) -> Object:
    """A Node as it would register, with the system and architecture of the others; its room is not known."""
    usual = next(iter(live.values()))["metadata"].get("labels", {})
    labels = {key: usual[key] for key in ("kubernetes.io/os", "kubernetes.io/arch") if key in usual}
    metadata = {"name": node.name, "resourceVersion": "", "labels": labels | {"kubernetes.io/hostname": node.name}}
    return {"metadata": metadata, "spec": {"taints": ROLE_TAINTS[node.role]}}


def _as_it_is(node: Node, live: Object) -> Node:
    return replace(node, extra_roles=tuple(role for role in EXTRA_ROLES if has_extra_role(live, role)))
