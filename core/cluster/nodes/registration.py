"""Registers deleted nodes again by restarting their kubelets: a kubelet registers only when it starts."""

from __future__ import annotations

import time
from collections.abc import Sequence

from core.cluster.context import ClusterContext, single_change
from core.cluster.networks import network_of
from core.cluster.spec.layout import Node
from core.engine.step import Change, Report
from core.kube.client import paths
from core.kube.rows import AnyRow
from core.machines.unit_actions import restart_command

REGISTRATION_TIMEOUT = 15.0
"""Seconds in which a freshly started kubelet registers: it retries at least every 7 s (kubelet_node_status.go)."""

_KUBELET = "kubelet.service"


def pending_registration(node: Node) -> list[Change]:
    """The pending change while Kubernetes does not know a node."""
    return single_change("wait", f"node {node.name}", "has not registered")


class KubeletRestarter:
    """Restarts a running kubelet once if its node stays unregistered."""

    def __init__(self, context: ClusterContext, node: Node, report: Report) -> None:
        self._context, self._node, self._report = context, node, report
        self._since: float | None = None
        self._done = False

    async def observe(self, pending: Sequence[Change]) -> None:
        """Take the current pending changes, and restart the kubelet if they show no registration for too long."""
        if self._done or pending != pending_registration(self._node):
            self._since = None
            return
        self._since = self._since or time.monotonic()
        if time.monotonic() - self._since >= REGISTRATION_TIMEOUT and not await self._has_pods():
            self._done = await self._restart()

    async def _has_pods(self) -> bool:
        """Whether Kubernetes still lists pods on the deleted node; it removes them within about a minute.

        A node that registers earlier would keep these pods, but the network has already released their addresses.
        """
        cluster = await self._context.api()
        return bool(await cluster.list(paths.pods(), AnyRow, fields=f"spec.nodeName={self._node.name}"))

    async def _restart(self) -> bool:
        """Restart the kubelet, together with the units of the pod network that need a restart."""
        connection = await self._context.connect(self._node)
        if (await connection.run(f"systemctl is-active {_KUBELET}", check=False)).status:
            return False
        running = [_KUBELET, *await network_of(self._context.blueprint).before_registration(connection)]
        await connection.run(restart_command(*running))
        name = self._node.name
        self._report(f"{name}: restarted {', '.join(running)}, because the node was missing in Kubernetes")
        return True
