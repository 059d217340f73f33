"""Watches an environment for changes, for status displays."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncGenerator, Awaitable, Callable

from core.api.status import EnvironmentStatus
from core.environment.context import EnvironmentContext
from core.kube.client import paths
from core.kube.client.watch import watch
from core.kube.rows import AnyRow
from core.support.errors import Trouble, Unknown

DEBOUNCE = 0.3
"""Seconds to collect changes before a status update."""

MAX_INTERVAL = 15.0
"""Seconds between updates without a change: machines and etcd send no events, and a fault must show in 30."""

RETRY_INTERVAL = 5.0
"""The same after a failed update, so that a recovery is seen quickly; no sooner does an application get a request."""


def next_wait(before: EnvironmentStatus, status: EnvironmentStatus, wait: float) -> float:
    """Seconds until the next probe: short after a failed one, and growing while the same conditions fail.

    Services recover one by one, mostly without an event.
    """
    statuses = _condition_statuses(status)
    if status.trouble or "Unknown" in statuses:
        return RETRY_INTERVAL
    if set(statuses) <= {"True"}:
        return MAX_INTERVAL
    return (
        min(max(2 * wait, RETRY_INTERVAL), MAX_INTERVAL) if statuses == _condition_statuses(before) else RETRY_INTERVAL
    )


def _condition_statuses(status: EnvironmentStatus) -> list[str]:
    return [condition.status for component in status.components for condition in component.conditions]


class StatusWatcher:
    """Watches an environment's clusters, and yields a status after each change."""

    def __init__(self, context: EnvironmentContext) -> None:
        self._context = context
        self._changed = asyncio.Event()
        self._tasks: dict[tuple[str, str], asyncio.Task[None]] = {}

    def notify(self) -> None:
        """Report a change that no watch sees."""
        self._changed.set()

    async def statuses(
        self,
        probe: Callable[[], Awaitable[EnvironmentStatus]],
        stored: Callable[[EnvironmentStatus], EnvironmentStatus],
    ) -> AsyncGenerator[EnvironmentStatus, None]:
        """One status at once, then one after each change, until closed.

        A probe takes as long as the slowest machine, so the previous status is yielded first if `stored` updates it
        from the database, for example because a run has begun.
        """
        try:
            self._changed.clear()
            status = await probe()
            wait = next_wait(status, status, 0)
            while True:
                yield status
                self._watch()
                await self._wait_for_change(wait)
                self._changed.clear()
                from_store = stored(status)
                if from_store != status:
                    yield from_store
                before, status = status, await probe()
                wait = next_wait(before, status, wait)
        finally:
            for task in self._tasks.values():
                task.cancel()
            await asyncio.gather(*self._tasks.values(), return_exceptions=True)

    async def _wait_for_change(self, timeout_seconds: float) -> None:
        try:
            async with asyncio.timeout(timeout_seconds):
                await self._changed.wait()
        except TimeoutError:
            return
        await asyncio.sleep(DEBOUNCE)

    def _watch(self) -> None:
        """Watch the pods of all clusters, and the nodes of those that the document declares."""
        pods, existing = paths.pods(self._context.tenant.namespace), self._context.existing
        watched = [("", pods)] if existing else []
        watched += [(name, path) for name in self._context.clusters for path in ("/api/v1/nodes", pods)]
        for cluster, path in watched:
            task = self._tasks.get((cluster, path))
            if task is None or task.done():
                self._tasks[cluster, path] = asyncio.create_task(self._listen(cluster, path))

    async def _listen(self, cluster: str, path: str) -> None:
        try:
            api = await self._context.api(cluster)()
        except (Trouble, Unknown):
            # No credentials yet: the cluster is not deployed; the next update tries again.
            return
        # A lost API needs a new status, too.
        async for _ in watch(api, path, AnyRow):
            self._changed.set()
