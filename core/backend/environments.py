"""Environments, their status and their endpoints."""

from __future__ import annotations

import asyncio
import builtins
from collections.abc import AsyncGenerator, AsyncIterator, Callable, Sequence
from contextlib import aclosing
from dataclasses import asdict, replace
from functools import cached_property, partial
from typing import TYPE_CHECKING

from core.api.status import LIVE_RUN, EndpointStatus, EnvironmentStatus
from core.store.store import Store

if TYPE_CHECKING:
    from core.backend.records import Records
    from core.environment.context import EnvironmentContext
    from core.environment.http_checks.rate_limits import RateLimit

POLL_SECONDS = 2.0
"""Seconds between two status updates."""


class Environments:
    """Implements `EnvironmentsApi`; while the home has no environment, `list` imports nothing that builds one."""

    def __init__(self, store: Store, open_records: Callable[[], Records]) -> None:
        self._store = store
        self._open_records = open_records
        self._refreshers: set[Callable[[], object]] = set()
        self._paces: dict[str, RateLimit] = {}

    @cached_property
    def _records(self) -> Records:
        return self._open_records()

    async def list(self) -> builtins.list[EnvironmentStatus]:
        return [await self.get(record.name) for record in self._store.environments.list()]

    async def get(self, environment: str) -> EnvironmentStatus:
        return self._records.status(self._records.record(environment))

    async def status(self, environment: str) -> EnvironmentStatus:
        record = self._records.record(environment)
        document = self._records.current_document(record)
        if document is None:
            return self._records.status(record)
        async with self._records.context(document) as context:
            return await self._probe(context)

    async def endpoints(self, environment: str) -> builtins.list[EndpointStatus]:
        simulated = (await self.get(environment)).simulated
        return [
            EndpointStatus(**asdict(record), simulated=simulated) for record in self._store.endpoints.list(environment)
        ]

    async def changes(self, environment: str, *, whole_checks: bool = False) -> AsyncIterator[EnvironmentStatus]:
        """With `whole_checks`, as alarms need them, an application may get several requests at once."""
        from core.environment.http_checks.rate_limits import OneAtATime, WholeChecks

        # A watch that is opened again must not begin with a request.
        pace = WholeChecks() if whole_checks else self._paces.setdefault(environment, OneAtATime())
        while True:
            record = self._records.record(environment)
            document = self._records.current_document(record)
            if document is None:
                yield self._records.status(record)
                await asyncio.sleep(POLL_SECONDS)
                continue
            # The watches must end before the connections that they read from.
            async with self._records.context(document) as context, aclosing(self._watch(context, pace)) as statuses:
                async for status in statuses:
                    yield status
                    if self._records.current_document(self._records.record(environment)) != document:
                        break

    def troubles(self) -> Sequence[str]:
        """A home lists all of its environments, or raises."""
        return ()

    def refresh(self) -> None:
        # A copy, because this is called from the front end's thread.
        for refresh in tuple(self._refreshers):
            refresh()

    async def _watch(self, context: EnvironmentContext, pace: RateLimit) -> AsyncGenerator[EnvironmentStatus, None]:
        from core.environment.status.watcher import StatusWatcher

        watcher = StatusWatcher(context)
        polling = asyncio.create_task(self._poll_store(context.name, watcher.notify))
        refresh = partial(asyncio.get_running_loop().call_soon_threadsafe, watcher.notify)
        self._refreshers.add(refresh)
        probe = partial(self._probe, context, pace)
        try:
            async with aclosing(watcher.statuses(probe, self._with_run_state)) as statuses:
                async for status in statuses:
                    yield status
        finally:
            self._refreshers.discard(refresh)
            polling.cancel()

    async def _probe(self, context: EnvironmentContext, pace: RateLimit | None = None) -> EnvironmentStatus:
        from core.environment.status.summary import live_status

        return await live_status(context, self._records.record(context.name), pace)

    def _with_run_state(self, status: EnvironmentStatus) -> EnvironmentStatus:
        """The status with the newest state of a live run from the database."""
        record = self._records.record(status.environment)
        return replace(status, status=record.status, paused=record.paused) if record.status in LIVE_RUN else status

    async def _poll_store(self, environment: str, notify: Callable[[], None]) -> None:
        """Call `notify` when the environment's record or newest run changes, also by another process."""
        version, previous = self._store.version, self._stored_state(environment)
        while True:
            await asyncio.sleep(POLL_SECONDS / 2)
            if self._store.version == version:
                continue
            version, current = self._store.version, self._stored_state(environment)
            if current != previous:
                notify()
            previous = current

    def _stored_state(self, environment: str) -> object:
        """The environment's record and newest run, to compare."""
        latest = self._store.deployments.latest(environment)
        number = self._store.lines.last_number(latest.id) if latest else 0
        return self._store.environments.get(environment), latest, number
