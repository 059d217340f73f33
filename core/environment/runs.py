"""The runs of an environment: deployment, scaling, live action, destruction."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence
from functools import partial

from core.api.home.runs import SIMULATED
from core.catalogue import as_expanded
from core.catalogue.kept_images import images_after, kept_image_warnings, save_images
from core.engine.run import Run, RunRequest, Stage
from core.engine.step import Change, Graph, Report, Step
from core.environment.applications.variables import variables_of
from core.environment.applications.workload_contexts import workload_contexts
from core.environment.backups.volumes.restore_request import forget_outdated
from core.environment.context import EnvironmentContext
from core.environment.data_migration.guarding import guarded
from core.environment.docker_hosts.actions import HOST_ACTIONS, act_on_host
from core.environment.machine_ownership import adopt_encryption_keys
from core.environment.plan.graph import deployment_graph
from core.environment.plan.removal import destroy_graph
from core.environment.plan.replacements import (
    ReplacementGroup,
    clear_withdrawn,
    needs_api_first,
    replacement_graph,
    replacement_groups,
)
from core.environment.plan.stand_ins import find_stand_in, joining_steps, may_need_stand_in
from core.environment.restricted_deployment import save_choice
from core.model.checks.exempt_machines import exemption_warnings
from core.model.checks.writers import SHARING, replica_conflict
from core.model.document import dump
from core.model.environment import Environment
from core.model.phases import Phase
from core.model.scaling import ScalingLimit, with_gateway_count, with_replicas, with_worker_count, without_machine
from core.model.schema.pod import KubernetesPod
from core.store.drafts import Draft
from core.store.environments import EnvironmentRecord
from core.store.images.keeping import prune, record_deployed
from core.store.protection import save_protection
from core.store.replacements import request_replacement
from core.store.store import Store
from core.support.errors import Trouble
from core.workloads.pods.actions import recreate_pod, restart_containers
from core.workloads.pods.workload import Workload
from core.workloads.versions.records import VersionRecord

REPLACE = "replace-node"
FEWER_WORKERS = "scale-workers-down"

Scaled = Callable[[Environment, str], Environment]
"""Changes a component, or a part of it: "COMPONENT/PART"."""


def _workers(by: int) -> Scaled:
    def scaled(environment: Environment, target: str) -> Environment:
        name, _, pool = target.partition("/")
        cluster = next(cluster for cluster in environment.clusters() if cluster.name == name)
        return with_worker_count(environment, name, cluster.sized_group("worker", pool).count + by, pool)

    return scaled


def _gateways(by: int) -> Scaled:
    def scaled(environment: Environment, name: str) -> Environment:
        count = next(cluster.gateways.count for cluster in environment.clusters() if cluster.name == name)
        return with_gateway_count(environment, name, count + by)

    return scaled


def _replicas(by: int) -> Scaled:
    def scaled(environment: Environment, name: str) -> Environment:
        pod = next(as_expanded(pod) for pod in environment.pods() if pod.name == name)
        changed = with_replicas(environment, name, replicas := pod.min_replicas + by)
        if by > 0 and (conflict := replica_conflict(pod.model_copy(update={"replicas": replicas}))):
            raise ScalingLimit(f"{name} has one writer: {conflict} – give the volume {SHARING}")
        return changed

    return scaled


def _without_node(environment: Environment, target: str) -> Environment:
    cluster, _, name = target.partition("/")
    return without_machine(environment, cluster, name)


def _replace_node(environment: Environment, target: str) -> Environment:
    """The document stays: the store says which machine must go."""
    return environment


SCALINGS: dict[str, Scaled] = {
    "scale-workers-up": _workers(+1),
    FEWER_WORKERS: _workers(-1),
    "scale-gateways-up": _gateways(+1),
    "scale-gateways-down": _gateways(-1),
    "remove-node": _without_node,
    REPLACE: _replace_node,
    "scale-pod-up": _replicas(+1),
    "scale-pod-down": _replicas(-1),
}
"""Actions that change a component in the document and deploy it."""

LIVE = frozenset({"recreate-pod", *HOST_ACTIONS})
"""Actions that do not change the document."""


def deployment(
    context: EnvironmentContext, document: str, draft: Draft | None, action: str = "deploy", base: int | None = None
) -> Run:
    """Deploy the document; without a draft, `base` is the version of the environment that it was read from."""
    # Only a user's draft ends protection, not an older document that a restore brings back.
    declared = context.declared.protected if draft else context.declared.protected or None
    images = images_after(context.store, context.environment)

    def prepare() -> None:
        save_protection(context.store, context.name, declared)
        save_choice(context.store, context.name, context.only)
        save_images(context.store, context.name, images)
        record_deployed(context.store, context.declared)
        prune(context.store, context.name)
        forget_outdated(context.store, context.name)

    return Run(
        context.store, RunRequest(context.name, action, document, base, draft, prepare=prepare), _stages(context)
    )


def failed_deployment(store: Store, declared: Environment, draft: Draft, trouble: Trouble) -> Run:
    """Record a draft as deployed, with the protection that it declares, and fail at once."""

    async def stage(report: Report) -> Graph:
        report(f"{declared.name} is no longer protected", "warning")
        raise trouble

    protect = partial(save_protection, store, declared.name, declared.protected)
    return Run(store, RunRequest(declared.name, "deploy", draft.document, draft=draft, prepare=protect), [stage])


def _stages(context: EnvironmentContext) -> list[Stage]:
    """One stage, or up to four for each group of replaced machines; the next group starts when all is healthy."""

    async def add_stand_in(report: Report) -> Graph:
        await context.observe()
        groups = replacement_groups(context)
        stand_in = await find_stand_in(context, groups[0]) if groups else None
        if stand_in is None or stand_in.obstacle:
            if stand_in is not None:
                report(stand_in.warning, "warning")
            return Graph.of(())
        report(f"{stand_in.node.name} stands in while {stand_in.replaced.name} is replaced")
        await adopt_encryption_keys(context, report)
        context.stand_ins[stand_in.cluster.name] = stand_in.node
        return joining_steps(await deployment_graph(context), stand_in.node)

    async def remove_machines(report: Report) -> Graph:
        await context.observe()
        await adopt_encryption_keys(context, report)
        return await replacement_graph(context, replacement_groups(context)[:1])

    async def deploy(report: Report) -> Graph:
        _report_simulated(context, report)
        clear_withdrawn(context, report)
        context.stand_ins.clear()
        if context.only:
            chosen, rest = ", ".join(sorted(context.only)), f"`gondolier deploy {context.name}`"
            report(f"new versions go to the control plane and to {chosen}; other nodes follow with {rest}", "warning")
        for warning in (*kept_image_warnings(context.store, context.declared), *exemption_warnings(context.declared)):
            report(warning, "warning")
        return await deployment_graph(context)

    stages: list[Stage] = []
    for group in replacement_groups(context):
        stages += [] if context.as_installed else [partial(_start_api, context, group)]
        stages += (
            [add_stand_in, remove_machines, deploy] if may_need_stand_in(context, group) else [remove_machines, deploy]
        )
    return stages or [deploy]


async def _start_api(context: EnvironmentContext, group: ReplacementGroup, report: Report) -> Graph:
    """The steps that start the API if it is down, as the removal of a machine needs it."""
    cluster, nodes = context.clusters[group[0].name], group[1]
    if not await needs_api_first(cluster, nodes):
        return Graph.of(())
    report(f"the API of {cluster.name} does not answer: it is started before a machine is replaced", "warning")
    await context.observe()
    await adopt_encryption_keys(context, report)
    return (await deployment_graph(context)).up_to([cluster.id(Phase.RBAC)])


def scaling(context: EnvironmentContext, record: EnvironmentRecord, action: str) -> Run:
    """Deploy a document that an action changed, or whose machine it replaces; `context` has the changed one."""

    def keep_request() -> None:
        if context.replacing is not None:
            request_replacement(context.store, context.replacing)
            context.replacing = None
        for unit, target in context.rolling_back.items():
            VersionRecord(context.store, context.name, unit).request_roll_back(target, document)
        if context.rolling_back:
            save_images(context.store, context.name, images_after(context.store, context.environment))

    # A replacement leaves the text as it is, so that nobody's draft goes stale.
    document = record.document if action == REPLACE and record.document else dump(context.declared)
    run_request = RunRequest(context.name, action, document, base=record.version, prepare=keep_request)
    return Run(context.store, run_request, _stages(context))


def destruction(context: EnvironmentContext, document: str, check: Callable[[], None]) -> Run:
    """Remove everything of the environment, unless `check` refuses that under the lock."""

    async def stage(report: Report) -> Graph:
        _report_simulated(context, report)
        return await destroy_graph(context)

    return Run(context.store, RunRequest(context.name, "destroy", document, deleting=True, prepare=check), [stage])


def live_action(
    context: EnvironmentContext, record: EnvironmentRecord, component: str, application: str, action: str
) -> Run:
    """Run an action on a pod's replicas, or on the containers of a Docker host: of one application, or of all."""

    async def stage(report: Report) -> Graph:
        _report_simulated(context, report)
        return await live_graph(context, component, application, action)

    return Run(context.store, RunRequest(context.name, action, record.document or "", base=record.version), [stage])


def discards_containers(environment: Environment, place: str, action: str) -> bool:
    """Whether a live action gives "COMPONENT" or "COMPONENT/APPLICATION" new containers."""
    return action.startswith("recreate-") or isinstance(environment.component(place.partition("/")[0]), KubernetesPod)


def creates_from_document(environment: Environment, place: str, action: str) -> bool:
    """Whether a live action creates containers itself, because no controller has their template."""
    if not action.startswith("recreate-"):
        return False
    holder = environment.component(place.partition("/")[0])
    return not isinstance(holder, KubernetesPod) or holder.effective_workload == "Pod"


async def live_graph(context: EnvironmentContext, component: str, application: str, action: str) -> Graph:
    """The step of an action that does not change the document; anonymous volumes count if the context is observed."""
    holder = context.environment.component(component)

    async def on_host(report: Report) -> None:
        await act_on_host(context, component, application, action, report)

    async def on_pod(report: Report) -> None:
        if isinstance(holder, KubernetesPod):
            await _act_on_pod(context, holder, action, report)

    perform = on_pod if isinstance(holder, KubernetesPod) else on_host
    graph = Graph.of([_once(component, application or component, action, perform)])
    return await guarded(context, graph) if discards_containers(context.environment, component, action) else graph


def _report_simulated(context: EnvironmentContext, report: Report) -> None:
    if context.cloud.simulated:
        report(SIMULATED)


async def _act_on_pod(context: EnvironmentContext, pod: KubernetesPod, action: str, report: Report) -> None:
    await context.observe()
    api = await context.api(pod.cluster)()
    if action == "recreate-pod":
        # As it is declared with the catalogue's applications filled in.
        workloads = next(each for each in workload_contexts(context) if pod in each.pods)
        workload = Workload(workloads, pod)
        declared = workload.desired({}, generate=True) if pod.effective_workload == "Pod" else None
        bare = declared and await workload.completed(declared, report)
        await recreate_pod(api, pod, variables_of(context, pod), report, tenant=context.tenant, bare=bare)
    else:
        await restart_containers(api, pod, variables_of(context, pod), context.run_patiently_on, report)


def _once(component: str, target: str, action: str, perform: Callable[[Report], Awaitable[None]]) -> Step:
    """A step without a state to probe: it is done when `perform` returns."""
    finished = False

    async def probe() -> Sequence[Change]:
        return [] if finished else [Change("run", f"{action} of {target}")]

    async def apply(changes: Sequence[Change], report: Report) -> None:
        nonlocal finished
        await perform(report)
        finished = True

    return Step(
        f"{target}/{action}", component, target, Phase.named(action), f"{action} {target}", probe, apply, deadline=600
    )
