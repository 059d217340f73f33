"""The pod calico-kube-controllers: deletes Calico nodes that do not exist in Kubernetes.

Source: calico, kube-controllers/pkg/controllers/node/node_deleter.go. It checks when it starts and whenever a node is
deleted, never when one is added: a calico-node that started before its kubelet loses its tunnel.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from core.simulator.etcd.cluster import EtcdCluster
from core.simulator.etcd.keys import KeyValue, Range
from core.simulator.kubernetes.history import Event
from core.simulator.kubernetes.work_loop import cancel_tasks, follow
from core.simulator.network.calico import RESOURCES, delete_node

_NODES = f"{RESOURCES}/nodes/"
_WATCHED = ("nodes", "deployments.apps")
_DEPLOYMENT = ("kube-system", "calico-kube-controllers")


@dataclass(slots=True)
class CalicoControllers:
    """Checks nodes between `start` and `stop`, while the Deployment has a ready pod."""

    etcd_cluster: EtcdCluster
    log: Callable[[str], None]
    _was_ready: bool = False
    _tasks: Sequence[asyncio.Task[None]] = ()

    async def start(self) -> None:
        """Start in the background."""
        changes = follow(self.etcd_cluster.objects, _WATCHED, lambda: self._check(node_deleted=True), self._handle)
        self._tasks = [asyncio.create_task(changes)]

    async def stop(self) -> None:
        """Stop; the store is unchanged."""
        await cancel_tasks(self._tasks)

    def _handle(self, events: list[Event]) -> None:
        self._check(node_deleted=any(event.type == "DELETED" and event.resource == "nodes" for event in events))

    def _check(self, *, node_deleted: bool) -> None:
        was_ready, self._was_ready = self._was_ready, self._is_ready()
        if self._was_ready and (node_deleted or not was_ready):
            self._delete_stale_nodes()

    def _is_ready(self) -> bool:
        deployment = self.etcd_cluster.objects.get("deployments.apps", *_DEPLOYMENT) or {}
        return bool(deployment.get("status", {}).get("readyReplicas"))

    def _delete_stale_nodes(self) -> None:
        node_names = {name for (_, name), _ in self.etcd_cluster.objects.items("nodes")}
        for pair in self.list_pairs(_NODES):
            name = pair.key.removeprefix(_NODES)
            if name not in node_names:
                delete_node(self, name)
                self.log(f"calico-kube-controllers: deleted Calico node {name}, which is not a node of Kubernetes")

    # ── The methods of `KeyStore`, for `delete_node` ──

    def list_pairs(self, key: str, *, prefix: bool = True) -> list[KeyValue]:
        """The pair with this key, or all pairs with this prefix."""
        return self.etcd_cluster.keys.get(Range.of(key, prefix=prefix))

    def delete(self, key: str, *, prefix: bool = False) -> int:
        """Delete a key, or all keys with this prefix; returns the number of deleted keys."""
        deleted = self.etcd_cluster.keys.delete(Range.of(key, prefix=prefix))
        self.etcd_cluster.notify()
        return deleted
