"""Programs that use the Kubernetes API. They wait for it, and reconnect when it serves another cluster."""

from __future__ import annotations

import asyncio

from core.simulator.api_connection import ApiConnection
from core.simulator.etcd.cluster import EtcdCluster
from core.simulator.machine.program import Context

_WAIT_INTERVAL = 0.05
_CHECK_INTERVAL = 1.0
"""Seconds between two checks of the API, before and after it was found."""


class Component:
    """Active at once, like the real programs. `join` is called when the API responds, `leave` before the end."""

    files: tuple[str, ...] = ("kubeconfig",)
    """Options that name files which it needs to start."""

    def __init__(self, context: Context) -> None:
        self.context = context
        self.api: ApiConnection
        self._joined: EtcdCluster | None = None
        self._api_watcher: asyncio.Task[None] | None = None

    async def start(self) -> None:
        """Read the kubeconfig and start to wait for the API."""
        context = self.context
        context.require_files(*(path for name in self.files if (path := context.option(name))))
        self.api = ApiConnection(context.world, context.machine, context.option("kubeconfig"))
        self._api_watcher = context.machine.spawn(self._follow_api(), context.unit)

    async def stop(self) -> None:
        """Stop working on the cluster, whose objects remain."""
        if self._api_watcher is not None:
            self._api_watcher.cancel()
            await asyncio.gather(self._api_watcher, return_exceptions=True)
        await self.disconnect()
        self._resign()

    async def acquire_leadership(self, etcd_cluster: EtcdCluster) -> bool:
        """Take part in leader election; returns whether this instance is the leader."""
        if self.context.option("leader-elect") != "true":
            return True
        shared, key = self.context.world.shared, f"leader:{self.context.unit}:{etcd_cluster.id:x}"
        leader: Component | None = shared.get(key)
        if leader is not None and leader is not self and leader.api.etcd_cluster() is etcd_cluster:
            return False
        if leader is not None and leader is not self:
            await leader.disconnect()
        shared[key] = self
        self.context.log(f"successfully acquired lease kube-system/{self.context.unit.removesuffix('.service')}")
        return True

    def _resign(self) -> None:
        """Give up the leadership."""
        shared = self.context.world.shared
        for key in [key for key, leader in shared.items() if leader is self]:
            del shared[key]

    async def join(self, etcd_cluster: EtcdCluster) -> None:
        """Start to work on the objects of a cluster."""
        raise NotImplementedError

    async def leave(self) -> None:
        """Stop working on them."""
        raise NotImplementedError

    async def _follow_api(self) -> None:
        while True:
            etcd_cluster = self.api.etcd_cluster()
            if (
                etcd_cluster is not None
                and etcd_cluster is not self._joined
                and await self.acquire_leadership(etcd_cluster)
            ):
                await self.disconnect()
                self._joined = etcd_cluster
                await self.join(etcd_cluster)
            await asyncio.sleep(_CHECK_INTERVAL if self._joined else _WAIT_INTERVAL)

    async def disconnect(self) -> None:
        """Stop working on the cluster that it has joined, if any."""
        joined, self._joined = self._joined, None
        if joined is not None:
            await self.leave()
