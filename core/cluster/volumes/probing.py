"""Shortens the time between the start of a moved volume's pod and its first successful readiness probe.

A kubelet probes an unready container whenever its pod changes, and otherwise only once in its period, by default
10 s (kubernetes, pkg/kubelet/prober/prober_manager.go, `UpdatePodStatus`).
"""

from __future__ import annotations

import asyncio
import time
from contextlib import suppress

from core.cluster.volumes.binding import consumers_of
from core.cluster.volumes.local import LocalVolume
from core.kube.client import paths
from core.kube.client.api import Cluster, Object
from core.support.errors import Trouble

_ANNOTATION = "gondolier.io/probed"
_SECONDS, _SECONDS_TO_APPEAR = 20, 3


async def has_probed_pod(api: Cluster, volume: LocalVolume) -> bool:
    """Whether a pod with a readiness probe mounts the volume."""
    pods = await consumers_of(api, volume)
    return any("readinessProbe" in container for pod in pods for container in pod["spec"]["containers"])


async def hasten_probes(api: Cluster, volume: LocalVolume) -> None:
    """Change the volume's pods every second until they are ready; later steps report one that never is."""
    for second in range(_SECONDS):
        pods = await consumers_of(api, volume)
        waiting = [pod["metadata"] for pod in pods if not _is_ready(pod)]
        if not waiting and (pods or second >= _SECONDS_TO_APPEAR):
            return
        change = {"metadata": {"annotations": {_ANNOTATION: str(int(time.time()))}}}
        for metadata in waiting:
            # The pod may be gone, or an admission policy may forbid the patch; then its probe period applies.
            with suppress(Trouble):
                await api.patch(paths.pod(metadata["namespace"], metadata["name"]), change)
        await asyncio.sleep(1)


def _is_ready(pod: Object) -> bool:
    conditions = pod.get("status", {}).get("conditions") or ()
    return any((condition["type"], condition["status"]) == ("Ready", "True") for condition in conditions)
