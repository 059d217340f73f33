"""A fake kubelet, as the test API server has no nodes."""

from __future__ import annotations

import asyncio
import contextlib
from datetime import UTC, datetime

from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.kube.rows import PodRow
from core.support.errors import Trouble


async def run_pods(cluster: Cluster, namespace: str) -> None:
    """Report every pod of the namespace as running on a node, as a kubelet does."""
    while True:
        for pod in await cluster.list(paths.pods(namespace), PodRow):
            if pod.status.phase == "Pending":
                with contextlib.suppress(Trouble):
                    await cluster.patch(paths.pod(namespace, pod.metadata.name, "status"), {"status": _running(pod)})
        await asyncio.sleep(0.1)


def _running(pod: PodRow) -> Object:
    """Without the time of `Ready`, a pod never passes `minReadySeconds` (kubernetes, `IsPodAvailable`)."""
    now = f"{datetime.now(UTC):%FT%TZ}"
    started = {"ready": True, "restartCount": 0, "imageID": "", "state": {"running": {"startedAt": now}}}
    return {
        "phase": "Running",
        "hostIP": "192.0.2.7",
        "conditions": [{"type": "Ready", "status": "True", "lastTransitionTime": now}],
        "containerStatuses": [{"name": each.name, "image": each.image, **started} for each in pod.spec.containers],
    }
