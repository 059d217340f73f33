"""The steps and checks that local volumes add to an environment's deployments and scalings."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace

from core.cluster.context import ETCD_STARTED, ClusterContext
from core.cluster.etcd.restore_request import pending_restore
from core.cluster.spec.layout import Node
from core.cluster.volumes.evacuation import Evacuation
from core.cluster.volumes.host_paths import host_data_paths, inspect_node
from core.cluster.volumes.local import local_volumes
from core.cluster.volumes.steps import DeploymentFacts, VolumeSteps
from core.engine.step import Change, Step
from core.environment.context import EnvironmentContext
from core.environment.plan.replacements import replacement_groups
from core.model.phases import Phase
from core.support.errors import Refusal, Trouble, Unreachable

_API_TIMEOUT = 15.0


@dataclass(slots=True)
class LocalVolumes:
    """The `steps` that keep the local volumes of an environment's clusters together with their data."""

    steps: list[Step] = field(default_factory=list)
    by_cluster: dict[str, VolumeSteps] = field(default_factory=dict)

    @classmethod
    def of(cls, context: EnvironmentContext) -> LocalVolumes:
        volumes = cls()
        for cluster in filter(_has_run, context.clusters.values()):
            facts = DeploymentFacts(context.assumed_gone, restoring=pending_restore(cluster) is not None)
            own = volumes.by_cluster[cluster.name] = VolumeSteps(cluster, facts)
            lose = _needing_api(context, cluster, own.lose)
            # What a restore finds missing was lost before it; the step still has to name the claims, and mark them.
            is_restore = context.as_installed and context.as_installed.rebuild
            volumes.steps += [own.bind, replace(lose, losses=None) if is_restore else lose, own.unpark]
        return volumes

    def guarded(self, step: Step) -> Step:
        """A kubelet's step, changed to refuse a new machine with lost volumes; any other step is unchanged."""
        is_guarded = step.phase is Phase.KUBELET and step.component in self.by_cluster
        return self.by_cluster[step.component].guarding(step) if is_guarded else step


def _needing_api(context: EnvironmentContext, cluster: ClusterContext, step: Step) -> Step:
    """The step, with a probe that fails if no control plane is left to list the claims.

    A plan would otherwise look as if nothing were lost.
    """

    async def probe() -> Sequence[Change]:
        api_servers = {node.name for node in cluster.blueprint.layout.api_servers}
        if not (cluster.api_exists or api_servers & context.assumed_gone):
            message = "no control plane runs, so only the run can tell which claims start empty"
            raise Unreachable(message, where=cluster.name)
        return await step.probe()

    return replace(step, probe=probe)


def _has_run(cluster: ClusterContext) -> bool:
    return bool(cluster.store.values.get(cluster.environment, cluster.name, ETCD_STARTED) or pending_restore(cluster))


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
    """The nodes of a cluster that have local volumes or data in host paths; none if its API does not answer."""
    with suppress(Trouble, OSError):
        async with asyncio.timeout(_API_TIMEOUT):
            await context.find_machines()
            context.load_components()
            if (own := context.clusters[cluster]).api_exists:
                return {volume.node for volume in await local_volumes(await own.api())} | await _with_host_data(own)
    return set()


async def _with_host_data(cluster: ClusterContext) -> set[str]:
    """A machine that is silent for some seconds is the best one to remove, whatever it has."""

    async def has_data(node: Node) -> bool:
        with suppress(TimeoutError):
            async with asyncio.timeout(_API_TIMEOUT / 3):
                return any(path.dies_with_machine for path in await inspect_node(cluster, node, directories) or ())
        return False

    directories, nodes = await host_data_paths(cluster), cluster.blueprint.layout.nodes
    return {node.name for node, has in zip(nodes, await asyncio.gather(*map(has_data, nodes)), strict=True) if has}
