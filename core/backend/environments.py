"""Environments, their status and their endpoints."""

from __future__ import annotations

import asyncio
import builtins
from collections.abc import AsyncGenerator, AsyncIterator, Callable
from contextlib import aclosing
from dataclasses import asdict, replace
from functools import partial

from core.api.status import LIVE_RUN, EndpointStatus, EnvironmentStatus
from core.backend.records import Records
from core.environment.context import EnvironmentContext
from core.environment.status.summary import declared_status, live_status

POLL_SECONDS = 2.0
"""Seconds between two status updates."""


class Environments:
    """Implements `EnvironmentsApi`."""

    def __init__(self, records: Records) -> None:
        self._records = records
        self._refreshers: set[Callable[[], object]] = set()

    async def list(self) -> builtins.list[EnvironmentStatus]:
        return [await self.get(record.name) for record in self._records.store.environments.list()]

    async def get(self, environment: str) -> EnvironmentStatus:
        return self._records.status(self._records.record(environment))

    async def status(self, environment: str) -> EnvironmentStatus:
        record = self._records.record(environment)
        document = self._records.current_document(record)
        if document is None:
            return declared_status(record, None)
        async with self._records.context(document) as context:
            return await self._probe(context)

    async def endpoints(self, environment: str) -> builtins.list[EndpointStatus]:
        simulated = (await self.get(environment)).simulated
        return [
            EndpointStatus(**asdict(record), simulated=simulated)
            for record in self._records.store.endpoints.list(environment)
        ]

    async def changes(self, environment: str) -> AsyncIterator[EnvironmentStatus]:
        while True:
            record = self._records.record(environment)
            document = self._records.current_document(record)
            if document is None:
                yield declared_status(record, None)
                await asyncio.sleep(POLL_SECONDS)
                continue
            # The watches must end before the connections that they read from.
            async with self._records.context(document) as context, aclosing(self._watch(context)) as statuses:
                async for status in statuses:
                    yield status
                    if self._records.current_document(self._records.record(environment)) != document:
                        break

    def refresh(self) -> None:
        # A copy, because this is called from the front end's thread.
        for refresh in tuple(self._refreshers):
            refresh()

    async def _watch(self, context: EnvironmentContext) -> AsyncGenerator[EnvironmentStatus, None]:
        from core.environment.status.watcher import StatusWatcher

        watcher = StatusWatcher(context)
        polling = asyncio.create_task(self._poll_store(context.name, watcher.notify))
        refresh = partial(asyncio.get_running_loop().call_soon_threadsafe, watcher.notify)
        self._refreshers.add(refresh)
        try:
            async with aclosing(watcher.statuses(partial(self._probe, context), self._with_run_state)) as statuses:
                async for status in statuses:
                    yield status
        finally:
            self._refreshers.discard(refresh)
            polling.cancel()

    async def _probe(self, context: EnvironmentContext) -> EnvironmentStatus:
        return await live_status(context, self._records.record(context.name))

    def _with_run_state(self, status: EnvironmentStatus) -> EnvironmentStatus:
        """The status with the newest state of a live run from the database."""
        record = self._records.record(status.environment)
        return replace(status, status=record.status, paused=record.paused) if record.status in LIVE_RUN else status

    async def _poll_store(self, environment: str, notify: Callable[[], None]) -> None:
        """Call `notify` when the environment's record or newest run changes, also by another process."""
        version, previous = self._records.store.version, self._stored_state(environment)
        while True:
            await asyncio.sleep(POLL_SECONDS / 2)
            if self._records.store.version == version:
                continue
            version, current = self._records.store.version, self._stored_state(environment)
            if current != previous:
                notify()
            previous = current

    def _stored_state(self, environment: str) -> object:
        """The environment's record and newest run, to compare."""
        latest = self._records.store.deployments.latest(environment)
        number = self._records.store.lines.last_number(latest.id) if latest else 0
        return self._records.store.environments.get(environment), latest, number
