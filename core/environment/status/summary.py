"""The status of an environment: from the database alone, or current."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Awaitable, Sequence
from dataclasses import replace

from core.api.status import ComponentStatus, ConditionStatus, EnvironmentStatus, InstanceStatus, PoolStatus
from core.catalogue import with_known_replicas
from core.cluster.context import ClusterContext
from core.cluster.health.conditions import api_unavailable, observe_cluster
from core.cluster.health.emergency_access import emergency_notices
from core.cluster.health.reboots import observe_reboots
from core.environment.context import EnvironmentContext
from core.environment.docker_hosts.steps import host_status, probe_host
from core.environment.status.addons import addon_conditions
from core.environment.status.manifests import cluster_unavailable, manifest_status, probe_manifest
from core.environment.status.releases import probe_release, release_status
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.rows import PodRow
from core.kube.rows.status_text import age_seconds, pod_ready, pod_summary, seconds_since
from core.model.environment import Environment
from core.model.schema.cluster import KubernetesCluster
from core.model.schema.components import Component
from core.model.schema.manifest import KubernetesManifest
from core.model.schema.pod import KubernetesPod
from core.model.schema.release import HelmRelease
from core.providers.machine_context import MachineContext, Node
from core.store.environments import EnvironmentRecord
from core.support.errors import Trouble, Unknown
from core.workloads.tenant import Tenant

PROBE_TIMEOUT = 15.0


def declared_status(record: EnvironmentRecord, environment: Environment | None) -> EnvironmentStatus:
    """The status from the database: components as declared, without live facts."""
    unknown = ConditionStatus("Ready", "Unknown", "NotLooked", "not checked yet")
    components = (
        tuple(_unprobed_status(component, unknown) for component in environment.components) if environment else ()
    )
    if environment is not None:
        components = _in_namespace(components, environment.provider.namespace_of_pods)
    return EnvironmentStatus(
        environment=record.name,
        status=record.status,
        provider=environment.provider.kind if environment else "",
        simulated=environment is not None and environment.provider.SIMULATED,
        components=components,
        deployed=record.document is not None,
        draft=record.draft,
        taken=time.time(),
        paused=record.paused,
        protected=record.protected,
    )


def _unprobed_status(component: Component, unknown: ConditionStatus) -> ComponentStatus:
    if isinstance(component, KubernetesCluster):
        return _cluster_status(component, (unknown,))
    if isinstance(component, KubernetesPod):
        return _pod_status(with_known_replicas(component), (unknown,), ())
    if isinstance(component, KubernetesManifest):
        return manifest_status(component, unknown)
    if isinstance(component, HelmRelease):
        return release_status(component, unknown)
    return host_status(component, (unknown,))


async def live_status(context: EnvironmentContext, record: EnvironmentRecord) -> EnvironmentStatus:
    """The current status of every component; what does not answer becomes a condition."""
    declared = declared_status(record, context.environment)
    if context.existing is not None:
        await context.existing.log_in()
    try:
        async with asyncio.timeout(PROBE_TIMEOUT * 2):
            await context.observe(PROBE_TIMEOUT)
    except (Trouble, OSError, TimeoutError) as trouble:
        unknown = ConditionStatus("Ready", "Unknown", "CannotLook", "its provider cannot list its machines")
        unseen = tuple(
            replace(_unprobed_status(component, unknown), seen=0.0) for component in context.environment.components
        )
        return replace(declared, components=unseen, trouble=str(trouble) or "the provider does not answer")
    parts = await asyncio.gather(
        *(_probe_component(context, component) for component in context.environment.components)
    )
    namespace = context.tenant.namespace
    return replace(declared, components=_in_namespace(parts, namespace), taken=time.time())


def _in_namespace(components: Sequence[ComponentStatus], namespace: str) -> tuple[ComponentStatus, ...]:
    """The components, those that have objects in a cluster with their namespace."""
    hosted = (KubernetesPod.__name__, KubernetesManifest.__name__, HelmRelease.__name__)
    return tuple(
        replace(part, namespace=part.namespace or namespace) if part.kind in hosted else part for part in components
    )


async def _probe_component(context: EnvironmentContext, component: Component) -> ComponentStatus:
    if isinstance(component, KubernetesCluster):
        cluster = context.clusters[component.name]
        status = await _with_reboots(context, cluster, cluster.blueprint.layout.nodes, _probe_cluster(cluster))
        return replace(status, conditions=(*status.conditions, *emergency_notices(cluster)))
    if isinstance(component, KubernetesPod):
        return await _probe_pod(context, component)
    if isinstance(component, KubernetesManifest):
        return await probe_manifest(context, component)
    if isinstance(component, HelmRelease):
        return await probe_release(context, component)
    host = context.hosts[component.name]
    return await _with_reboots(context, host, [host.node], probe_host(host))


async def _with_reboots(
    context: EnvironmentContext, owner: MachineContext, nodes: Sequence[Node], probe: Awaitable[ComponentStatus]
) -> ComponentStatus:
    """The probed status, with the machines that need a reboot; those that have answered are asked meanwhile."""
    answering = [node for node in nodes if node.name in context.facts]
    status, notices = await asyncio.gather(probe, observe_reboots(owner, answering))
    return replace(status, conditions=(*status.conditions, *notices))


async def _probe_cluster(context: ClusterContext) -> ComponentStatus:
    cluster = context.blueprint.cluster
    unavailable = api_unavailable(context, "the cluster's control plane does not exist")
    if unavailable is not None and unavailable.status == "False":
        return _cluster_status(cluster, (unavailable,))
    observed = await observe_cluster(context)
    conditions = (*observed.conditions, *(await addon_conditions(context) if observed.seen else ()))
    status = _cluster_status(cluster, conditions, context.installed_version("kubernetes"))
    seen = None if observed.seen else 0.0
    return replace(
        status, nodes=observed.nodes, etcd=observed.etcd, seen=seen, certificates_end=observed.certificates_end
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


async def _probe_pod(context: EnvironmentContext, pod: KubernetesPod) -> ComponentStatus:
    if unavailable := cluster_unavailable(context, pod.cluster):
        return replace(_pod_status(pod, (unavailable,), ()), seen=None if unavailable.status == "False" else 0.0)
    try:
        async with asyncio.timeout(PROBE_TIMEOUT):
            rows = await _replicas(await context.api(pod.cluster)(), context.tenant, pod)
    except (Trouble, OSError, TimeoutError, Unknown) as trouble:
        unknown = ConditionStatus("Ready", "Unknown", "CannotLook", str(trouble) or "the API does not answer")
        return replace(_pod_status(pod, (unknown,), ()), seen=0.0)
    instances = tuple(_instance(row) for row in rows)
    return _pod_status(pod, (_pod_condition(pod, instances),), instances)


async def _replicas(cluster: Cluster, tenant: Tenant, pod: KubernetesPod) -> Sequence[PodRow]:
    return await cluster.list(paths.pods(tenant.namespace), PodRow, labels=tenant.selector(pod.name))


def _pod_condition(pod: KubernetesPod, instances: Sequence[InstanceStatus]) -> ConditionStatus:
    desired = max(1, pod.clamp_replicas(len(instances))) if pod.applications else 0
    ready = sum(instance.ready for instance in instances)
    if ready == desired and len(instances) == desired:
        return ConditionStatus("Ready", "True", "ReplicasReady", f"{ready} of {desired} replicas are ready")
    details = ", ".join(f"{instance.name}: {instance.status}" for instance in instances if not instance.ready)
    if not details:
        # Somebody scaled the workload directly.
        return ConditionStatus("Ready", "False", "ReplicasDiffer", f"replicas: {ready} running, {desired} declared")
    return ConditionStatus("Ready", "False", "ReplicasNotReady", f"{ready} of {desired} replicas are ready; {details}")


def _instance(row: PodRow) -> InstanceStatus:
    summary = pod_summary(row)
    return InstanceStatus(
        name=row.metadata.name,
        status=summary.status,
        ready=pod_ready(row),
        node=row.spec.node_name,
        restarts=summary.restarts,
        age_seconds=age_seconds(row.metadata),
        restarted_seconds=None if summary.restarted is None else seconds_since(summary.restarted),
        containers=tuple(container.name for container in row.spec.containers),
        uid=row.metadata.uid,
    )


def _pod_status(
    pod: KubernetesPod, conditions: Sequence[ConditionStatus], instances: Sequence[InstanceStatus]
) -> ComponentStatus:
    return ComponentStatus(
        name=pod.name,
        kind=pod.kind,
        conditions=tuple(conditions),
        cluster=pod.cluster,
        workload=pod.effective_workload,
        replicas=pod.clamp_replicas(len(instances)),
        ready_replicas=sum(instance.ready for instance in instances),
        instances=tuple(instances),
    )
