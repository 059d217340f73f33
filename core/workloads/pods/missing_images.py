"""Waits for pods, and gives up if their images stay unavailable; a short grace period allows for a push in progress."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Coroutine, Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from core.kube.client.api import Cluster
from core.kube.client.waiting import wait_until
from core.kube.rows import PodRow
from core.workloads.pods.rollout import active_pods, unavailable_images

GRACE = 20.0
"""Seconds that an image may be unavailable: about the duration of the kubelet's first two attempts."""


class MissingImages:
    """The unavailable images of pods, according to each pod's latest status."""

    def __init__(self) -> None:
        self._reasons: dict[str, list[str]] = {}
        self._any_missing = asyncio.Event()

    def update_pod(self, pod: PodRow, *, is_relevant: bool = True) -> None:
        """Record one pod's status; an irrelevant pod is forgotten."""
        self._reasons.pop(pod.metadata.uid, None)
        if is_relevant and (reasons := unavailable_images([pod])):
            self._reasons[pod.metadata.uid] = reasons
        self._update_event()

    def replace_pods(self, pods: Iterable[PodRow]) -> None:
        """Record the status of these pods, and forget all others."""
        self._reasons = {pod.metadata.uid: reasons for pod in pods if (reasons := unavailable_images([pod]))}
        self._update_event()

    def _update_event(self) -> None:
        if self._reasons:
            self._any_missing.set()
        else:
            self._any_missing.clear()

    async def wait_for(self, work: Coroutine[Any, Any, object]) -> list[str]:
        """Wait for the work and return nothing, or cancel it after `GRACE` and return why images are unavailable.

        Raises what the work raises.
        """
        working, missing = asyncio.create_task(work), asyncio.create_task(self._wait_for_missing())
        try:
            await asyncio.wait({working, missing}, return_when=asyncio.FIRST_COMPLETED)
            if not working.done():
                return await missing
            await working
            return []
        finally:
            for task in (working, missing):
                task.cancel()
            await asyncio.gather(working, missing, return_exceptions=True)

    async def _wait_for_missing(self) -> list[str]:
        """The reasons why images are still unavailable after the grace period."""
        while True:
            await self._any_missing.wait()
            await asyncio.sleep(GRACE)
            if self._reasons:
                return sorted({line for reasons in self._reasons.values() for line in reasons})


@dataclass(frozen=True, slots=True)
class PodCondition:
    """The condition to wait for: `done` checks all pods, by uid; `is_relevant` selects the pods whose images matter."""

    done: Callable[[Mapping[str, PodRow]], bool]
    is_relevant: Callable[[PodRow], bool]


async def wait_for_pods(cluster: Cluster, path: str, condition: PodCondition, *, labels: str = "") -> list[str]:
    """Wait until the pods of a collection meet a condition; if images are unavailable, return the reasons.

    It has no time limit of its own: use a timeout.
    """
    images = MissingImages()

    def check(rows: Mapping[str, PodRow]) -> bool:
        images.replace_pods(row for row in active_pods(rows.values()) if condition.is_relevant(row))
        return condition.done(rows)

    return await images.wait_for(wait_until(cluster, path, PodRow, check, labels=labels))
