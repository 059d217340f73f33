"""One watch of each environment for all consoles; a slow reader skips to the newest status."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import AsyncGenerator
from contextlib import suppress
from dataclasses import dataclass, field, replace

from core.api.status import EnvironmentStatus
from core.engine.plan import describe_error
from core.server.access.callers import SERVER, Caller
from core.server.service import Service
from core.support.errors import Trouble

_RETRY_SECONDS = 4.0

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
    """Watches the environments that somebody is looking at."""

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
            self._stop(set() if self._readers else {*self._watches})

    def refresh(self) -> None:
        self._environments.refresh()

    async def reconcile(self) -> None:
        """Follow the list of environments."""
        records = await self._service.call(self._service.store.environments.list) if self._readers else ()
        wanted = {
            record.name for record in records if any(reader.caller.may("view", record.name) for reader in self._readers)
        }
        self._stop(self._watches.keys() - wanted)
        for name in wanted - self._watches.keys():
            self._watches[name] = asyncio.create_task(self._watch(name))

    def _stop(self, names: set[str]) -> None:
        for name in names:
            self._watches.pop(name).cancel()
            self._latest.pop(name, None)

    async def _watch(self, name: str) -> None:
        self._service.enter(name)
        while True:
            try:
                async for status in self._environments.changes(name):
                    self._publish(status)
            except Exception as error:
                if not isinstance(error, Trouble):
                    _log.exception("the status of %s cannot be read", name)
                with suppress(Trouble):
                    self._publish(replace(await self._environments.get(name), trouble=describe_error(error)))
            await asyncio.sleep(_RETRY_SECONDS)

    def _publish(self, status: EnvironmentStatus) -> None:
        self._latest[status.environment] = status
        for reader in self._readers:
            reader.offer(status)
