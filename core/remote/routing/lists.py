"""The parts that list what the home and the server have, together."""

from __future__ import annotations

import asyncio
import builtins
import time
from collections.abc import Awaitable, Callable, Iterable, Sequence
from dataclasses import replace
from typing import Generic, TypeVar

from core.api.access import Identity
from core.api.home.environments import EnvironmentsApi
from core.api.objects import ClusterRef
from core.api.operations import JournalEntry, JournalQuery, Result
from core.api.status import EnvironmentStatus
from core.model.schema.guardrails import Guardrail, Guardrails, matches
from core.operations.connections import ClusterClient, ClusterConnections
from core.operations.home import GuardState, JournalWriter, NewEntry
from core.remote.parts.environments import Overview, ServerEnvironments
from core.remote.routing.places import Places, Router
from core.support.errors import Trouble

T = TypeVar("T")

_WAIT_SECONDS = 3.0
"""The seconds that a console waits for the server. After one timeout, it stops waiting until the server answers."""

_JOURNAL_SECONDS = 5
"""How often a timeline reads the server's journal."""

_ON_SERVER = 0
"""The id of an entry that the server writes itself."""


class LastAnswer(Generic[T]):
    """Caches an answer of the server; concurrent callers share one request.

    A console passes a `stand_in`. While the server is slow or unreachable, it gets that or, later, the last answer, and
    `trouble` says why. A command passes none, because it would take stale data for the truth.
    """

    def __init__(self, ask: Callable[[], Awaitable[T]], stand_in: T | None) -> None:
        self._ask, self._answer, self._stands_in = ask, stand_in, stand_in is not None
        self._asking: asyncio.Task[T | Trouble] | None = None
        self.trouble = ""

    async def fresh(self) -> T:
        """Wait for a current answer from the server. Raises the error if there is none."""
        if isinstance(answer := await asyncio.shield(self._request()), Trouble):
            raise answer
        return answer

    async def read(self) -> T:
        if self._answer is None or not self._stands_in:
            return await self.fresh()
        await asyncio.wait([asking := self._request()], timeout=0.05 if self.trouble else _WAIT_SECONDS)
        if asking.done():
            asking.result()
        else:
            self.trouble = self.trouble or "the server is slow to answer"
        return self._answer

    def _request(self) -> asyncio.Task[T | Trouble]:
        if self._asking is None or self._asking.done():
            self._asking = asyncio.create_task(self._update())
        return self._asking

    async def _update(self) -> T | Trouble:
        try:
            self._answer, self.trouble = await self._ask(), ""
        except Trouble as trouble:
            self.trouble = str(trouble)
            return trouble
        return self._answer

    def close(self) -> None:
        if self._asking is not None:
            self._asking.cancel()


class AllEnvironments:
    """Implements `EnvironmentsApi`."""

    def __init__(
        self,
        router: Router,
        local: EnvironmentsApi,
        remote: ServerEnvironments,
        listed: LastAnswer[builtins.list[EnvironmentStatus]],
    ) -> None:
        self._local, self._remote, self._listed = local, remote, listed
        self._hidden: builtins.list[str] = []
        self.get = router.call(local.get, remote.get)
        self.status = router.call(local.status, remote.status)
        self.endpoints = router.call(local.endpoints, router.from_table("environments.endpoints"))
        self.changes = router.stream(local.changes, remote.changes)

    async def list(self) -> builtins.list[EnvironmentStatus]:
        local, remote = await asyncio.gather(self._local.list(), self._listed.read())
        statuses = {status.environment: status for status in (*remote, *local)}
        self._hidden = [status.environment for status in remote if not statuses[status.environment].server]
        return [statuses[name] for name in sorted(statuses)]

    def troubles(self) -> Sequence[str]:
        hidden = (f"the server has an environment {name}, too: this home's own is used" for name in self._hidden)
        return [*filter(None, [self._listed.trouble]), *hidden]

    def refresh(self) -> None:
        self._local.refresh()
        self._remote.refresh()


class AllConnections:
    """Implements `ClusterConnections` for the clusters of all environments."""

    def __init__(
        self,
        places: Places,
        local: Callable[[], ClusterConnections],
        remote: ClusterConnections,
        listed: Callable[[], Awaitable[Sequence[ClusterRef]]],
    ) -> None:
        self._places, self._remote, self._listed = places, remote, listed
        self._open_local = local
        self._local: ClusterConnections | None = None

    async def clusters(self) -> Sequence[ClusterRef]:
        names = await self._places.names()
        local = await self._opened().clusters() if names else []
        return [*local, *(ref for ref in await self._listed() if ref.environment not in names)]

    async def client(self, ref: ClusterRef) -> ClusterClient:
        return await (self._opened() if await self._places.is_local(ref.environment) else self._remote).client(ref)

    async def close(self) -> None:
        await self._remote.close()
        if self._local is not None:
            await self._local.close()

    def _opened(self) -> ClusterConnections:
        self._local = self._local or self._open_local()
        return self._local


class AllGuards:
    """Implements `GuardState`: the user's guardrails apply everywhere, the server's to its environments.

    The queries of a console's refresh read the overview first, so that they share one request.
    """

    def __init__(
        self, places: Places, local: GuardState, remote: ServerEnvironments, overview: LastAnswer[Overview]
    ) -> None:
        self._places, self._local, self._remote, self._overview = places, local, remote, overview

    async def read_only(self) -> frozenset[str]:
        return await self._remote_read_only(await self._overview.read()) | await self._local.read_only()

    async def read_only_among(self, places: Iterable[str]) -> frozenset[str]:
        wanted = frozenset(places)
        remote = wanted & await self._remote_read_only(await self._overview_for(wanted))
        return remote | await self._local.read_only_among(wanted)

    async def _remote_read_only(self, overview: Overview) -> frozenset[str]:
        return frozenset(overview.read_only) - {*await self._places.names()}

    async def _overview_for(self, places: Iterable[str]) -> Overview:
        """A fresh overview from the server if one of the places is there, else an empty one.

        An action never relies on stale data, and an action in the home does not wait for the server.
        """
        is_remote = any([not await self._places.is_local(place) for place in places])
        return await self._overview.fresh() if is_remote else Overview()

    async def set_read_only(self, place: str, on: bool) -> None:
        await (self._local if await self._places.is_local(place) else self._remote).set_read_only(place, on)

    async def guardrails(self) -> Guardrails:
        return await self._joined(await self._overview.read())

    async def guardrails_in(self, places: Iterable[str]) -> Guardrails:
        """The guardrails that apply to these places, with a `problem` if the server cannot read its own.

        In that case any of them could be missing.
        """
        overview = await self._overview_for(places)
        rails = await self._joined(overview)
        return replace(rails, problem=rails.problem or overview.guardrails.problem)

    async def _joined(self, overview: Overview) -> Guardrails:
        local = await self._local.guardrails()
        remote = {*overview.environments} - {*await self._places.names()}
        rules = (rule for rule in overview.guardrails.rules for rule in _within(rule, remote))
        return replace(local, rules=(*local.rules, *rules))

    async def identity(self) -> Identity | None:
        return (await self._overview.read()).identity

    async def status(self, place: str) -> EnvironmentStatus:
        if await self._places.is_local(place):
            return await self._local.status(place)
        return await self._remote.guard_status(place)


def _within(rule: Guardrail, environments: set[str]) -> list[Guardrail]:
    """The rule for these environments alone; none if it is about none of them."""
    places = [pattern.partition("/") for pattern in rule.clusters or ("*",)]
    clusters = [
        f"{name}{slash}{rest}"
        for name in sorted(environments)
        for pattern, slash, rest in places
        if matches([pattern], [name])
    ]
    return [replace(rule, clusters=tuple(clusters))] if clusters else []


class AllJournals:
    """Implements `JournalWriter`. What is done in a server's cluster is recorded there, by its proxy."""

    def __init__(self, places: Places, local: JournalWriter, remote: ServerEnvironments) -> None:
        self._places, self._local, self._remote = places, local, remote

    async def find(self, query: JournalQuery) -> Sequence[JournalEntry]:
        local = await self._local.find(query)
        if query.environment and await self._places.is_local(query.environment):
            return local
        remote = await self._remote.journal(query)
        # A move copies the entries.
        copied = {(entry.started, entry.action) for entry in remote}
        entries = sorted(
            (*remote, *(entry for entry in local if (entry.started, entry.action) not in copied)),
            key=lambda entry: -entry.started,
        )
        return entries[: query.most] if query.most >= 0 else entries

    async def begin(self, entry: NewEntry) -> int:
        return await self._local.begin(entry) if await self._places.is_local(entry.environment) else _ON_SERVER

    async def end(self, entry_id: int, result: Result, text: str, error: str) -> None:
        if entry_id != _ON_SERVER:
            await self._local.end(entry_id, result, text, error)

    async def version(self) -> object:
        return await self._local.version(), time.monotonic() // _JOURNAL_SECONDS
