"""The steps of a cluster, which depend on the members of its etcd."""

from __future__ import annotations

import asyncio
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial

from core.cluster.context import ETCD_STARTED, ClusterContext
from core.cluster.daemons.etcd import list_members
from core.cluster.etcd.quorum_recovery import recovery_advice, refuse_lost_quorum
from core.cluster.etcd.restore_request import pending_restore
from core.cluster.health.certificate_expiry import refuse_expired
from core.cluster.nodes.bundled_images import bundled_images_step
from core.cluster.nodes.prefetch import network_images_step
from core.cluster.plan.acme import acme_steps
from core.cluster.plan.cluster_steps import cluster_steps
from core.cluster.plan.etcd import etcd_member_changes
from core.cluster.plan.extra_roles import observe_former_roles, with_size_warnings
from core.cluster.plan.load_balancers import with_balancer_openings
from core.cluster.plan.machine_settings import node_settings_steps
from core.cluster.plan.restore import restore_steps
from core.cluster.plan.served_ports import with_served_ports
from core.cluster.spec.membership import Member, all_voters_started, first_unsafe_change
from core.cluster.updates.installed_versions import (
    pin_running_versions,
    resolve_versions,
)
from core.cluster.updates.rolling import observe_update_order
from core.cluster.updates.upgrade import is_upgrade, upgrade_step
from core.engine.step import Step
from core.environment.bundles.downloads import pod_images
from core.environment.context import EnvironmentContext
from core.environment.restricted_deployment import only_warning
from core.environment.steps.docker_images import docker_image_steps
from core.model.audience import audience_of
from core.model.checks.ingress_hosts import acme_hosts
from core.model.phases import Phase
from core.support.errors import Refusal, Trouble

_QUORUM_CHECKS, _RETRY_PAUSE = 3, 2.0
"""How often etcd is checked before a membership change is refused, and the seconds between two checks."""


async def steps_of_cluster(context: EnvironmentContext, cluster: ClusterContext) -> list[Step]:
    """The steps for the machines and the system objects of a cluster; raises as `observed_members` does."""
    installed = await _observe(context, cluster)
    own_steps = cluster_steps(cluster, partial(context.machine_spec, cluster.blueprint.cluster))
    audience = audience_of(context.environment, cluster.name)
    own_steps = [with_served_ports(cluster, audience, step) for step in own_steps]
    return [
        *restore_steps(cluster),
        *([upgrade_step(cluster, installed)] if is_upgrade(cluster, installed) else []),
        *(with_size_warnings(cluster, with_balancer_openings(cluster, audience, step)) for step in own_steps),
        *_image_steps(context, cluster),
        *acme_steps(cluster, acme_hosts(context.environment, cluster.name)),
        *docker_image_steps(context, cluster),
        *_settings_warnings(cluster),
    ]


async def _observe(context: EnvironmentContext, cluster: ClusterContext) -> Mapping[str, str]:
    """Note in the cluster's context what its steps and their order depend on; returns the installed versions."""
    cluster.members, cluster.update_order = await asyncio.gather(
        observed_members(cluster, context.assumed_gone), observe_update_order(cluster)
    )
    installed = await _settle_versions(cluster)
    await observe_former_roles(cluster)
    cluster.keeping_settings = _keeping_settings(context, cluster)
    workers = (node for node in cluster.blueprint.layout.of("worker") if node.name not in cluster.update_order)
    cluster.arriving = frozenset(
        node.name for node in workers if cluster.is_reachable(node) or not cluster.exists(node)
    )
    return installed


async def _settle_versions(cluster: ClusterContext) -> Mapping[str, str]:
    """Decide which versions the cluster gets; returns the installed ones, or none if the run keeps them."""
    if cluster.as_installed:
        await pin_running_versions(cluster)
        return {}
    installed = await resolve_versions(cluster, cluster.members or ())
    if cluster.members == () and is_upgrade(cluster, installed):
        await refuse_expired(cluster, "the snapshot before the upgrade")
    return installed


def _image_steps(context: EnvironmentContext, cluster: ClusterContext) -> list[Step]:
    """The steps in which nodes get images.

    With a bundle, every node loads its images; without one, a new node pulls those of the pod network early.
    """
    nodes = cluster.blueprint.layout.nodes
    if bundle := context.artifacts.bundle:
        images = pod_images(context, cluster, bundle.index.further)
        return [bundled_images_step(cluster, node, bundle, images) for node in nodes]
    return [network_images_step(cluster, node) for node in nodes if node.name not in cluster.update_order]


def _keeping_settings(context: EnvironmentContext, cluster: ClusterContext) -> frozenset[str]:
    """The nodes whose settings this run does not change; none in a deployment.

    Other runs give settings only to new nodes, and to those that take the role of one that leaves. A machine gets
    the cluster's authority after its settings, so it is still new after a run that was killed.
    """
    if context.acts_on is None:
        return frozenset()
    layout = cluster.blueprint.layout
    vacated = {node.role for node in layout.leaving}
    joined = {name for name, facts in context.facts.items() if facts.authority}
    return frozenset(node.name for node in layout.nodes if node.name in joined and vacated.isdisjoint(node.extra_roles))


def _settings_warnings(cluster: ClusterContext) -> list[Step]:
    """Steps that only say how the kept settings differ; no node's update begins for them."""
    nodes = map(cluster.blueprint.layout.node, sorted(cluster.keeping_settings - cluster.former_roles.keys()))
    steps = [
        replace(step, phase=Phase.SETTINGS_WARNING) for node in nodes for step in node_settings_steps(cluster, node)
    ]
    return only_warning(cluster.environment, steps)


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
        await _refuse_removals(cluster, str(trouble) or "no answer")
        return ()
    if not (was_up or all_voters_started(members)):
        return None
    if cluster.blueprint.layout.leaving:
        await _refuse_quorum_loss(cluster, members)
    return members


async def _list_members_with_retry(cluster: ClusterContext) -> Sequence[Member]:
    """etcd's members, asked for a second time after a failure.

    The answer matters: members that answer are updated one at a time, unreachable ones all at once.
    """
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


async def _refuse_removals(cluster: ClusterContext, trouble: str) -> None:
    """Raises `Refusal` if a machine is to leave, as it is unknown whether the etcd that does not answer needs it."""
    if leaving := ", ".join(node.name for node in cluster.blueprint.layout.leaving):
        await refuse_expired(cluster, f"removing {leaving}")
        raise Refusal(
            f"{leaving} cannot leave while etcd does not answer: {trouble}",
            where=cluster.name,
            fix="start etcd again on enough voters for a quorum, then deploy again; if they are gone for good, "
            f"{await recovery_advice(cluster)}",
        )
