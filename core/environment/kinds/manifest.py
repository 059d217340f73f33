"""The kind KubernetesManifest."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import partial

from core.api.status import ComponentStatus, ConditionStatus
from core.engine.step import Step
from core.environment.context import EnvironmentContext
from core.environment.kinds.probing import probe_in_cluster
from core.environment.restricted_deployment import Restriction
from core.kube.client.api import Cluster, Object
from core.model.phases import Phase
from core.model.schema.manifest import KubernetesManifest
from core.workloads.manifests.live import find_live
from core.workloads.manifests.objects import DesiredObject, desired_objects, differs
from core.workloads.manifests.readiness import applications_of, unready
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.ownership import labels_of
from core.workloads.releases.jobs import job_conditions
from core.workloads.tenant import OwnershipCheck, Tenant


class ManifestKind:
    templated = ()

    async def steps(self, context: EnvironmentContext, workloads: Sequence[WorkloadContext]) -> list[Step]:
        from core.environment.steps.releases import raw_object_steps

        return [step for of_cluster in workloads for step in raw_object_steps(context, of_cluster)]

    def restriction(self, context: EnvironmentContext) -> Restriction:
        return Restriction(changing=(Phase.REMOVE_OBJECTS, Phase.MANIFESTS), waiting=(Phase.MANIFESTS_READY,))

    def status(self, component: KubernetesManifest, condition: ConditionStatus) -> ComponentStatus:
        return manifest_status(component, condition)

    async def probe(self, context: EnvironmentContext, component: KubernetesManifest) -> ComponentStatus:
        observe = partial(_observed, context.tenant, component)
        return await probe_in_cluster(context, component.cluster, observe, partial(self.status, component))


def manifest_status(component: KubernetesManifest, condition: ConditionStatus, ready: int = 0) -> ComponentStatus:
    """The status of the component; its objects are counted like replicas."""
    return ComponentStatus(
        name=component.name,
        kind=component.kind,
        conditions=(condition,),
        cluster=component.cluster,
        namespace=component.namespace or "",
        replicas=len(component.manifests),
        ready_replicas=ready,
    )


async def _observed(tenant: Tenant, component: KubernetesManifest, cluster: Cluster) -> ComponentStatus:
    desired, is_owned = desired_objects(component, tenant), tenant.owned_by_manifest(component.name)
    live = await find_live(cluster, [declared.name for declared in desired])
    problems = {
        declared.name: f"{declared.name} {problem}"
        for declared in desired
        if (problem := _problem(declared, live.get(declared.name), is_owned))
    }
    rollouts = unready({name: live_object for name, live_object in live.items() if name not in problems})
    condition = _condition(len(desired), list(problems.values()), list(rollouts.values()))
    status = manifest_status(component, condition, len(desired) - len(problems) - len(rollouts))
    jobs = await job_conditions(cluster, {name: body for name, body in live.items() if is_owned(labels_of(body))})
    applications = applications_of((declared.name for declared in desired), live)
    return replace(status, conditions=(condition, *jobs), applications=applications)


def _problem(declared: DesiredObject, live: Object | None, is_owned: OwnershipCheck) -> str:
    if live is None:
        return "is missing"
    if not is_owned(labels_of(live)):
        return "is somebody else's"
    return "differs" if differs(declared, live) else ""


def _condition(count: int, problems: list[str], rollouts: list[str]) -> ConditionStatus:
    summary = f"{count - len(problems)} of {count} objects are as declared"
    message = "; ".join(filter(None, (summary, ", ".join(problems), *rollouts)))
    if problems or rollouts:
        return ConditionStatus("Ready", "False", "ObjectsDiffer" if problems else "ObjectsNotReady", message)
    return ConditionStatus("Ready", "True", "AllApplied", message)
