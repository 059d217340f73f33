"""The parts of a running server, and its background loops."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from functools import partial

from core.api.status import EnvironmentStatus
from core.backend.access.environment_access import EnvironmentAccess
from core.backend.access.stored_connections import StoredConnections
from core.backend.machines.service import Machines
from core.backend.worker import Worker
from core.server.access.identity_tokens import Issuers
from core.server.host import keep_reserve
from core.server.incidents import Incidents
from core.server.muting import PAUSE, Muting
from core.server.proxy.upstreams import Upstreams
from core.server.repairs import Repairs
from core.server.service import Service
from core.server.statuses import Statuses
from core.server.tasks.scheduler import Scheduler
from core.server.tls import Certificate
from core.server.upkeep import Backups, begin_night
from core.server.web.streams import Streams
from core.server.webhook import Deliveries
from core.support.errors import Trouble

_log = logging.getLogger(__name__)


class Parts:
    """What requests share; connections to machines and clusters are open once for all callers."""

    def __init__(self, service: Service, worker: Worker) -> None:
        self.service, self.worker = service, worker
        self.access = worker.host(EnvironmentAccess(service.store))
        self.machines = worker.host(Machines(service.store, self.access))
        self.administrators = StoredConnections(self.access)
        self.upstreams = Upstreams(service, self.administrators)
        self.streams = Streams(service)
        self.statuses = Statuses(service)
        self.issuers = Issuers()
        self.backups = Backups(service)
        self.muting = Muting(service, self.access)
        self.queue_changed = asyncio.Event()

    async def work(self, certificate: Certificate) -> None:
        """Run the periodic functions until cancelled, each in its own loop, so that none waits for another."""
        service = self.service
        async with asyncio.TaskGroup() as group:
            group.create_task(_repeat(partial(service.call, Scheduler(service).tick), 0.25, self.queue_changed))
            group.create_task(_repeat(self.streams.check, 1))
            group.create_task(_repeat(self.statuses.reconcile, 1))
            group.create_task(_repeat(partial(self._with_statuses, Incidents(service).check), 1))
            group.create_task(_repeat(partial(self._with_statuses, Repairs(service).check), 1))
            group.create_task(_repeat(Deliveries(service).deliver, 1))
            group.create_task(_repeat(self.muting.mark, PAUSE))
            group.create_task(_repeat(self.backups.write_if_due, 1))
            group.create_task(_repeat(partial(service.call, begin_night, service), 1))
            group.create_task(_repeat(partial(service.call, keep_reserve, service.state.directory), 1))
            group.create_task(_repeat(partial(_reload, certificate, service), 1))

    async def _with_statuses(self, check: Callable[[Mapping[str, EnvironmentStatus]], None]) -> None:
        await self.service.call(check, self.statuses.latest())

    async def close(self) -> None:
        await self.statuses.close()
        await self.muting.close()
        await self.upstreams.close()
        await self.administrators.close()
        await self.worker.close()


async def _reload(certificate: Certificate, service: Service) -> None:
    """On the event loop, so that no handshake meets a context that is half loaded."""
    certificate.reload(service.settings)


async def _repeat(function: Callable[[], Awaitable[object]], seconds: float, wake: asyncio.Event | None = None) -> None:
    wake, reported = wake or asyncio.Event(), ""
    while True:
        wake.clear()
        try:
            await function()
            reported = ""
        except Exception as error:
            if str(error) != reported:
                _log.error("%s", error, exc_info=not isinstance(error, Trouble))
            reported = str(error)
        with suppress(TimeoutError):
            async with asyncio.timeout(seconds):
                await wake.wait()
