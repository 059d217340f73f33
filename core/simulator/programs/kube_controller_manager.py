"""kube-controller-manager: the controllers of its cluster, including those that Calico runs in a pod."""

from __future__ import annotations

from functools import partial

from core.simulator.etcd.cluster import EtcdCluster
from core.simulator.filesystem import Files
from core.simulator.kubernetes.controllers.lifecycle import Settings
from core.simulator.kubernetes.controllers.manager import Controllers
from core.simulator.kubernetes.kubelet.hooks import KubeletHooks
from core.simulator.machine.program import program
from core.simulator.network.controllers import CalicoControllers
from core.simulator.programs.component import Component
from core.simulator.programs.kube_apiserver import kubelets_key

_GRACE = 50.0
"""Kubernetes' own default."""

_SHORTENED = 0.15
"""The factor by which the grace period of unresponsive nodes is shortened."""

_SECONDS = {"s": 1.0, "m": 60.0}


@program("kube-controller-manager")
class KubeControllerManager(Component):
    """Runs the controllers while the API responds."""

    files = ("kubeconfig", "client-ca-file", "root-ca-file", "service-account-private-key-file")
    _controllers: Controllers
    _calico: CalicoControllers

    async def join(self, etcd_cluster: EtcdCluster) -> None:
        context = self.context
        self._controllers = Controllers(
            etcd_cluster.objects,
            self._settings(etcd_cluster),
            usable=lambda: self.api.etcd_cluster() is etcd_cluster,
            failed=context.log,
        )
        self._calico = CalicoControllers(etcd_cluster, context.log)
        await self._controllers.start()
        await self._calico.start()
        context.log(f"Serving securely on {context.option('bind-address')}:10257")

    async def leave(self) -> None:
        await self._calico.stop()
        await self._controllers.stop()

    def _settings(self, etcd_cluster: EtcdCluster) -> Settings:
        context = self.context
        grace = context.option("node-monitor-grace-period")
        seconds = float(grace[:-1]) * _SECONDS[grace[-1]] if grace[-1:] in _SECONDS else _GRACE
        return Settings(
            grace=seconds * _SHORTENED * context.world.pace,
            authority=context.machine.files.text(context.option("root-ca-file")),
            disk=partial(self._disk, etcd_cluster),
        )

    def _disk(self, etcd_cluster: EtcdCluster, node: str) -> Files | None:
        hooks: KubeletHooks | None = self.context.world.shared.get(kubelets_key(etcd_cluster))
        kubelet = hooks.fleet.kubelets.get(node) if hooks else None
        return kubelet.disk if kubelet else None
