"""Load on a simulated cluster: nodes without machines, thousands of pods on them, and continuous changes."""

from __future__ import annotations

import asyncio
from typing import Any

from core.simulator.cloud import Refused
from core.simulator.etcd.cluster import EtcdCluster
from core.simulator.kubernetes.kubelet.addresses import NoBlock
from core.simulator.kubernetes.kubelet.fleet import Fleet
from core.simulator.kubernetes.kubelet.kubelet import Kubelet
from core.simulator.kubernetes.load import churn, node_facts, populate, unload
from core.simulator.programs.kube_apiserver import kubelets_key
from core.simulator.world import World


class NoCluster(Refused):
    """The cluster does not exist, or none of its nodes is running yet."""


class LoadGenerator:
    """The load on each cluster of a world. It ends with the daemon, but its objects remain."""

    def __init__(self, world: World) -> None:
        self._world = world
        self._kubelets: dict[EtcdCluster, list[Kubelet]] = {}
        self._churns: dict[EtcdCluster, asyncio.Task[None]] = {}

    async def start(self, environment: str, cluster: str, nodes: int, pods: int, rate: float) -> int:
        """Put load on a cluster and replace any earlier load; returns the number of pods.

        Raises:
            NoCluster: no cluster of this name is running. Refused: its pod network is too small for so many nodes.
        """
        await self.stop(environment, cluster)
        etcd_cluster = self._etcd_cluster(environment, cluster)
        fleet = self._fleet(etcd_cluster)
        try:
            populate(etcd_cluster.objects, nodes, pods, fleet.network)
        except NoBlock as error:
            unload(etcd_cluster.objects, fleet.network)
            raise Refused(f"{error} for {nodes} more nodes: choose fewer") from None
        self._kubelets[etcd_cluster] = [Kubelet(fleet, node_facts(number)) for number in range(nodes)]
        for kubelet in self._kubelets[etcd_cluster]:
            await kubelet.start()
        if rate:
            self._churns[etcd_cluster] = self._world.spawn(churn(etcd_cluster.objects, rate), f"load on {cluster}")
        return pods

    async def stop(self, environment: str, cluster: str) -> int:
        """Remove the load and all its objects; returns its number of nodes."""
        etcd_cluster = self._etcd_cluster(environment, cluster)
        if (churning := self._churns.pop(etcd_cluster, None)) is not None:
            churning.cancel()
        for kubelet in self._kubelets.pop(etcd_cluster, ()):
            await kubelet.stop()
        return unload(etcd_cluster.objects, self._fleet(etcd_cluster).network)

    def _etcd_cluster(self, environment: str, cluster: str) -> EtcdCluster:
        token = f"{environment}-{cluster}"
        for etcd_cluster in filter(EtcdCluster.is_running, self._world.etcd_clusters.values()):
            if etcd_cluster.token == token and self._world.shared.get(kubelets_key(etcd_cluster)) is not None:
                return etcd_cluster
        raise NoCluster(f"cluster {cluster} of environment {environment} is not running in the simulator")

    def _fleet(self, etcd_cluster: EtcdCluster) -> Fleet:
        hooks: Any = self._world.shared[kubelets_key(etcd_cluster)]
        fleet: Fleet = hooks.fleet
        return fleet
