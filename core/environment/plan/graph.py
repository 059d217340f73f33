"""The graph of an environment: clusters and Docker hosts in parallel, pods after their cluster."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Collection, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial

from core.api.home.ownership import AlreadyOwned
from core.cluster.context import ETCD_STARTED, ClusterContext
from core.cluster.daemons.etcd import list_members
from core.cluster.etcd.quorum_recovery import refuse_lost_quorum
from core.cluster.etcd.restore_request import pending_restore
from core.cluster.nodes.bundled_images import with_bundled_images
from core.cluster.plan.addons import addon_steps, installed_addons
from core.cluster.plan.etcd import etcd_member_changes
from core.cluster.plan.graph import cluster_steps
from core.cluster.plan.restore import with_restore
from core.cluster.spec.membership import Member, all_voters_started, first_unsafe_change
from core.cluster.spec.versions import recorded_versions
from core.cluster.updates.draining import refuse_blocked_drains
from core.cluster.updates.installed_versions import (
    has_new_versions,
    has_older_nodes,
    pin_running_versions,
    resolve_versions,
)
from core.cluster.updates.rolling import observe_update_order
from core.cluster.updates.upgrade import is_upgrade, with_upgrade
from core.engine.plan import PlannedStep, plan
from core.engine.step import Graph, Step
from core.environment.access.logins import refuse_unusable_keys
from core.environment.applications.charts import require_charts
from core.environment.applications.workload_contexts import workload_context
from core.environment.backups.volumes.restore_request import VolumeRestore, refuse_unfinished_volumes
from core.environment.backups.volumes.restore_steps import with_volume_restore
from core.environment.bundles.downloads import adopt_bundled_busybox, pod_images, refuse_unfit_bundle
from core.environment.checks.document import refuse_host_paths
from core.environment.checks.named_files import refuse_unreadable
from core.environment.checks.permitted_changes import refuse_changes
from core.environment.cloud_network import ports_steps, published_ports, with_network_step
from core.environment.context import EnvironmentContext
from core.environment.docker_hosts.steps import all_host_steps
from core.environment.machine_ownership import (
    refuse_displaced_nodes,
    refuse_foreign_machines,
    refuse_newer_authorities,
    refuse_unknown_machines,
)
from core.environment.plan.addons import with_addons
from core.environment.plan.docker_images import after_docker_images, with_docker_images
from core.environment.plan.existing_cluster import existing_cluster_steps
from core.environment.plan.missing_programs import fetch_installed_programs, refuse_missing_programs
from core.environment.plan.published import published_steps
from core.environment.plan.releases import manifest_and_release_steps, with_release_order
from core.environment.plan.removal import removed_component_steps
from core.environment.plan.replacements import (
    has_replacement_request,
    refuse_replacements,
    replacement_graph,
    replacement_groups,
)
from core.environment.plan.volumes import refuse_stranded_volumes, with_volume_steps
from core.environment.restricted_deployment import is_usable, restrict_steps, stored_choice
from core.model.checks.addons import ingress_ports
from core.model.schema.declaration import declared_machines
from core.providers.base import Obstacle
from core.support.errors import Refusal, Trouble
from core.workloads.pods.context import WorkloadContext
from core.workloads.pods.steps import pod_steps
from core.workloads.releases.steps import before_releases

_QUORUM_CHECKS, _RETRY_PAUSE = 3, 2.0
"""How often etcd is checked before a membership change is refused, and the seconds between two checks."""


async def deployment_graph(context: EnvironmentContext, volumes: VolumeRestore | None = None) -> Graph:
    """All steps of a deployment, which may restore a backup's `volumes`.

    Raises:
        Refusal: a preflight check fails.
    """
    await context.observe()
    await preflight(context)
    steps = [step for cluster in context.clusters.values() for step in await _cluster_steps(context, cluster)]
    if context.as_installed is None:
        return Graph.of(
            with_volume_restore(
                context, [*await _with_other_components(context, steps), *removed_component_steps(context)]
            )
        )
    if context.as_installed.rebuild:
        return Graph.of(
            with_volume_restore(
                context, restrict_steps(context.name, await _with_other_components(context, steps), ()), volumes
            )
        )
    for cluster in context.clusters.values():
        steps += await addon_steps(cluster, context.environment)
    return Graph.of(restrict_steps(context.name, with_volume_steps(context, steps), absent_nodes(context)))


def absent_nodes(context: EnvironmentContext) -> list[str]:
    """The declared nodes whose machines a deployment would have to create."""
    nodes = (node for cluster in context.clusters.values() for node in cluster.blueprint.layout.nodes)
    return [node.name for node in nodes if not is_usable(context.machines.get(node.name))]


async def _cluster_steps(context: EnvironmentContext, cluster: ClusterContext) -> list[Step]:
    spec = partial(context.machine_spec, cluster.blueprint.cluster)
    members, order = await asyncio.gather(
        observed_members(cluster, context.assumed_gone), observe_update_order(cluster)
    )
    installed: Mapping[str, str] = {}
    if cluster.as_installed:
        await pin_running_versions(cluster)
    else:
        installed = await resolve_versions(cluster, members or ())
    steps = cluster_steps(cluster, spec, members, order)
    if bundle := context.artifacts.bundle:
        steps = with_bundled_images(cluster, bundle, pod_images(context, cluster, bundle.index.further), order, steps)
    steps = with_docker_images(context, cluster, order, steps, upgrade=is_upgrade(cluster, installed))
    return with_restore(cluster, with_upgrade(cluster, installed, steps))


async def _with_other_components(context: EnvironmentContext, of_clusters: Sequence[Step]) -> list[Step]:
    """The steps of the clusters, with those of the provider's network, Docker hosts, add-ons and applications."""
    existing = existing_cluster_steps(context, context.existing) if context.existing else []
    steps = with_network_step(context, [*existing, *of_clusters, *all_host_steps(context)])
    for cluster in context.clusters.values():
        workloads = workload_context(context, cluster)
        raw = manifest_and_release_steps(context, workloads, _before_pods(cluster))
        # Pods may need raw objects, such as storage classes and service accounts.
        pods = _after_new_workers(
            cluster, ready_after_known_nodes(cluster, pod_steps(workloads, frozenset({before_releases(raw).id})))
        )
        pods = _after_forced_drains(cluster, workloads, pods)
        steps += after_docker_images(cluster, await with_addons(cluster, workloads, raw, pods))
        steps += published_steps(context, cluster)
        steps += _open_ports(context, cluster)
    return with_release_order(context.environment, context.clusters, with_volume_steps(context, steps))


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
    groups = replacement_groups(context)
    removal = await plan(await replacement_graph(context, groups))
    context.assumed_gone = frozenset(node.name for _, nodes in groups for node in nodes)
    planned_ids = {planned.step.id for planned in removal}
    return removal + [
        planned for planned in await plan(await deployment_graph(context)) if planned.step.id not in planned_ids
    ]


def _open_ports(context: EnvironmentContext, cluster: ClusterContext) -> list[Step]:
    """Open the ports that gateways publish, and close those that they no longer do."""
    pods = [pod.name for pod in context.environment.pods(cluster.name)]
    requires = [f"{cluster.name}/pods/removed", *(f"{pod}/endpoints" for pod in pods)]
    extra_ports = [
        (open_port.port, str(open_port.protocol)) for open_port in cluster.blueprint.cluster.gateways.open_ports
    ]
    extra_ports += [(port, "TCP") for port in ingress_ports(context.environment, cluster.name)]
    return ports_steps(context, cluster.name, lambda: published_ports(context, pods, extra_ports), requires)


def _before_pods(cluster: ClusterContext) -> frozenset[str]:
    """The steps that pods wait for: the control plane, the pull secret, the gateways, and the drains that move them."""
    layout = cluster.blueprint.layout
    gateways = {cluster.id("gateway", node) for node in layout.of("gateway")}
    drained = {cluster.id("drain", node) for node in layout.leaving}
    registry = {cluster.id("registry")} if cluster.blueprint.cluster.registry.credentials else set()
    control_plane = cluster.id("control-plane", cluster.first_control_plane)
    return frozenset({control_plane, cluster.id("access"), *gateways, *drained, *registry})


def ready_after_known_nodes(cluster: ClusterContext, steps: Sequence[Step]) -> list[Step]:
    """Check pods after the steps of the machines that existed before.

    Kubernetes keeps reporting the last status of the pods on a lost machine until the kubelet of its replacement has
    reported, or for 40 s (kube-controller-manager, `--node-monitor-grace-period`).
    """
    records = cluster.store.machines
    nodes = [node for node in cluster.blueprint.layout.nodes if records.get(cluster.environment, node.name)]
    after = frozenset(cluster.id("ready", node) for node in nodes)
    return [replace(step, after=after) if step.phase == "ready" else step for step in steps]


def _after_new_workers(cluster: ClusterContext, steps: Sequence[Step]) -> list[Step]:
    """Create pods when new workers have joined: else all replicas would go to the first one that is ready, for good."""
    workers = cluster.blueprint.layout.of("worker")
    after = frozenset(cluster.id("ready", node) for node in workers if node.name not in cluster.machines)
    return [replace(step, after=after) if step.phase == "workload" else step for step in steps]


def _after_forced_drains(cluster: ClusterContext, workloads: WorkloadContext, steps: Sequence[Step]) -> list[Step]:
    """Create the document's pods without a controller when no drain can delete them any more."""
    forced = cluster.blueprint.cluster.updates.drain.force
    bare = {f"{pod.name}/workload" for pod in workloads.pods if forced and pod.effective_workload == "Pod"}
    after = frozenset(cluster.id("ready", node) for node in cluster.blueprint.layout.nodes)
    return [replace(step, after=after) if step.id in bare else step for step in steps]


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
    refuse_host_paths(context.environment)
    refuse_unreadable(context.environment)
    refuse_unfinished_volumes(context)
    await refuse_unusable_keys(context.environment)
    await require_charts(context)
    if context.existing is not None:
        await context.existing.require_namespace()


async def _refuse_blocked_drains(context: EnvironmentContext) -> None:
    """Refuse an upgrade, a scale-down or a replacement whose plan shows that it would stop at a drain."""
    if not context.clusters:
        context.load_components()
    draining = [name for name, cluster in context.clusters.items() if await _may_drain(cluster)]
    if draining and not context.facts:
        await context.observe()
    steps = [step for name in draining for step in await _cluster_steps(context, context.clusters[name])]
    steps += (await replacement_graph(context, replacement_groups(context))).steps
    await refuse_blocked_drains(steps)


async def _may_drain(cluster: ClusterContext) -> bool:
    """Whether machines leave or get new versions; only a run that failed or chose nodes has left older ones."""
    store, name = cluster.store, cluster.environment
    if not recorded_versions(store.values.all(name, cluster.name)):
        return False
    if cluster.blueprint.layout.leaving or has_new_versions(cluster):
        return True
    is_unfinished = store.environments.require(name).status not in ("ready", "pending") or stored_choice(store, name)
    return bool(is_unfinished) and await has_older_nodes(cluster)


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
    await refuse_missing_programs(context, missing if creates else ())
    await fetch_installed_programs(context)


async def observed_members(cluster: ClusterContext, assumed_gone: Collection[str] = ()) -> Sequence[Member] | None:
    """etcd's members; None if it was never started. If it was and does not answer, no machine may leave.

    Machines that a plan only assumes to be gone are replaced one after another: they cost no quorum.

    Raises:
        Refusal: a machine is to be removed, and etcd needs its member or does not answer.
    """
    if restore := pending_restore(cluster):
        return [Member("", restore.node, "", leader=True)]
    was_up = bool(cluster.store.values.get(cluster.environment, cluster.name, ETCD_STARTED))
    try:
        members = await _list_members_with_retry(cluster) if was_up else await _list_members(cluster)
    except (Trouble, OSError, TimeoutError) as trouble:
        if not was_up:
            return None
        await refuse_lost_quorum(cluster, assumed_gone)
        _refuse_removals(cluster, str(trouble) or "no answer")
        return ()
    if not (was_up or all_voters_started(members)):
        return None
    if cluster.blueprint.layout.leaving:
        await _refuse_quorum_loss(cluster, members)
    return members


async def _list_members_with_retry(cluster: ClusterContext) -> Sequence[Member]:
    """Probe twice: members that answer are updated one at a time, unreachable ones all at once."""
    with suppress(Trouble, OSError, TimeoutError):
        return await _list_members(cluster)
    await asyncio.sleep(_RETRY_PAUSE)
    return await _list_members(cluster)


async def _list_members(cluster: ClusterContext) -> Sequence[Member]:
    async with asyncio.timeout(30):
        return await cluster.ask_voter(list_members)


async def _refuse_quorum_loss(cluster: ClusterContext, members: Sequence[Member]) -> None:
    """Refuse a change before machines are drained for it; a member that fails briefly gets time to recover."""
    for _ in range(_QUORUM_CHECKS):
        reason = first_unsafe_change(members, etcd_member_changes(cluster, members))
        if reason is None:
            return
        await asyncio.sleep(_RETRY_PAUSE)
        with suppress(Trouble, OSError):
            members = await cluster.ask_voter(list_members)
    leaving = ", ".join(node.name for node in cluster.blueprint.layout.leaving)
    raise Refusal(
        f"{leaving} cannot leave: {reason}",
        where=cluster.name,
        fix="deploy the current document, which starts stopped etcd members, then try again",
    )


def _refuse_removals(cluster: ClusterContext, trouble: str) -> None:
    """A machine must not leave while it is unknown whether etcd needs it."""
    if leaving := ", ".join(node.name for node in cluster.blueprint.layout.leaving):
        raise Refusal(
            f"{leaving} cannot leave while etcd does not answer: {trouble}",
            where=cluster.name,
            fix="start etcd again on enough voters for a quorum, then deploy again; if they are gone for good, "
            f"`gondolier recover {cluster.environment}/{cluster.name}`",
        )
