"""The checks that refuse a deployment before it changes anything."""

from __future__ import annotations

import asyncio

from core.api.home.ownership import AlreadyOwned
from core.cluster.context import ClusterContext
from core.cluster.plan.addons import installed_addons
from core.cluster.spec.versions import recorded_versions
from core.cluster.updates.draining import refuse_blocked_drains
from core.cluster.updates.installed_versions import (
    has_new_versions,
    has_older_nodes,
)
from core.environment.access.logins import refuse_unusable_keys
from core.environment.applications.charts import require_charts
from core.environment.backups.scheduled.bucket_checks import refuse_unusable_bucket
from core.environment.backups.volumes.restore_request import refuse_unfinished_volumes
from core.environment.bundles.downloads import adopt_bundled_busybox, refuse_unfit_bundle
from core.environment.checks.document import refuse_host_paths
from core.environment.checks.named_files import refuse_unreadable
from core.environment.checks.permitted_changes import deployed_declaration, refuse_changes
from core.environment.context import EnvironmentContext
from core.environment.machine_ownership import (
    refuse_displaced_nodes,
    refuse_foreign_machines,
    refuse_newer_authorities,
    refuse_unknown_machines,
)
from core.environment.own_images.placement import refuse_unfit_images
from core.environment.plan.missing_programs import fetch_installed_programs, refuse_missing_programs
from core.environment.plan.replacements import (
    has_replacement_request,
    refuse_replacements,
    replacement_graph,
    replacement_groups,
)
from core.environment.plan.volumes import refuse_stranded_volumes
from core.environment.restricted_deployment import (
    stored_choice,
)
from core.environment.steps.clusters import observed_members, steps_of_cluster
from core.model.schema.declaration import declared_machines
from core.model.schema.machine_settings import MachineFile
from core.providers.base import Obstacle
from core.store.images.keeping import declared_images
from core.support.errors import Refusal


async def refuse_early(context: EnvironmentContext) -> None:
    """Refuse what can be refused before a run is recorded.

    Raises:
        Refusal: the change is not possible, resources are missing, a machine belongs to somebody else, or etcd needs a
            machine that is to be removed.
    """
    await _check_document(context)
    await refuse_unusable_bucket(context, may_write=True)
    await context.find_machines()
    declared = {name for names in declared_machines(context.environment).values() for name in names}
    differs = declared ^ context.machines.keys() or has_replacement_request(context)
    if context.cloud.keeps_machines or differs or context.artifacts.bundle or declared_images(context.declared):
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
    """Refuse host paths that are not allowed, and files that cannot be read.

    A rotation changes no application and no declared file, so neither can hold it up.
    """
    environment = context.environment
    if context.as_installed is None or context.as_installed.rebuild:
        refuse_host_paths(environment)
        refuse_unreadable(environment)
    else:
        clusters = environment.model_copy(update={"components": tuple(environment.clusters()), "backups": None})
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
    """Whether the run may drain a node: machines leave, the first workers come, or nodes get new versions.

    Nodes can have older versions than the recorded ones only after a run that failed or upgraded chosen nodes.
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
    await refuse_unusable_bucket(context, may_write=False)
    adopt_bundled_busybox(context)
    await refuse_unfit_bundle(context)
    for cluster in context.clusters.values():
        await installed_addons(cluster, context.environment)
    # A cloud reuses a replaced machine's quota; an inventory needs another host.
    replaced = {node.name for _, nodes in replacement_groups(context) for node in nodes if context.cloud.keeps_machines}
    missing = [spec for spec in context.machine_specs() if spec.name not in context.machines.keys() - replaced]
    obstacles, others = list[Obstacle](), dict[str, str]()
    creates = context.as_installed is None or context.as_installed.rebuild
    further = [spec for spec in missing if context.cloud.keeps_machines or spec.name not in context.assumed_gone]
    try:
        obstacles = await context.cloud.preflight(further) if further and creates else []
    except AlreadyOwned as taken:
        others = taken.owners
    refuse_foreign_machines(context, others)
    refuse_newer_authorities(context)
    refuse_unknown_machines(context)
    refuse_displaced_nodes(context)
    if obstacles:
        sentences = "; ".join(f"{obstacle.what} ({obstacle.fix})" for obstacle in obstacles)
        raise Refusal(sentences, where=context.cloud.kind)
    refuse_unfit_images(context)
    await context.admission.check_images(context.cloud, missing if creates else ())
    await refuse_missing_programs(context, missing if creates else ())
    await fetch_installed_programs(context)
