"""The environments of a server, with their statuses from one shared stream."""

from __future__ import annotations

import asyncio
import builtins
from collections.abc import AsyncGenerator, Sequence
from contextlib import aclosing, suppress
from dataclasses import asdict, dataclass, field, replace

from core.api.access import Identity
from core.api.operations import JournalEntry, JournalQuery
from core.api.status import EnvironmentStatus
from core.model.schema.guardrails import Guardrails
from core.remote.client import Client, path_of
from core.support.errors import Trouble

_MOST_ENTRIES = 10_000
"""The server's limit."""


@dataclass(frozen=True, slots=True)
class Overview:
    """The names of a server's environments, those that are read-only, its guardrails, and the user's roles."""

    environments: tuple[str, ...] = ()
    read_only: tuple[str, ...] = ()
    guardrails: Guardrails = field(default_factory=Guardrails)
    identity: Identity | None = None


class ServerEnvironments:
    """The calls of `EnvironmentsApi` that are not in the table."""

    def __init__(self, client: Client) -> None:
        self._client = client
        self._readers: dict[asyncio.Queue[EnvironmentStatus | Exception], str] = {}
        self._latest: dict[str, EnvironmentStatus] = {}
        self._stream: asyncio.Task[None] | None = None
        self._refreshing: asyncio.Task[None] | None = None
        # A console follows all environments at once, and would open a connection for each.
        self._checking = asyncio.Semaphore(2)

    async def overview(self) -> Overview:
        return await self._client.get("/overview", Overview)

    async def list(self) -> builtins.list[EnvironmentStatus]:
        return [self._marked(status) for status in await self._client.get("/environments", list[EnvironmentStatus])]

    async def get(self, environment: str) -> EnvironmentStatus:
        return self._marked(await self._client.get(path_of(environment), EnvironmentStatus))

    async def status(self, environment: str) -> EnvironmentStatus:
        return self._marked(await self._client.get(path_of(environment, "status"), EnvironmentStatus))

    async def guard_status(self, environment: str) -> EnvironmentStatus:
        return self._marked(await self._client.get(path_of(environment, "records"), EnvironmentStatus))

    async def set_read_only(self, environment: str, on: bool) -> None:
        await self._client.message("PUT", path_of(environment, "read-only"), {"on": on})

    async def journal(self, query: JournalQuery) -> Sequence[JournalEntry]:
        most = query.most if 0 <= query.most < _MOST_ENTRIES else _MOST_ENTRIES
        return await self._client.get("/journal", list[JournalEntry], **asdict(query) | {"most": most})

    async def changes(self, environment: str) -> AsyncGenerator[EnvironmentStatus]:
        async with self._checking:
            await self.get(environment)
        queue = asyncio.Queue[EnvironmentStatus | Exception](1)
        self._readers[queue] = environment
        if self._stream is None or self._stream.done():
            self._stream = asyncio.create_task(self._read())
        elif environment in self._latest:
            queue.put_nowait(self._latest[environment])
        try:
            while not isinstance(status := await queue.get(), Exception):
                yield status
            raise status
        finally:
            del self._readers[queue]
            if not self._readers and self._stream is not None:
                self._stream.cancel()
                self._stream = None

    def refresh(self) -> None:
        async def ask() -> None:
            # The stream reports a server that is away.
            with suppress(Trouble):
                await self._client.message("POST", "/statuses/refresh")

        if self._readers:
            self._refreshing = asyncio.create_task(ask())

    async def _read(self) -> None:
        self._latest = {}
        try:
            async with aclosing(self._client.events("/statuses")) as events:
                async for event in events:
                    status = self._marked(self._client.decode(event.content, EnvironmentStatus))
                    self._latest[status.environment] = status
                    self._deliver(status, status.environment)
        except Exception as error:
            self._deliver(error)

    def _deliver(self, status: EnvironmentStatus | Exception, environment: str = "") -> None:
        """A reader that is behind gets only the newest."""
        for queue in (queue for queue, name in self._readers.items() if environment in ("", name)):
            if queue.full():
                queue.get_nowait()
            queue.put_nowait(status)

    def _marked(self, status: EnvironmentStatus) -> EnvironmentStatus:
        return replace(status, server=self._client.server.url)
