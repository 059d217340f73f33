"""The graph of an environment: the steps of every kind of component, and what is checked before them."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable

from core.api.home.ownership import AlreadyOwned
from core.cluster.context import ClusterContext
from core.cluster.nodes.spreading import spread_step
from core.cluster.plan.addons import addon_steps, installed_addons
from core.cluster.spec.versions import recorded_versions
from core.cluster.updates.displaced import displaced_workloads
from core.cluster.updates.draining import refuse_blocked_drains
from core.cluster.updates.installed_versions import (
    has_new_versions,
    has_older_nodes,
)
from core.engine.plan import PlannedStep, plan
from core.engine.step import Graph, Step
from core.environment.access.logins import refuse_unusable_keys
from core.environment.applications.charts import require_charts
from core.environment.applications.workload_contexts import sites_of
from core.environment.backups.volumes.restore_request import VolumeRestore, refuse_unfinished_volumes
from core.environment.backups.volumes.restore_steps import with_volume_restore
from core.environment.bundles.downloads import adopt_bundled_busybox, refuse_unfit_bundle
from core.environment.checks.document import refuse_host_paths
from core.environment.checks.named_files import refuse_unreadable
from core.environment.checks.permitted_changes import deployed_declaration, refuse_changes
from core.environment.cloud_network import with_network_step
from core.environment.context import EnvironmentContext
from core.environment.kinds import KINDS
from core.environment.machine_ownership import (
    refuse_displaced_nodes,
    refuse_foreign_machines,
    refuse_newer_authorities,
    refuse_unknown_machines,
)
from core.environment.plan.addons import with_addons
from core.environment.plan.existing_cluster import namespace_steps
from core.environment.plan.fences import with_fences
from core.environment.plan.missing_programs import fetch_installed_programs, refuse_missing_programs
from core.environment.plan.removal import removed_component_steps
from core.environment.plan.replacements import (
    has_replacement_request,
    refuse_replacements,
    replacement_graph,
    replacement_groups,
)
from core.environment.plan.risks import with_risk_warnings
from core.environment.plan.role_order import with_role_order
from core.environment.plan.stand_ins import find_stand_in
from core.environment.plan.volumes import refuse_stranded_volumes, with_volume_steps
from core.environment.restricted_deployment import (
    Restriction,
    is_usable,
    leave_to_deploy,
    restrict_steps,
    stored_choice,
)
from core.environment.steps.clusters import observed_members, steps_of_cluster
from core.environment.steps.custom_network import with_custom_network
from core.environment.steps.docker_images import after_docker_images
from core.environment.steps.releases import with_release_order
from core.model.schema.declaration import declared_machines
from core.model.schema.machine_settings import MachineFile
from core.providers.base import Obstacle
from core.providers.settings_step import SETTINGS, with_settings_first
from core.support.errors import Refusal


async def deployment_graph(context: EnvironmentContext, volumes: VolumeRestore | None = None) -> Graph:
    """All steps of a deployment, which may restore a backup's `volumes`.

    Raises:
        Refusal: a preflight check fails.
    """
    await context.observe()
    await preflight(context)
    return Graph.of(with_settings_first(await _deployment_steps(context, volumes)))


async def _deployment_steps(context: EnvironmentContext, volumes: VolumeRestore | None) -> list[Step]:
    if context.as_installed is None:
        steps = with_volume_restore(context, [*await component_steps(context), *_removed_components(context)])
        return context.limit(_with_spreading(context, with_risk_warnings(context, steps)))
    if context.as_installed.rebuild:
        return with_volume_restore(context, restrict_steps(context.name, await component_steps(context), ()), volumes)
    steps = [step for cluster in context.clusters.values() for step in await steps_of_cluster(context, cluster)]
    for cluster in context.clusters.values():
        steps += await addon_steps(cluster, context.environment)
    return restrict_steps(context.name, with_volume_steps(context, steps), absent_nodes(context))


def _with_spreading(context: EnvironmentContext, steps: list[Step]) -> list[Step]:
    """It comes last, because every other step may move pods or wait for them."""
    everything = [step.id for step in steps]
    existing = (cluster for cluster in context.clusters.values() if cluster.api_exists or displaced_workloads(cluster))
    return [*steps, *(spread_step(cluster, everything, [cluster.id("conditions")]) for cluster in existing)]


async def component_steps(context: EnvironmentContext) -> list[Step]:
    """The steps of every kind, with those of the provider's network, add-ons and volumes."""
    sites = sites_of(context)
    steps = namespace_steps(context, context.existing) if context.existing else []
    for kind in KINDS.values():
        earlier = {step.id for step in steps}
        steps = await kind.with_steps(context, sites, steps)
        if context.acts_on is not None:
            own = {step.id for step in steps if not _is_asked_for(context, step)} - earlier
            steps = leave_to_deploy(context.name, kind.restriction(context), steps, own)
    for site in sites:
        if site.cluster is not None:
            steps = after_docker_images(
                site.cluster, site.workloads, await with_addons(site.cluster, site.workloads, steps)
            )
    steps = with_fences(context, with_volume_steps(context, with_network_step(context, steps)))
    for site in sites:
        steps = with_custom_network(site, steps)
    return with_role_order(context, with_release_order(context.environment, context.clusters, steps))


def _is_asked_for(context: EnvironmentContext, step: Step) -> bool:
    """Whether a step is of the action's own component; a cluster only lends its name to removals."""
    return step.component == context.acts_on and step.phase not in ("remove", SETTINGS)


def _removed_components(context: EnvironmentContext) -> list[Step]:
    steps = removed_component_steps(context)
    if context.acts_on is None:
        return steps
    everything = Restriction(changing={step.phase for step in steps})
    return leave_to_deploy(context.name, everything, steps, {step.id for step in steps})


def absent_nodes(context: EnvironmentContext) -> list[str]:
    """The declared nodes whose machines a deployment would have to create."""
    nodes = (node for cluster in context.clusters.values() for node in cluster.blueprint.layout.nodes)
    return [node.name for node in nodes if not is_usable(context.machines.get(node.name))]


async def planned_steps(
    context: EnvironmentContext, plan: Callable[[Graph], Awaitable[list[PlannedStep]]] = plan
) -> list[PlannedStep]:
    """What a run would change: first the removal of machines that are replaced, then the deployment without them.

    Raises:
        Refusal: a preflight check fails.
    """
    if context.cloud.keeps_machines:
        await context.find_machines()
    if not (context.former or has_replacement_request(context)):
        return await plan(await deployment_graph(context))
    await context.observe()
    await preflight(context)
    await refuse_replacements(context)
    groups = replacement_groups(context)
    stand_ins = [stand_in.planned_step() for group in groups if (stand_in := await find_stand_in(context, group))]
    removal = await plan(Graph.of([*stand_ins, *(await replacement_graph(context, groups)).steps]))
    context.assumed_gone = frozenset(node.name for _, nodes in groups for node in nodes)
    planned_ids = {planned.step.id for planned in removal}
    return removal + [
        planned for planned in await plan(await deployment_graph(context)) if planned.step.id not in planned_ids
    ]


async def refuse_early(context: EnvironmentContext) -> None:
    """Refuse what can be refused before a run is recorded.

    Raises:
        Refusal: the change is not possible, resources are missing, a machine belongs to somebody else, or etcd needs a
            machine that is to be removed.
    """
    await _check_document(context)
    await context.find_machines()
    declared = {name for names in declared_machines(context.environment).values() for name in names}
    differs = declared ^ context.machines.keys() or has_replacement_request(context)
    if context.cloud.keeps_machines or differs or context.artifacts.bundle:
        await context.observe()
        await preflight(context)
        await refuse_replacements(context)
    if context.machines.keys() - declared:
        await asyncio.gather(*(observed_members(cluster) for cluster in context.clusters.values()))
    if context.as_installed is None:
        await _refuse_blocked_drains(context)
        await refuse_stranded_volumes(context)


async def _check_document(context: EnvironmentContext) -> None:
    """The checks that need no machine."""
    refuse_changes(context.store, context.environment)
    _refuse_unusable_paths(context)
    refuse_unfinished_volumes(context)
    await refuse_unusable_keys(context.environment)
    await require_charts(context)
    if context.existing is not None:
        await context.existing.require_namespace()


def _refuse_unusable_paths(context: EnvironmentContext) -> None:
    """New certificates and keys change no application and no declared file, so neither can hold them up."""
    environment = context.environment
    if context.as_installed is None or context.as_installed.rebuild:
        refuse_host_paths(environment)
        refuse_unreadable(environment)
    else:
        clusters = environment.model_copy(update={"components": tuple(environment.clusters())})
        refuse_unreadable(clusters, skipped=(MachineFile,))


async def _refuse_blocked_drains(context: EnvironmentContext) -> None:
    """Refuse an upgrade, a scale-down or a replacement whose plan shows that it would stop at a drain."""
    if not context.clusters:
        context.load_components()
    draining = [name for name, cluster in context.clusters.items() if await _may_drain(cluster)]
    if draining and not context.facts:
        await context.observe()
    steps = [step for name in draining for step in await steps_of_cluster(context, context.clusters[name])]
    steps += (await replacement_graph(context, replacement_groups(context))).steps
    await refuse_blocked_drains(steps)


async def _may_drain(cluster: ClusterContext) -> bool:
    """Whether machines leave, the first workers come, or nodes get new versions.

    Only a run that failed or chose nodes has left older ones.
    """
    store, name = cluster.store, cluster.environment
    if not recorded_versions(store.values.all(name, cluster.name)):
        return False
    if cluster.blueprint.layout.leaving or has_new_versions(cluster) or _gets_first_workers(cluster):
        return True
    is_unfinished = store.environments.require(name).status not in ("ready", "pending") or stored_choice(store, name)
    return bool(is_unfinished) and await has_older_nodes(cluster)


def _gets_first_workers(cluster: ClusterContext) -> bool:
    deployed = deployed_declaration(cluster.store, cluster.environment)
    without_workers = {before.name for before in deployed.clusters() if not before.workers.count} if deployed else ()
    return cluster.name in without_workers and cluster.blueprint.cluster.workers.count > 0


async def preflight(context: EnvironmentContext) -> None:
    """Raises `Refusal` with all obstacles, before anything is created."""
    await _check_document(context)
    adopt_bundled_busybox(context)
    await refuse_unfit_bundle(context)
    for cluster in context.clusters.values():
        await installed_addons(cluster, context.environment)
    # A cloud reuses a replaced machine's quota; an inventory needs another host.
    replaced = {node.name for _, nodes in replacement_groups(context) for node in nodes if context.cloud.keeps_machines}
    missing = [spec for spec in context.machine_specs() if spec.name not in context.machines.keys() - replaced]
    obstacles, others = list[Obstacle](), dict[str, str]()
    creates = context.as_installed is None or context.as_installed.rebuild
    try:
        obstacles = await context.cloud.preflight(missing) if missing and creates else []
    except AlreadyOwned as taken:
        others = taken.owners
    refuse_foreign_machines(context, others)
    refuse_newer_authorities(context)
    refuse_unknown_machines(context)
    refuse_displaced_nodes(context)
    if obstacles:
        sentences = "; ".join(f"{obstacle.what} ({obstacle.fix})" for obstacle in obstacles)
        raise Refusal(sentences, where=context.cloud.kind)
    await context.admission.check_images(context.cloud, missing if creates else ())
    await refuse_missing_programs(context, missing if creates else ())
    await fetch_installed_programs(context)
