"""The graph of a deployment: this module lists its steps, and `core.environment.order.deployment` orders them.

Scalings, restores and repairs have the same steps, limited to what they may change.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable

from core.cluster.nodes.spreading import spread_step
from core.cluster.updates.displaced import displaced_workloads
from core.engine.plan import PlannedStep, plan
from core.engine.step import Graph, Step
from core.environment.alerts.targets import target_steps
from core.environment.applications.closed_ports import with_closed_ports
from core.environment.applications.workload_contexts import workload_contexts
from core.environment.backups.scheduled.service import service_steps
from core.environment.backups.volumes.restore_request import VolumeRestore
from core.environment.backups.volumes.restore_steps import volume_restore_steps
from core.environment.cloud_network import cloud_network_steps, former_roles_steps
from core.environment.context import EnvironmentContext
from core.environment.data_migration.guarding import guarded
from core.environment.firewall.steps import firewall_steps
from core.environment.kinds import KINDS
from core.environment.order.deployment import DEPLOYMENT_RULES
from core.environment.order.rule import ordered
from core.environment.own_images.steps import own_image_steps
from core.environment.plan.addons import Addons
from core.environment.plan.existing_cluster import namespace_steps
from core.environment.plan.fences import fence_steps
from core.environment.plan.preflight import preflight
from core.environment.plan.removal import removed_component_steps
from core.environment.plan.replacements import (
    has_replacement_request,
    refuse_replacements,
    replacement_graph,
    replacement_groups,
)
from core.environment.plan.risks import with_risk_warnings
from core.environment.plan.stand_ins import find_stand_in
from core.environment.plan.take_over import with_take_over_losses
from core.environment.plan.volumes import LocalVolumes
from core.environment.restricted_deployment import (
    is_usable,
    leave_to_deploy,
    only_warning,
    restrict_steps,
)
from core.environment.steps.clusters import steps_of_cluster
from core.environment.steps.passwords import with_passwords
from core.model.phases import Extent, Phase

_OF_SCALING = (Phase.POLICIES, Phase.WORKLOAD, Phase.APPLICATION_READY)


async def deployment_graph(context: EnvironmentContext, restore: VolumeRestore | None = None) -> Graph:
    """The graph of a deployment, which may `restore` a backup's volumes.

    Raises:
        Refusal: a preflight check fails.
    """
    await context.observe()
    await preflight(context)
    if context.as_installed is None:
        graph = ordered(context, await _deployment_steps(context), DEPLOYMENT_RULES)
        return await guarded(context, graph, moves_all=context.acts_on is None)
    if context.as_installed.rebuild:
        return ordered(context, await _restore_steps(context, restore), DEPLOYMENT_RULES)
    # The rules that yield are about machines that come or go, and about applications; a rotation has neither.
    return ordered(context, await _rotation_steps(context), [rule for rule in DEPLOYMENT_RULES if not rule.yields])


async def _deployment_steps(context: EnvironmentContext) -> list[Step]:
    running = [cluster for cluster in context.clusters.values() if cluster.api_exists or displaced_workloads(cluster)]
    steps = [
        *volume_restore_steps(context),
        *await declared_steps(context),
        *_removal_steps(context),
        *map(spread_step, running),
    ]
    steps = with_passwords(context, with_take_over_losses(context, steps))
    return context.limit(with_risk_warnings(context, with_closed_ports(context, steps)))


async def declared_steps(context: EnvironmentContext) -> list[Step]:
    """The steps that bring about what the document declares."""
    components = await _component_steps(context)
    addons, volumes = await Addons.of(context), LocalVolumes.of(context)
    return [
        *cloud_network_steps(context),
        *namespace_steps(context),
        *(volumes.guarded(addons.guarded(step)) for step in components),
        *await own_image_steps(context),
        *addons.steps,
        *volumes.steps,
        *fence_steps(context),
        *firewall_steps(context),
        *service_steps(context),
        *target_steps(context),
        *former_roles_steps(context, components),
    ]


async def _component_steps(context: EnvironmentContext) -> list[Step]:
    """The steps of clusters, Docker hosts, manifests, releases and pods; only a deployment changes applications."""
    workloads, steps = workload_contexts(context), list[Step]()
    for kind in KINDS.values():
        own = await kind.steps(context, workloads)
        if context.acts_on is not None:
            others = {step.id for step in own if not _is_asked_for(context, step)}
            own = leave_to_deploy(context.name, kind.restriction(context), own, others)
        steps += own
    return steps


def _is_asked_for(context: EnvironmentContext, step: Step) -> bool:
    """Whether the step is of the action's own component. No action asks for settings, or for objects to be removed."""
    if context.rolling_back:
        places = tuple("/".join(filter(None, unit)) + "/" for unit in context.rolling_back)
        return step.phase.extent is Extent.APPLICATION and step.id.startswith(places)
    if context.scaled_pod:
        return step.component == context.scaled_pod and step.phase in _OF_SCALING
    unasked = (Phase.SETTINGS, Phase.REMOVE_OBJECTS, Phase.REMOVE_PODS)
    return step.component == context.acts_on and step.phase not in unasked


def _removal_steps(context: EnvironmentContext) -> list[Step]:
    steps = list(removed_component_steps(context))
    return steps if context.acts_on is None else only_warning(context.name, steps)


async def _restore_steps(context: EnvironmentContext, restore: VolumeRestore | None) -> list[Step]:
    """The steps of a restore, which creates the machines that are gone, and removes nothing."""
    steps = restrict_steps(context.name, await declared_steps(context), missing=())
    return [*volume_restore_steps(context, restore), *with_passwords(context, steps)]


async def _rotation_steps(context: EnvironmentContext) -> list[Step]:
    """The steps that give the clusters new certificates and keys; no machine is created, and nothing is removed."""
    clusters = [step for cluster in context.clusters.values() for step in await steps_of_cluster(context, cluster)]
    addons, volumes = await Addons.of(context), LocalVolumes.of(context)
    steps = [*map(volumes.guarded, clusters), *addons.steps, *volumes.steps]
    return restrict_steps(context.name, steps, absent_nodes(context))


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
