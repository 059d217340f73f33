"""The status of a cluster's raw objects: missing, current or outdated."""

from __future__ import annotations

import asyncio
from dataclasses import replace

from core.api.status import ComponentStatus, ConditionStatus
from core.cluster.health.conditions import api_unavailable
from core.environment.context import EnvironmentContext
from core.kube.client.api import Cluster
from core.machines.steps import Unknown
from core.model.schema.manifest import KubernetesManifest
from core.support.errors import Trouble
from core.workloads.manifests.live import find_live
from core.workloads.manifests.objects import desired_objects, differs
from core.workloads.pods.ownership import labels_of
from core.workloads.tenant import Tenant

_PATIENCE = 15.0


def manifest_status(component: KubernetesManifest, condition: ConditionStatus, ready: int = 0) -> ComponentStatus:
    """The status of the component; its objects are counted like replicas."""
    return ComponentStatus(
        name=component.name,
        kind=component.kind,
        conditions=(condition,),
        cluster=component.cluster,
        replicas=len(component.manifests),
        ready_replicas=ready,
    )


def cluster_unavailable(context: EnvironmentContext, cluster: str) -> ConditionStatus | None:
    """A condition if the API of a component's cluster cannot answer, as its machines tell."""
    if context.existing is not None:
        return None
    return api_unavailable(context.clusters[cluster], f"cluster {cluster} does not exist")


async def probe_manifest(context: EnvironmentContext, component: KubernetesManifest) -> ComponentStatus:
    """The current status of a component's raw objects."""
    if away := cluster_unavailable(context, component.cluster):
        return replace(manifest_status(component, away), seen=None if away.status == "False" else 0.0)
    try:
        async with asyncio.timeout(_PATIENCE):
            lacking = await _lacking(await context.api(component.cluster)(), context.tenant, component)
    except (Trouble, OSError, TimeoutError, Unknown) as trouble:
        words = str(trouble) or "the API does not answer"
        return replace(manifest_status(component, ConditionStatus("Ready", "Unknown", "CannotLook", words)), seen=0.0)
    count = len(component.manifests)
    ready = count - len(lacking)
    said = f"{ready} of {count} objects are as declared"
    if lacking:
        words = f"{said}; {', '.join(lacking)}"
        return manifest_status(component, ConditionStatus("Ready", "False", "ObjectsDiffer", words), ready)
    return manifest_status(component, ConditionStatus("Ready", "True", "AllApplied", said), ready)


async def _lacking(cluster: Cluster, tenant: Tenant, component: KubernetesManifest) -> list[str]:
    """The problems, by object."""
    wanted, is_ours = desired_objects(component, tenant), tenant.owned_by_manifest(component.name)
    live = await find_live(cluster, [one.name for one in wanted])
    words = []
    for one in wanted:
        there = live.get(one.name)
        if there is None:
            words.append(f"{one.name} is not there")
        elif not is_ours(labels_of(there)):
            words.append(f"{one.name} is somebody else's")
        elif differs(one, there):
            words.append(f"{one.name} is another one")
    return words
