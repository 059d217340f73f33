"""The queue of asyncio's loop is where the console expects it."""

from __future__ import annotations

import asyncio

from tui.terminal.asyncio_internals import has_ready_callbacks


async def test_a_scheduled_callback_is_ready_and_a_timer_is_not() -> None:
    loop = asyncio.get_running_loop()
    timer = loop.call_later(3600, list)
    await asyncio.sleep(0)
    assert not has_ready_callbacks()
    loop.call_soon(timer.cancel)
    assert has_ready_callbacks()
