"""The steps and checks that local volumes add to an environment's deployments and scalings."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace

from core.cluster.context import ETCD_STARTED, ClusterContext
from core.cluster.etcd.restore_request import pending_restore
from core.cluster.volumes.evacuation import Evacuation
from core.cluster.volumes.local import local_volumes
from core.cluster.volumes.steps import LOSE, DeploymentFacts, with_cluster_volumes
from core.engine.step import Change, Step
from core.environment.context import EnvironmentContext
from core.environment.plan.replacements import replacement_groups
from core.model.schema.container import ClaimVolume
from core.model.schema.pod import KubernetesPod
from core.support.errors import Refusal, Trouble, Unreachable

_API_TIMEOUT = 15.0


def with_volume_steps(context: EnvironmentContext, steps: Sequence[Step]) -> list[Step]:
    """The steps of a deployment, with those that keep the volumes of each cluster with their data."""
    step_ids = {step.id for step in steps}
    for cluster in filter(_has_run, context.clusters.values()):
        # A release may wait for a volume.
        early = context.environment.manifests_before_releases(cluster.name)
        manifests = step_ids & {f"{manifest.name}/manifests" for manifest in early}
        waiting = [f"{pod.name}/ready" for pod in context.environment.pods(cluster.name) if _has_claims(pod)]
        waiting += [f"{release.name}/ready" for release in context.environment.releases(cluster.name) if release.wait]
        deployment = DeploymentFacts(
            manifests, waiting, context.assumed_gone, restoring=pending_restore(cluster) is not None
        )
        steps = [
            _needing_api(context, cluster, step) if step.id == cluster.id(LOSE) else step
            for step in with_cluster_volumes(cluster, deployment, steps)
        ]
    if context.as_installed and context.as_installed.rebuild:
        # What a restore finds missing was lost before it; the step still has to name the claims, and mark them.
        return [replace(step, losses=None) if step.phase == LOSE else step for step in steps]
    return list(steps)


def _needing_api(context: EnvironmentContext, cluster: ClusterContext, step: Step) -> Step:
    """A plan must not look as if nothing were lost only because no control plane is left to list the claims."""

    async def probe() -> Sequence[Change]:
        api_servers = {node.name for node in cluster.blueprint.layout.api_servers}
        if not (cluster.api_exists or api_servers & context.assumed_gone):
            message = "no control plane runs, so only the run can tell which claims start empty"
            raise Unreachable(message, where=cluster.name)
        return await step.probe()

    return replace(step, probe=probe)


def _has_run(cluster: ClusterContext) -> bool:
    return bool(cluster.store.values.get(cluster.environment, cluster.name, ETCD_STARTED) or pending_restore(cluster))


def _has_claims(pod: KubernetesPod) -> bool:
    volumes = (volume for application in pod.applications for volume in application.volumes.values())
    return any(isinstance(volume, ClaimVolume) for volume in volumes)


async def refuse_stranded_volumes(context: EnvironmentContext) -> None:
    """Raise `Refusal` if the data of a machine that leaves fits on no other; the environment must have been observed.

    The space of machines that are yet to be created is not known: then the move itself checks before it begins.
    """
    leaving = [(cluster, node) for cluster in context.clusters.values() for node in cluster.blueprint.layout.leaving]
    leaving += [(cluster, node) for cluster, nodes in replacement_groups(context) for node in nodes]
    for cluster, node in leaving:
        if _has_run(cluster) and all(cluster.exists(staying) for staying in cluster.blueprint.layout.nodes):
            try:
                await Evacuation(cluster, node).check_space()
            except Refusal:
                raise
            except Trouble:
                # The run may repair it, and asks again.
                continue


async def nodes_with_data(context: EnvironmentContext, cluster: str) -> set[str]:
    """The nodes of a cluster that have local volumes; none if its API does not answer."""
    with suppress(Trouble, OSError):
        async with asyncio.timeout(_API_TIMEOUT):
            await context.find_machines()
            context.load_components()
            if context.clusters[cluster].api_exists:
                return {volume.node for volume in await local_volumes(await context.api(cluster)())}
    return set()
