"""Updates of the statuses, and batches of streams."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable

import pytest

from core.api.status import EnvironmentStatus
from core.support.errors import Trouble
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import NOON, landscape
from tui.state.feeds import Feeds
from tui.state.shared import SharedState
from tui.state.statuses import EnvironmentStatuses
from tui.widgets.batches import BATCH_LIMIT, batches


async def until(holds: Callable[[], bool]) -> None:
    async with asyncio.timeout(20):
        while not holds():
            await asyncio.sleep(0)


async def test_a_failed_connection_is_reported_until_a_retry_succeeds() -> None:
    fake, statuses, notices = landscape(), EnvironmentStatuses(), list[str]()
    fake.failures["connect"] = Trouble("no database", where="/data", fix="make it readable")
    shared = SharedState(clock=lambda: NOON)
    feeds = Feeds(fake.connect, shared, statuses, lambda: None, notices.append, withdraw=notices.remove)
    task = asyncio.create_task(feeds.run())
    await until(lambda: notices == ["/data: no database – make it readable"])
    fake.failures.clear()
    feeds.retry()
    await until(lambda: len(statuses) == 3)
    assert notices == []
    task.cancel()


async def test_a_recurring_error_of_the_list_is_reported_once() -> None:
    fake, notices = landscape(), list[str]()
    fake.failures["environments"] = Trouble("locked")
    feeds = Feeds(fake.connect, SharedState(), EnvironmentStatuses(), lambda: None, notices.append)
    task = asyncio.create_task(feeds.run())
    await until(lambda: len(fake.called("environments")) == 1)
    feeds.retry()
    await until(lambda: len(fake.called("environments")) == 2)
    assert notices == ["locked"]
    task.cancel()


async def test_each_listing_updates_the_screen_because_ages_grow() -> None:
    fake, listings_at_update = landscape(), list[int]()

    def changed() -> None:
        listings_at_update.append(len(fake.called("environments")))

    feeds = Feeds(fake.connect, SharedState(), EnvironmentStatuses(), changed, lambda _: None)
    task = asyncio.create_task(feeds.run())
    await until(lambda: 1 in listings_at_update)
    feeds.retry()
    await until(lambda: 2 in listings_at_update)
    task.cancel()


async def test_all_watches_end_with_the_feeds() -> None:
    fake = landscape()
    feeds = Feeds(fake.connect, SharedState(), EnvironmentStatuses(), lambda: None, lambda _: None)
    before = asyncio.all_tasks()
    task = asyncio.create_task(feeds.run())
    await until(lambda: len(fake.called("changes")) == 3)
    task.cancel()
    await asyncio.gather(task, return_exceptions=True)
    assert asyncio.all_tasks() == before


async def test_a_watch_cancelled_elsewhere_is_retried() -> None:
    class Closing(FakeBackend):
        """The first stream ends as if its connection was closed."""

        async def follow(self, environment: str) -> AsyncIterator[EnvironmentStatus]:
            if len(self.called("changes")) < len(self.statuses):
                self._call("changes", environment)
                raise asyncio.CancelledError
            async for status in super().follow(environment):
                yield status

    statuses, fake = EnvironmentStatuses(), landscape()
    closing = Closing(statuses=fake.statuses)
    feeds = Feeds(closing.connect, SharedState(clock=lambda: NOON), statuses, lambda: None, lambda _: None)
    task = asyncio.create_task(feeds.run())
    await until(lambda: len(statuses) == 3 and all(branch.stale_since is not None for branch in statuses))
    feeds.retry()
    assert closing.called("refresh"), "running watches are refreshed as well"
    await until(lambda: all(branch.live and branch.stale_since is None for branch in statuses))
    task.cancel()


async def numbers(count: int, error: Exception | None = None) -> AsyncIterator[int]:
    for number in range(count):
        yield number
    if error is not None:
        raise error


async def test_batches_keep_all_items_in_order_and_stay_within_the_limit() -> None:
    all_batches = [batch async for batch in batches(numbers(2500), interval=0)]
    assert [number for batch in all_batches for number in batch] == list(range(2500))
    assert max(len(batch) for batch in all_batches) <= BATCH_LIMIT


async def test_batches_deliver_all_items_before_the_error_of_the_source() -> None:
    received: list[int] = []
    with pytest.raises(Trouble, match="broken"):
        async for batch in batches(numbers(3, Trouble("broken")), interval=0):
            received += batch
    assert received == [0, 1, 2]


async def test_a_source_that_is_faster_than_the_screen_waits() -> None:
    taken = 0

    async def endless() -> AsyncIterator[int]:
        nonlocal taken
        while True:
            yield taken
            taken += 1

    stream = batches(endless(), interval=0)
    first = await anext(stream)
    for _ in range(50):
        await asyncio.sleep(0)
    assert taken <= len(first) + 2 * BATCH_LIMIT + 1
    await stream.aclose()


async def test_an_abandoned_source_is_closed_immediately() -> None:
    closed = False

    async def endless() -> AsyncIterator[int]:
        nonlocal closed
        try:
            while True:
                yield 1
        finally:
            closed = True

    stream = batches(endless(), interval=0)
    await anext(stream)
    await stream.aclose()
    assert closed
