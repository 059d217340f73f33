"""Opens listening sockets so that a cancellation leaves no port in use."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable
from contextlib import suppress
from typing import Protocol, TypeVar


class _Closable(Protocol):
    def close(self) -> None: ...


Listener = TypeVar("Listener", bound=_Closable)


async def open_listener(opening: Awaitable[Listener]) -> Listener:
    """Wait for a listener; a cancellation takes effect when it is open and has been closed again.

    asyncio's `create_server` yields once more after it has begun to listen (base_events.py). If it is cancelled there,
    the socket stays open, and nobody has a reference to it.
    """
    task = asyncio.ensure_future(opening)
    try:
        return await asyncio.shield(task)
    except asyncio.CancelledError:
        with suppress(OSError):
            (await task).close()
        raise
