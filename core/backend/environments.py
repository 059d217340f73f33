"""Environments, their status and their endpoints."""

from __future__ import annotations

import asyncio
import builtins
from collections.abc import AsyncIterator, Callable
from contextlib import aclosing
from dataclasses import asdict, replace

from core.api.status import LIVE_RUN, EndpointStatus, EnvironmentStatus
from core.backend.records import Records
from core.environment.context import EnvironmentContext
from core.environment.status.summary import declared_status, live_status

LOOK_PAUSE = 2.0
"""Seconds between two status updates."""


class Environments:
    """Implements `EnvironmentsApi`."""

    def __init__(self, records: Records) -> None:
        self._records = records
        self._listened: set[Callable[[], None]] = set()

    async def list(self) -> builtins.list[EnvironmentStatus]:
        records = [self._records.record(record.name) for record in self._records.store.environments.list()]
        return [self._records.status(record) for record in records]

    async def status(self, environment: str) -> EnvironmentStatus:
        record = self._records.record(environment)
        shown = self._records.current_document(record)
        if shown is None:
            return declared_status(record, None)
        async with self._records.context(shown) as context:
            return await live_status(context, self._records.record(environment))

    async def changes(self, environment: str) -> AsyncIterator[EnvironmentStatus]:
        from core.environment.status.watcher import StatusWatcher

        while True:
            record = self._records.record(environment)
            shown = self._records.current_document(record)
            if shown is None:
                yield declared_status(record, None)
                await asyncio.sleep(LOOK_PAUSE)
                continue
            async with self._records.context(shown) as context:
                changes = StatusWatcher(context)
                telling = asyncio.create_task(self._tell_stored(environment, changes.notify))
                self._listened.add(changes.notify)
                try:
                    # The watches must end before the connections that they read from.
                    looks = changes.statuses(lambda: self._looked(context, environment), self._told)
                    async with aclosing(looks) as statuses:
                        async for status in statuses:
                            yield status
                            if self._records.current_document(self._records.record(environment)) != shown:
                                break
                finally:
                    self._listened.discard(changes.notify)
                    telling.cancel()

    def refresh(self) -> None:
        for tell in self._listened:
            tell()

    async def _looked(self, context: EnvironmentContext, environment: str) -> EnvironmentStatus:
        return await live_status(context, self._records.record(environment))

    def _told(self, before: EnvironmentStatus) -> EnvironmentStatus:
        """The status with the newest state of a live run from the database."""
        record = self._records.record(before.environment)
        return replace(before, status=record.status, paused=record.paused) if record.status in LIVE_RUN else before

    async def _tell_stored(self, environment: str, tell: Callable[[], None]) -> None:
        """Call `tell` when the environment's record or newest run changes in the database, also by another process."""
        version, known = self._records.store.version, self._stored(environment)
        while True:
            await asyncio.sleep(LOOK_PAUSE / 2)
            if self._records.store.version == version:
                continue
            version, found = self._records.store.version, self._stored(environment)
            if found != known:
                tell()
            known = found

    def _stored(self, environment: str) -> object:
        """The environment's record and newest run, to compare."""
        latest = self._records.store.deployments.latest(environment)
        number = self._records.store.lines.last_number(latest.id) if latest else 0
        return self._records.store.environments.get(environment), latest, number

    async def endpoints(self, environment: str) -> builtins.list[EndpointStatus]:
        simulated = self._records.status(self._records.record(environment)).simulated
        return [
            EndpointStatus(**asdict(record), simulated=simulated)
            for record in self._records.store.endpoints.list(environment)
        ]
