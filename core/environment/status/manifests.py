"""The status of a cluster's raw objects: missing, current or outdated."""

from __future__ import annotations

import asyncio
from dataclasses import replace

from core.api.status import ComponentStatus, ConditionStatus
from core.cluster.health.conditions import api_unavailable
from core.environment.context import EnvironmentContext
from core.kube.client.api import Cluster
from core.model.schema.manifest import KubernetesManifest
from core.support.errors import Trouble, Unknown
from core.workloads.manifests.live import find_live
from core.workloads.manifests.objects import desired_objects, differs
from core.workloads.pods.ownership import labels_of
from core.workloads.tenant import Tenant

_API_TIMEOUT = 15.0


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
    """A condition if the API of a component's cluster cannot answer, judging by its machines."""
    if context.existing is not None:
        return None
    return api_unavailable(context.clusters[cluster], f"cluster {cluster} does not exist")


async def probe_manifest(context: EnvironmentContext, component: KubernetesManifest) -> ComponentStatus:
    """The current status of a component's raw objects."""
    if unavailable := cluster_unavailable(context, component.cluster):
        return replace(manifest_status(component, unavailable), seen=None if unavailable.status == "False" else 0.0)
    try:
        async with asyncio.timeout(_API_TIMEOUT):
            problems = await _object_problems(await context.api(component.cluster)(), context.tenant, component)
    except (Trouble, OSError, TimeoutError, Unknown) as trouble:
        message = str(trouble) or "the API does not answer"
        return replace(manifest_status(component, ConditionStatus("Ready", "Unknown", "CannotLook", message)), seen=0.0)
    count = len(component.manifests)
    ready = count - len(problems)
    summary = f"{ready} of {count} objects are as declared"
    if problems:
        message = f"{summary}; {', '.join(problems)}"
        return manifest_status(component, ConditionStatus("Ready", "False", "ObjectsDiffer", message), ready)
    return manifest_status(component, ConditionStatus("Ready", "True", "AllApplied", summary), ready)


async def _object_problems(cluster: Cluster, tenant: Tenant, component: KubernetesManifest) -> list[str]:
    """The problems, by object."""
    desired, is_owned = desired_objects(component, tenant), tenant.owned_by_manifest(component.name)
    live = await find_live(cluster, [declared.name for declared in desired])
    problems = []
    for declared in desired:
        live_object = live.get(declared.name)
        if live_object is None:
            problems.append(f"{declared.name} is missing")
        elif not is_owned(labels_of(live_object)):
            problems.append(f"{declared.name} is somebody else's")
        elif differs(declared, live_object):
            problems.append(f"{declared.name} differs")
    return problems
