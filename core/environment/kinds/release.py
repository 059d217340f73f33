"""The kind HelmRelease."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import partial

from core.api.status import ComponentStatus, ConditionStatus
from core.engine.step import Step
from core.environment.context import EnvironmentContext
from core.environment.kinds.probing import probe_in_cluster
from core.environment.restricted_deployment import Restriction
from core.kube.client.api import Cluster
from core.model.phases import Phase
from core.model.schema.release import HelmRelease
from core.workloads.manifests.live import find_live
from core.workloads.manifests.readiness import applications_of, unready, workloads_of
from core.workloads.pods.context import WorkloadContext
from core.workloads.releases.installed import DESCRIPTION, InstalledRelease, find_installed, release_ref
from core.workloads.releases.jobs import job_conditions
from core.workloads.tenant import Tenant


class ReleaseKind:
    templated = (Phase.RELEASE,)

    async def steps(self, context: EnvironmentContext, workloads: Sequence[WorkloadContext]) -> list[Step]:
        from core.environment.steps.releases import steps_of_releases

        return [step for of_cluster in workloads for step in steps_of_releases(context, of_cluster)]

    def restriction(self, context: EnvironmentContext) -> Restriction:
        """Only a deployment calls Helm, which runs hooks and may generate new passwords whatever its plan shows."""
        return Restriction(changing=(Phase.RELEASE,), waiting=(Phase.RELEASE_READY,))

    def status(self, component: HelmRelease, condition: ConditionStatus) -> ComponentStatus:
        return release_status(component, condition)

    async def probe(self, context: EnvironmentContext, component: HelmRelease) -> ComponentStatus:
        observe = partial(_observed, context.tenant, component)
        return await probe_in_cluster(context, component.cluster, observe, partial(self.status, component))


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


async def _observed(tenant: Tenant, release: HelmRelease, cluster: Cluster) -> ComponentStatus:
    name = release_ref(release, tenant)
    installed = await find_installed(cluster, name)
    if installed is None or not installed.is_owned(tenant):
        message = f"{name} is somebody else's" if installed else f"{name} is not installed"
        return release_status(release, ConditionStatus("Ready", "False", "NotInstalled", message))
    jobs = (part for part in installed.objects if part.built_in == "Job")
    live, workloads = await find_live(cluster, (*installed.lasting, *jobs)), workloads_of(installed.objects)
    problems = {part: f"{part} is missing" for part in installed.lasting if part not in live} | unready(live)
    condition = _condition(installed, list(problems.values()))
    return replace(
        release_status(release, condition),
        conditions=(condition, *await job_conditions(cluster, live)),
        version=installed.current.chart.metadata.version,
        replicas=len(workloads),
        ready_replicas=sum(workload not in problems for workload in workloads),
        applications=applications_of((workload for workload in workloads if workload in installed.lasting), live),
    )


def _condition(installed: InstalledRelease, problems: list[str]) -> ConditionStatus:
    newest = installed.newest
    if newest.status != "deployed":
        return ConditionStatus("Ready", "False", "NotDeployed", f"revision {newest.number} is {newest.status}")
    revision = f"revision {newest.number} of {installed.current.chart.metadata.title}"
    if not installed.current.info.description.startswith(DESCRIPTION):
        return ConditionStatus("Ready", "False", "ReleaseDiffers", f"{revision} was not made by a deployment")
    if problems:
        return ConditionStatus("Ready", "False", "ObjectsNotReady", "; ".join(problems))
    return ConditionStatus("Ready", "True", "Deployed", f"{revision} is deployed")
