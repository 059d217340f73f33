"""A listener that is cancelled while it opens."""

from __future__ import annotations

import asyncio
import socket

import pytest

from core.support.listeners import open_listener
from core.support.loopback import LOOPBACK


@pytest.mark.parametrize("turns", range(1, 10))
async def test_a_cancellation_at_any_moment_leaves_the_port_free(turns: int) -> None:
    with socket.create_server((LOOPBACK, 0)) as probe:
        address = probe.getsockname()
    opening = asyncio.create_task(open_listener(asyncio.start_server(lambda *_: None, *address)))
    for _ in range(turns):
        await asyncio.sleep(0)
    if opening.cancel():
        with pytest.raises(asyncio.CancelledError):
            await opening
    else:
        opening.result().close()
    socket.create_server(address).close()


async def test_a_port_in_use_is_reported() -> None:
    with socket.create_server((LOOPBACK, 0)) as other, pytest.raises(OSError, match="address already in use"):
        await open_listener(asyncio.start_server(lambda *_: None, *other.getsockname()))
