"""Tells a silent machine from a slow one within seconds.

However slow a machine is, its kernel takes a connection within one round trip. So one that has given no sign of life
long after the others is silent, and one that has given a sign gets all the time that its caller has.
"""

from __future__ import annotations

import asyncio
import errno
from collections.abc import Coroutine
from typing import Any, TypeVar

from core.machines.ssh.connection import Connection
from core.support.errors import Trouble, Unreachable

Result = TypeVar("Result")

PATIENCE = 1.5
"""Seconds beyond twice what the others needed. A lost first packet is repeated after one (RFC 6298, section 2)."""

PATIENCE_ALONE = 5.0
"""Seconds while no machine has given a sign, so that nothing is known about the line."""

_DOUBT = 0.25
"""Seconds after which a second connection is tried: an open one is answered by sshd, which a busy machine lets wait."""

_TICK = 0.05
"""Time is counted in ticks, so that it stands still while this process is too busy to hear anything."""

_NO_ROUTE = (errno.EHOSTUNREACH, errno.ENETUNREACH, errno.EHOSTDOWN)


class Silent(Unreachable):
    """No packet came from a machine."""


class RollCall:
    """One round of requests to machines, in which the others' answers say how long each has for its first sign."""

    def __init__(self) -> None:
        self._slowest: float | None = None

    async def answer(self, connection: Connection, request: Coroutine[Any, Any, Result]) -> Result:
        """The result of a request over this connection. Raises `Silent` if its machine gives no sign of life."""
        listener, work = _Listener(connection), asyncio.create_task(request)
        try:
            await self._wait_for_sign(listener, work)
            return await work
        except Unreachable as error:
            if isinstance(error, Silent) or _has_no_route(error):
                await connection.close(timeout=0)
                raise Silent(error.what, where=connection.name) from error
            raise
        finally:
            work.cancel()
            await asyncio.gather(work, listener.close(), return_exceptions=True)

    async def _wait_for_sign(self, listener: _Listener, work: asyncio.Task[Any]) -> None:
        waited = 0.0
        while not (listener.has_heard or work.done()):
            if waited > (PATIENCE_ALONE if self._slowest is None else PATIENCE + 2 * self._slowest):
                raise Silent("it does not answer")
            if waited > _DOUBT:
                listener.try_second_connection()
            await asyncio.wait([work], timeout=_TICK)
            waited += _TICK if listener.has_asked else 0
        if listener.has_heard:
            self._slowest = max(self._slowest or 0, waited)


class _Listener:
    """The signs of one machine from now on."""

    def __init__(self, connection: Connection) -> None:
        self._connection, self._signs = connection, connection.signs
        self._before, self._jump_before = self._signs.count, self._signs.jump.count if self._signs.jump else 0
        self._spare = connection.spare()
        self._login: asyncio.Task[None] | None = None

    @property
    def has_heard(self) -> bool:
        return self._signs.count > self._before or bool(self._spare and self._spare.signs.count)

    @property
    def has_asked(self) -> bool:
        """False in a queue, unless that is behind a jump host which is silent itself."""
        jump = self._signs.jump
        return not self._signs.is_queued or (jump is not None and jump.count == self._jump_before)

    def try_second_connection(self) -> None:
        if self._spare is not None and self._login is None:
            self._login = asyncio.create_task(_log_in(self._spare))

    async def close(self) -> None:
        if self._spare is not None and self._login is not None:
            self._login.cancel()
            await asyncio.wait([self._login])
            await self._spare.close()


async def _log_in(connection: Connection) -> None:
    """A whole login, because sshd holds connections without one against their source (`PerSourcePenalties`)."""
    try:
        await connection.run("true")
    except Trouble as trouble:
        # Only whether the machine is there matters here, and a closed port shows that, too.
        if isinstance(trouble.__cause__, ConnectionRefusedError):
            connection.signs.hear()


def _has_no_route(error: Unreachable) -> bool:
    return isinstance(error.__cause__, OSError) and error.__cause__.errno in _NO_ROUTE
