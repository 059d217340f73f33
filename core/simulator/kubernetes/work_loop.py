"""Collects changes for a moment, then processes them one after another."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable, Sequence
from contextlib import closing

from core.simulator.kubernetes.history import Event
from core.simulator.kubernetes.objects import ApiError, Objects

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


async def follow(
    objects: Objects, resources: Sequence[str], check_all: Callable[[], None], handle: Callable[[list[Event]], None]
) -> None:
    """Handle the changes of resources until cancelled; all objects are checked at first, and after falling behind."""
    while True:
        with closing(objects.subscribe(*resources)) as subscription:
            try:
                check_all()
                while True:
                    handle(await subscription.batch())
            except ApiError as error:
                if error.status != 410:
                    raise


async def cancel_tasks(tasks: Sequence[asyncio.Task[None]]) -> None:
    for task in tasks:
        task.cancel()
    await asyncio.gather(*tasks, return_exceptions=True)
