"""Relieves machines that post alerts to the server's own webhook, so that its readers get no event twice."""

from __future__ import annotations

import asyncio
from contextlib import suppress

from core.backend.access.environment_access import EnvironmentAccess
from core.server.service import Service
from core.support.errors import Trouble

PAUSE = 10
"""Seconds between two marks: after a machine's start, the first must arrive before it raises an alarm."""


class Muting:
    """Marks the machines of each environment in a task of its own, so that a dead one delays no other's."""

    def __init__(self, service: Service, access: EnvironmentAccess) -> None:
        self._service, self._access = service, access
        self._tasks: dict[str, asyncio.Task[None]] = {}

    async def mark(self) -> None:
        ended = [self._tasks.pop(name) for name, task in list(self._tasks.items()) if task.done()]
        if webhook := self._service.settings.webhook:
            for record in await self._service.call(self._service.store.environments.list):
                if "alerts" in (record.document or "") and record.name not in self._tasks:
                    self._tasks[record.name] = asyncio.create_task(self._mark(record.name, webhook.url))
        for task in ended:
            task.result()

    async def close(self) -> None:
        for task in self._tasks.values():
            task.cancel()
        await asyncio.gather(*self._tasks.values(), return_exceptions=True)

    async def _mark(self, environment: str, webhook: str) -> None:
        self._service.enter(environment)
        # An environment that cannot be opened is an incident of its own, and its machines had better go on sending.
        with suppress(Trouble):
            await self._access.relieve_alerts(environment, webhook)
