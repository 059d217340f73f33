"""The kind KubernetesCluster."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator, Sequence
from dataclasses import replace

from core.agent.common.disk_space import Disk, disk_problem
from core.api.status import ApplicationStatus, ComponentStatus, ConditionStatus, PoolStatus
from core.cluster.context import ETCD_STARTED, ClusterContext
from core.cluster.daemons.kubelet import kubelet_settings
from core.cluster.etcd.quorum_recovery import refuse_lost_quorum
from core.cluster.health.conditions import CHECK_TIMEOUT, api_unavailable, observe_cluster
from core.cluster.health.emergency_access import emergency_notices
from core.cluster.health.host_certificates import host_certificate_conditions
from core.cluster.health.impact import impact_of
from core.cluster.health.machines import answer_conditions, daemon_conditions, disk_conditions, pressure_conditions
from core.cluster.health.topology import INGRESS, has_ingress_class, read_topology
from core.engine.step import Step
from core.environment.alerts.condition import with_alerts
from core.environment.context import EnvironmentContext
from core.environment.kinds.addon_conditions import addon_conditions
from core.environment.kinds.probing import with_causes, with_reboots
from core.environment.restricted_deployment import Restriction
from core.model.schema.cluster import KubernetesCluster
from core.support.errors import Refusal, Trouble, Unknown
from core.workloads.pods.context import WorkloadContext


class ClusterKind:
    templated = ()

    async def steps(self, context: EnvironmentContext, workloads: Sequence[WorkloadContext]) -> list[Step]:
        from core.environment.steps.clusters import steps_of_cluster

        return [step for cluster in context.clusters.values() for step in await steps_of_cluster(context, cluster)]

    def restriction(self, context: EnvironmentContext) -> Restriction:
        """No restriction: runs that are no deployment are meant to change machines, within `AsInstalled`."""
        return Restriction()

    def status(self, component: KubernetesCluster, condition: ConditionStatus) -> ComponentStatus:
        return _cluster_status(component, (condition,))

    async def probe(self, context: EnvironmentContext, component: KubernetesCluster) -> ComponentStatus:
        cluster = context.clusters[component.name]
        probe = with_alerts(context, component, cluster.blueprint.layout.control_planes, _probe_cluster(cluster))
        status = await with_reboots(context, cluster, cluster.blueprint.layout.nodes, probe)
        nodes = tuple(replace(node, answers=node.name in context.facts) for node in status.nodes)
        status = replace(status, conditions=(*status.conditions, *emergency_notices(cluster)), nodes=nodes)
        return with_causes(status, tuple(_machine_conditions(cluster, status)))


def _machine_conditions(context: ClusterContext, status: ComponentStatus) -> Iterator[ConditionStatus]:
    blueprint = context.blueprint

    def problem(name: str, disk: Disk) -> str:
        node = blueprint.layout.node(name)
        return disk_problem(disk, kubelet_settings(blueprint, node, blueprint.quirks_of(node)))

    yield from answer_conditions(context, blueprint.layout.nodes, is_seen=bool(status.nodes) and status.seen is None)
    yield from daemon_conditions(context.vitals, context.environment)
    yield from disk_conditions(context.vitals, problem)
    yield from pressure_conditions(status.nodes)


async def _with_recovery_advice(context: ClusterContext, missing: ConditionStatus) -> ConditionStatus:
    """The condition, with the way to recover if etcd's quorum is lost; no deployment brings that back."""
    if context.store.values.get(context.environment, context.name, ETCD_STARTED):
        try:
            async with asyncio.timeout(CHECK_TIMEOUT):
                await refuse_lost_quorum(context, ())
        except Refusal as refusal:
            return replace(missing, message=f"{refusal.what}; {refusal.fix}")
        except TimeoutError:
            return replace(missing, message=f"{missing.message}, and etcd's other machines do not answer")
    return missing


async def _probe_cluster(context: ClusterContext) -> ComponentStatus:
    cluster = context.blueprint.cluster
    unavailable = api_unavailable(context, "the cluster's control plane does not exist")
    if unavailable is not None and unavailable.status == "False":
        return _cluster_status(cluster, (await _with_recovery_advice(context, unavailable),))
    observed, addons, hosts = await asyncio.gather(
        observe_cluster(context), addon_conditions(context), host_certificate_conditions(context)
    )
    conditions = (*observed.conditions, *((*addons, *hosts) if observed.seen else ()))
    status = _cluster_status(cluster, conditions, context.installed_version("kubernetes"))
    seen = None if observed.seen else 0.0
    status = replace(
        status, nodes=observed.nodes, etcd=observed.etcd, seen=seen, certificates_end=observed.certificates_end
    )
    return await _with_impacts(context, status) if observed.seen and status.etcd.members else status


async def _with_impacts(context: ClusterContext, status: ComponentStatus) -> ComponentStatus:
    """The status with what each node's death would take; unchanged if the API fails, which the conditions report."""
    working = [context.blueprint.layout.node(node.name) for node in status.nodes if node.ready]
    voters = {member.name: member.healthy for member in status.etcd.members if not member.learner}
    try:
        async with asyncio.timeout(CHECK_TIMEOUT):
            topology = await read_topology(context, working, voters)
            has_ingress = INGRESS in topology.workloads or await has_ingress_class(await context.api())
    except (Trouble, OSError, TimeoutError, Unknown):
        return status
    pods, (namespace, name) = topology.workloads.get(INGRESS), INGRESS.split("/")
    ingress = ApplicationStatus(name, bool(pods and pods.machines), "Deployment", namespace)
    return replace(
        status,
        nodes=tuple(replace(node, impact=impact_of(topology, node.name)) for node in status.nodes),
        applications=(ingress,) if has_ingress else (),
    )


def _cluster_status(
    cluster: KubernetesCluster, conditions: Sequence[ConditionStatus], version: str = ""
) -> ComponentStatus:
    return ComponentStatus(
        name=cluster.name,
        kind=cluster.kind,
        conditions=tuple(conditions),
        version=version or cluster.version,
        network=cluster.network,
        workers=cluster.workers.count,
        workers_max=cluster.workers.max,
        gateways=cluster.gateways.count,
        gateways_max=cluster.gateways.max,
        pools=tuple(PoolStatus(pool.name, pool.count, pool.max) for pool in cluster.pools),
    )
