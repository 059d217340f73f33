"""A fake kubelet, as the test API server has no nodes."""

from __future__ import annotations

import asyncio
import contextlib

from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.rows import PodRow
from core.support.errors import Trouble


async def run_pods(cluster: Cluster, namespace: str) -> None:
    """Report every pod of the namespace as running on a node, as a kubelet does."""
    ready = {"type": "Ready", "status": "True"}
    while True:
        for pod in await cluster.list(paths.pods(namespace), PodRow):
            if pod.status.phase == "Pending":
                status = {"phase": "Running", "conditions": [ready], "hostIP": "192.0.2.7"}
                with contextlib.suppress(Trouble):
                    await cluster.patch(paths.pod(namespace, pod.metadata.name, "status"), {"status": status})
        await asyncio.sleep(0.1)
