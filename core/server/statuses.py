"""Watches each environment once, for the server itself and all consoles. A slow reader skips to the newest status."""

from __future__ import annotations

import asyncio
import logging
import time
from collections.abc import AsyncGenerator
from contextlib import suppress
from dataclasses import dataclass, field, replace

from core.api.status import LIVE_RUN, EnvironmentStatus
from core.engine.plan import describe_error
from core.server.access.callers import SERVER, Caller
from core.server.service import Service
from core.support.errors import Trouble

_RETRY_SECONDS = 4.0
_PAUSE, _PAUSE_IN_RUNS = 3, 30
"""The seconds between two status checks while no console is open.

Without a pause, a crashing pod or a run would cause a constant stream of checks.
"""
_OUTDATED_SECONDS = 180

_log = logging.getLogger(__name__)


@dataclass(eq=False, slots=True)
class _Reader:
    caller: Caller
    unread: dict[str, EnvironmentStatus] = field(default_factory=dict)
    arrived: asyncio.Event = field(default_factory=asyncio.Event)

    def offer(self, status: EnvironmentStatus) -> None:
        if self.caller.may("view", status.environment):
            self.unread[status.environment] = status
            self.arrived.set()


class Statuses:
    """Watches the environments that are deployed, and those that somebody is looking at."""

    def __init__(self, service: Service) -> None:
        self._service = service
        self._environments = service.backend(SERVER).environments
        self._readers: set[_Reader] = set()
        self._watches: dict[str, asyncio.Task[None]] = {}
        self._latest: dict[str, EnvironmentStatus] = {}

    async def follow(self, caller: Caller) -> AsyncGenerator[EnvironmentStatus]:
        """The status of each environment that the caller may view, and then each new one."""
        reader = _Reader(caller)
        for status in self._latest.values():
            reader.offer(status)
        self._readers.add(reader)
        try:
            await self.reconcile()
            while await reader.arrived.wait():
                reader.arrived.clear()
                while reader.unread:
                    yield reader.unread.pop(next(iter(reader.unread)))
        finally:
            self._readers.discard(reader)

    def latest(self) -> dict[str, EnvironmentStatus]:
        """The newest status of each environment. A status that is too old is marked as unknown."""
        outdated, now = "the server has not been able to look at it for minutes", time.time()
        return {
            name: status if now - status.taken < _OUTDATED_SECONDS else _blind(status, outdated)
            for name, status in self._latest.items()
        }

    def with_health(self, recorded: EnvironmentStatus) -> EnvironmentStatus:
        """A status from the database, with the health that was last seen."""
        seen = self.latest().get(recorded.environment) if recorded.deployed else None
        return replace(recorded, health=seen.health, cause=seen.cause) if seen else recorded

    async def close(self) -> None:
        watches = [*self._watches.values()]
        self._stop({*self._watches})
        await asyncio.gather(*watches, return_exceptions=True)

    def refresh(self) -> None:
        self._environments.refresh()

    async def reconcile(self) -> None:
        """Follow the list of environments."""
        records = await self._service.call(self._service.store.environments.list)
        wanted = {record.name for record in records if record.document or self._is_read(record.name)}
        self._stop(self._watches.keys() - wanted)
        for name in wanted - self._watches.keys():
            self._watches[name] = asyncio.create_task(self._watch(name))

    def _is_read(self, name: str) -> bool:
        return any(reader.caller.may("view", name) for reader in self._readers)

    def _stop(self, names: set[str]) -> None:
        for name in names:
            self._watches.pop(name).cancel()
            self._latest.pop(name, None)

    async def _watch(self, name: str) -> None:
        self._service.enter(name)
        while True:
            try:
                async for status in self._environments.changes(name, whole_checks=True):
                    self._publish(status)
                    await self._pause(status)
            except Exception as error:
                if not isinstance(error, Trouble):
                    _log.exception("the status of %s cannot be read", name)
                with suppress(Trouble):
                    self._publish(_blind(await self._environments.get(name), describe_error(error)))
            await asyncio.sleep(_RETRY_SECONDS)

    async def _pause(self, status: EnvironmentStatus) -> None:
        """Wait before the next status check. The pause ends early when a console opens or the run ends."""
        name, environments = status.environment, self._service.store.environments
        for _ in range(_PAUSE_IN_RUNS if status.status in LIVE_RUN else _PAUSE):
            record = await self._service.call(environments.get, name)
            if self._is_read(name) or record is None or record.status != status.status:
                return
            await asyncio.sleep(1)

    def _publish(self, status: EnvironmentStatus) -> None:
        self._latest[status.environment] = status
        for reader in self._readers:
            reader.offer(status)


def _blind(status: EnvironmentStatus, trouble: str) -> EnvironmentStatus:
    components = tuple(replace(part, seen=part.seen or 0.0, applications=()) for part in status.components)
    return replace(status, components=components, trouble=trouble, health="unknown", cause=trouble)
