"""Open streams: their number is limited, and each ends when its token does, or when its caller's role changes."""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import AsyncIterator, Awaitable, Iterable
from contextlib import asynccontextmanager
from dataclasses import dataclass

from core.api.team.errors import LoginRequired, NotAllowed, TooMany
from core.server import limits
from core.server.access.callers import Caller, caller_of
from core.server.service import Service
from core.support.errors import Trouble, Unreachable


@dataclass(eq=False, slots=True)
class _Stream:
    caller: Caller
    environment: str | None
    timeout: asyncio.Timeout
    reason: Trouble | None = None

    def end(self, reason: Trouble) -> None:
        if self.reason is None:
            self.reason = reason
            self.timeout.reschedule(0)

    def rights_of(self, caller: Caller) -> object:
        if self.environment is None:
            return caller.identity.administrator, caller.identity.permissions
        return caller.knows(self.environment), caller.role_in(self.environment)


class Streams:
    """All streams of a server."""

    def __init__(self, service: Service) -> None:
        self._service = service
        self._open: set[_Stream] = set()
        self._counts: Counter[int] = Counter()

    def __len__(self) -> int:
        return len(self._open)

    @asynccontextmanager
    async def guard(self, caller: Caller, environment: str | None) -> AsyncIterator[None]:
        """Interrupt the block once the caller's rights in the environment, or without one anywhere, have changed.

        Raises:
            TooMany: at once. LoginRequired, NotAllowed, Unreachable: why the block was interrupted.
        """
        if self._counts[caller.token] >= limits.STREAMS_OF_TOKEN or len(self._open) >= limits.STREAMS:
            raise TooMany(f"at most {limits.STREAMS_OF_TOKEN} streams of one token, and {limits.STREAMS} in all")
        stream = _Stream(caller, environment, asyncio.timeout(None))
        self._open.add(stream)
        self._counts[caller.token] += 1
        try:
            async with stream.timeout:
                yield
        except TimeoutError as error:
            raise stream.reason or error from None
        finally:
            self._open.discard(stream)
            self._counts -= Counter([caller.token])

    async def check(self) -> None:
        """End the streams that would not be opened again."""
        streams = list(self._open)
        callers = await self._service.call(self._callers, {stream.caller.token for stream in streams})
        for stream in self._open.intersection(streams):
            caller = callers[stream.caller.token]
            if isinstance(caller, LoginRequired):
                stream.end(LoginRequired(caller.what, fix=caller.fix))
            elif stream.rights_of(caller) != stream.rights_of(stream.caller):
                stream.end(NotAllowed("your role has changed"))

    def end_all(self) -> None:
        for stream in self._open:
            stream.end(Unreachable("the server is stopping"))

    def _callers(self, tokens: Iterable[int]) -> dict[int, Caller | LoginRequired]:
        return {token: self._caller(token) for token in tokens}

    def _caller(self, token: int) -> Caller | LoginRequired:
        try:
            return caller_of(self._service.state.tokens.get(token), self._service.settings)
        except LoginRequired as refusal:
            return refusal


async def first_of(*awaitables: Awaitable[object]) -> None:
    """Wait until one awaitable ends, cancel the others, and raise its error."""
    tasks = [asyncio.ensure_future(awaitable) for awaitable in awaitables]
    try:
        ended, _ = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)
    for task in ended:
        task.result()
