"""Collects changes for a moment, then processes them one after another."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable

DEBOUNCE_SECONDS = 0.005
"""Seconds over which changes are collected."""

RETRY = 0.2
"""Seconds until the next attempt while the API is unavailable."""

_BATCH_SIZE = 20
"""The number of work items before the loop yields to other tasks."""


async def run_work_loop(
    wake: asyncio.Event, usable: Callable[[], bool], pending: Callable[[], Iterable[Callable[[], None]]]
) -> None:
    """Process everything `pending` after each `wake`, forever; pause while the API is not `usable`."""
    while True:
        await wake.wait()
        await asyncio.sleep(DEBOUNCE_SECONDS)
        if not usable():
            await asyncio.sleep(RETRY)
            continue
        wake.clear()
        for number, work in enumerate(pending(), start=1):
            work()
            if number % _BATCH_SIZE == 0:
                await asyncio.sleep(0)
