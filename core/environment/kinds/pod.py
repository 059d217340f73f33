"""The kind KubernetesPod."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import UTC, datetime
from functools import partial

from core.api.status import ApplicationStatus, ComponentStatus, ConditionStatus, InstanceStatus
from core.catalogue import with_known_replicas
from core.cluster.context import ClusterContext
from core.engine.step import Change, Step
from core.environment.applications.variables import VariableChanges
from core.environment.context import EnvironmentContext
from core.environment.kinds.probing import probe_in_cluster
from core.environment.restricted_deployment import Restriction
from core.kube.client.api import Cluster
from core.kube.diagnosis.pods import overdue
from core.kube.rows import PodRow
from core.kube.rows.status_text import age_seconds, is_unschedulable, pod_ready, pod_summary, seconds_since
from core.model.phases import Phase
from core.model.schema.pod import KubernetesPod
from core.model.schema.scope import Scope
from core.workloads.jobs.before_version import precedes_creation
from core.workloads.jobs.runs import job_conditions
from core.workloads.pods.actions import list_replicas
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.jobs.history import pod_runs
from core.workloads.pods.pinning import declared_images

_BUDGET = "PodDisruptionBudget"

_CHANGING = (
    Phase.REMOVE_PODS,
    Phase.SERVICES,
    Phase.PUBLISH,
    Phase.CLAIMS,
    Phase.SECRETS_AND_FILES,
    Phase.POLICIES,
    Phase.START_HOOK,
    Phase.VERSION_JOBS,
    Phase.WORKLOAD,
    Phase.SCHEDULES,
    Phase.FINISH_HOOK,
)
_WAITING = (Phase.APPLICATION_READY, Phase.INGRESS_ADDRESSES, Phase.EXTERNAL_ADDRESSES, Phase.SERVED_BY_GATEWAYS)


class PodKind:
    templated = ()

    async def steps(self, context: EnvironmentContext, workloads: Sequence[WorkloadContext]) -> list[Step]:
        from core.environment.steps.pods import steps_of_pods

        return [step for of_cluster in workloads for step in steps_of_pods(context, of_cluster)]

    def restriction(self, context: EnvironmentContext) -> Restriction:
        """Runs that are no deployment change a pod only where their own work needs it.

        They bring back a bare pod whose machine has left, update changed variables, and fit budgets to the workers.
        """
        bare = {pod.name for pod in context.environment.pods() if pod.effective_workload == "Pod"}
        growing = {name for name, cluster in context.clusters.items() if _gets_worker(cluster)}
        may_get_budget = {pod.name for pod in context.environment.pods() if pod.cluster in growing}
        variables = VariableChanges(context, context.environment.pods())

        def is_needed(step: Step, changes: Sequence[Change]) -> bool:
            has_ended = all(change.action == "create" or change.before == change.after for change in changes)
            actions = ("delete", "create") if step.component in may_get_budget else ("delete",)
            is_budget = all(
                change.subject == f"{_BUDGET} {step.component}" and change.action in actions for change in changes
            )
            return (
                (step.phase is Phase.WORKLOAD and step.component in bare and has_ended)
                or (step.phase is Phase.VERSION_JOBS and step.component in bare and precedes_creation(changes))
                or is_budget
                or variables.have_changed(step)
            )

        return Restriction(_CHANGING, _WAITING, is_needed)

    def status(self, component: KubernetesPod, condition: ConditionStatus) -> ComponentStatus:
        return _pod_status(with_known_replicas(component), (condition,), ())

    async def probe(self, context: EnvironmentContext, component: KubernetesPod) -> ComponentStatus:
        async def observe(cluster: Cluster) -> ComponentStatus:
            instances = tuple(map(_instance, await list_replicas(cluster, component, context.tenant)))
            has_jobs = any(application.jobs for application in component.applications)
            runs = await pod_runs(cluster, context.tenant, component.name) if has_jobs else ()
            jobs = job_conditions(f"{context.name}/{component.name}", component.applications, runs)
            return _pod_status(component, (_pod_condition(component, instances), *jobs), instances)

        return await probe_in_cluster(context, component.cluster, observe, partial(self.status, component))


def _gets_worker(cluster: ClusterContext) -> bool:
    return not all(map(cluster.exists, cluster.blueprint.layout.of("worker")))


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
        image=next(iter(declared_images(row).values()), ""),
        stuck=is_unschedulable(row) or overdue(row, datetime.now(UTC)) is not None,
    )


def _pod_status(
    pod: KubernetesPod, conditions: Sequence[ConditionStatus], instances: Sequence[InstanceStatus]
) -> ComponentStatus:
    ports = (port for application in pod.applications for port in application.ports)
    is_seen, is_ready = conditions[0].status != "Unknown", any(instance.ready for instance in instances)
    return ComponentStatus(
        name=pod.name,
        kind=pod.kind,
        conditions=tuple(conditions),
        cluster=pod.cluster,
        workload=pod.effective_workload,
        replicas=pod.clamp_replicas(len(instances)),
        ready_replicas=sum(instance.ready for instance in instances),
        instances=tuple(instances),
        published=any(port.host or port.scope.includes(Scope.CLOUD) for port in ports),
        applications=tuple(
            ApplicationStatus(application.name, is_ready) for application in pod.applications if is_seen
        ),
    )
