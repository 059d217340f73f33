"""Spreads the replicas again that a run has piled onto one machine."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass

from core.cluster.context import ClusterContext, single_change
from core.cluster.nodes.warm_up import as_pod, open_nodes
from core.cluster.updates.displaced import EVERY_WORKLOAD, displaced_workloads, forget_displaced
from core.cluster.updates.node_update import WORKLOADS_TIMEOUT
from core.cluster.volumes.local import local_volumes
from core.cluster.volumes.placement import is_active
from core.cluster.volumes.scheduling import fits
from core.engine.step import Change, Report, Step
from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.operations.availability import controllers, wait_until_complete, workload_names
from core.kube.operations.drain import STEADY_SECONDS, evict_pods, sort_pods
from core.kube.rows import PodRow
from core.kube.rows.status_text import pod_ready
from core.model.phases import Phase
from core.support.deadlines import moved
from core.support.errors import Transient, Trouble

_MISSES = 2
"""How often a pod may come back to the same node before its workload is left as it is."""
_CLOCK_MARGIN = 5.0


def spread_step(context: ClusterContext) -> Step:
    """The step that spreads replicas again. It has work after a drain or growth, in this run or an unfinished one."""

    async def probe() -> Sequence[Change]:
        return single_change("run", "check of the replicas that were moved") if displaced_workloads(context) else []

    async def apply(_: Sequence[Change], report: Report) -> None:
        await spread(context, report)

    deadline = STEADY_SECONDS + 2 * WORKLOADS_TIMEOUT
    return context.step(Phase.SPREAD_REPLICAS, "spread replicas", probe, apply, deadline=deadline)


async def spread(context: ClusterContext, report: Report) -> None:
    """Spread each recorded workload whose replicas share one node, and delete the record."""
    api, displaced = await context.api(), displaced_workloads(context)
    pods = await api.list(paths.pods(), PodRow)
    if (since := displaced.pop(EVERY_WORKLOAD, None)) is not None:
        displaced = {each: min(since, displaced.get(each, since)) for pod in pods for each in controllers(pod)}
    piled = [workload for workload in displaced if _may_be_piled([pod for pod in pods if workload in controllers(pod)])]
    spreadings = (_Spreading(api, workload, displaced[workload], context.irreplaceable, report) for workload in piled)
    await asyncio.gather(*(spreading.run() for spreading in spreadings))
    forget_displaced(context)


def _may_be_piled(replicas: Sequence[PodRow]) -> bool:
    staying = [pod for pod in replicas if pod.metadata.deletion_timestamp is None]
    return len(staying) > 1 and len({pod.spec.node_name for pod in staying}) == 1 and any(map(pod_ready, staying))


@dataclass(frozen=True, slots=True)
class _Spreading:
    """One workload, which first lost a pod at the time `since`."""

    api: Cluster
    workload: str
    since: float
    irreplaceable: frozenset[str]
    report: Report

    async def run(self) -> None:
        replicas = await self._replicas()
        node, name = replicas[0].spec.node_name, workload_names([self.workload])
        if not (others := await self._other_nodes(replicas[0])):
            return
        try:
            await self._thin_out(node, share=-(-len(replicas) // (1 + others)))
        except Transient:
            raise
        except Trouble as trouble:
            self.report(f"the replicas of {name} are not spread: {trouble.what}", "warning")

    async def _thin_out(self, node: str, share: int) -> None:
        """Evict one pod after another, until the node has no more than its share."""
        misses, before = 0, 0
        while len(piled := [pod for pod in await self._replicas() if pod.spec.node_name == node]) > share:
            misses, before = misses + (len(piled) == before), len(piled)
            if misses == _MISSES:
                raise Trouble(f"the scheduler keeps them on {node}")
            await self._require_complete()
            self.report(f"spreading {workload_names([self.workload])}, which has {len(piled)} replicas on {node}")
            leaving = sort_pods([self._youngest(piled)])
            await evict_pods(
                self.api, node, leaving, self._quietly, deadline=STEADY_SECONDS, force=False, steady=True, forcing=""
            )
            await self._require_complete()
            moved()

    def _quietly(self, text: str, level: str = "info") -> None:
        if level != "info":
            self.report(text, "warning")

    async def _require_complete(self) -> None:
        lacking = await wait_until_complete(self.api, [self.workload], WORKLOADS_TIMEOUT)
        if lacking.waiting or lacking.unplaced:
            raise Trouble("not all of them are ready")

    def _youngest(self, pods: Sequence[PodRow]) -> PodRow:
        """The youngest pod, which is the next to be evicted. Raises `Trouble` if it has to keep its data.

        Only a pod that the run itself has started may lose data in emptyDir volumes unannounced.
        """
        pod = max(pods, key=_created)
        if sort_pods([pod]).unapproved and _created(pod) < self.since - _CLOCK_MARGIN:
            raise Trouble("one would lose the data in its emptyDir volumes")
        if any(each.container_id.partition("://")[2] in self.irreplaceable for each in pod.status.container_statuses):
            raise Trouble("one would lose the data in an anonymous volume")
        return pod

    async def _replicas(self) -> list[PodRow]:
        pods = await self.api.list(paths.pods(self.workload.split("/")[-3]), PodRow)
        return [pod for pod in pods if self.workload in controllers(pod) and pod.metadata.deletion_timestamp is None]

    async def _other_nodes(self, replica: PodRow) -> int:
        """How many other nodes could take a replica; none, if it has a local volume."""
        nodes = await open_nodes(self.api)
        listed: Sequence[Object] = await self.api.list(paths.pods(), dict)
        pods = {live["metadata"]["uid"]: as_pod(live) for live in listed if is_active(live)}
        pod, local = pods.pop(replica.metadata.uid, None), {volume.claim for volume in await local_volumes(self.api)}
        if pod is None or pod.claims & local:
            return 0
        return sum(fits(pod, name, nodes, [*pods.values()]) for name in nodes if name != pod.node)


def _created(pod: PodRow) -> float:
    return pod.metadata.creation_timestamp.timestamp() if pod.metadata.creation_timestamp else 0.0
