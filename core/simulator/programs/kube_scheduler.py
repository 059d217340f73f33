"""kube-scheduler: the scheduler of its cluster."""

from __future__ import annotations

import time

from core.simulator.etcd.cluster import EtcdCluster
from core.simulator.kubernetes.scheduler.scheduler import Scheduler
from core.simulator.machine.program import program
from core.simulator.programs.component import Component


@program("kube-scheduler")
class KubeScheduler(Component):
    """Binds pods to nodes while the API responds."""

    files = ("kubeconfig", "client-ca-file")
    _scheduler: Scheduler

    async def join(self, etcd_cluster: EtcdCluster) -> None:
        self._scheduler = Scheduler(etcd_cluster.objects, time.time, lambda: self.api.etcd_cluster() is etcd_cluster)
        await self._scheduler.start()
        self.context.log(f"Serving securely on {self.context.option('bind-address')}:10259")

    async def leave(self) -> None:
        await self._scheduler.stop()
