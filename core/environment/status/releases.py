"""The status of a declared Helm release, which needs neither its chart nor its secrets."""

from __future__ import annotations

import asyncio
from dataclasses import replace

from core.api.status import ComponentStatus, ConditionStatus
from core.environment.context import EnvironmentContext
from core.environment.status.manifests import cluster_unavailable
from core.kube.client.api import Cluster
from core.model.schema.release import HelmRelease
from core.support.errors import Trouble, Unknown
from core.workloads.manifests.live import find_live
from core.workloads.releases.installed import DESCRIPTION, Installed, find_installed, release_ref
from core.workloads.releases.readiness import unready, workloads_of
from core.workloads.tenant import Tenant

_API_TIMEOUT = 15.0


def release_status(release: HelmRelease, condition: ConditionStatus) -> ComponentStatus:
    """The status of the component with what its declaration says."""
    return ComponentStatus(
        name=release.name,
        kind=release.kind,
        conditions=(condition,),
        cluster=release.cluster,
        version=release.version or "",
        namespace=release.namespace or "",
    )


async def probe_release(context: EnvironmentContext, release: HelmRelease) -> ComponentStatus:
    """The current status of a release; its workloads are counted like replicas."""
    if unavailable := cluster_unavailable(context, release.cluster):
        return replace(release_status(release, unavailable), seen=None if unavailable.status == "False" else 0.0)
    try:
        async with asyncio.timeout(_API_TIMEOUT):
            return await _observed(await context.api(release.cluster)(), context.tenant, release)
    except (Trouble, OSError, TimeoutError, Unknown) as trouble:
        message = str(trouble) or "the API does not answer"
        return replace(release_status(release, ConditionStatus("Ready", "Unknown", "CannotLook", message)), seen=0.0)


async def _observed(cluster: Cluster, tenant: Tenant, release: HelmRelease) -> ComponentStatus:
    name = release_ref(release, tenant)
    installed = await find_installed(cluster, name)
    if installed is None or not installed.is_owned(tenant):
        message = f"{name} is somebody else's" if installed else f"{name} is not installed"
        return release_status(release, ConditionStatus("Ready", "False", "NotInstalled", message))
    live, workloads = await find_live(cluster, installed.lasting), workloads_of(installed)
    problems = {part: f"{part} is missing" for part in installed.lasting if part not in live} | unready(live)
    return replace(
        release_status(release, _condition(installed, list(problems.values()))),
        version=installed.current.chart.metadata.version,
        replicas=len(workloads),
        ready_replicas=sum(workload not in problems for workload in workloads),
    )


def _condition(installed: Installed, problems: list[str]) -> ConditionStatus:
    newest = installed.newest
    if newest.status != "deployed":
        return ConditionStatus("Ready", "False", "NotDeployed", f"revision {newest.number} is {newest.status}")
    revision = f"revision {newest.number} of {installed.current.chart.metadata.title}"
    if not installed.current.info.description.startswith(DESCRIPTION):
        return ConditionStatus("Ready", "False", "ReleaseDiffers", f"{revision} was not made by a deployment")
    if problems:
        return ConditionStatus("Ready", "False", "ObjectsNotReady", "; ".join(problems))
    return ConditionStatus("Ready", "True", "Deployed", f"{revision} is deployed")
