"""Calls, streams and context managers on the backend's worker: errors, cancellation and clean-up."""

from __future__ import annotations

import asyncio
import itertools
import threading
from collections.abc import AsyncGenerator, AsyncIterator
from contextlib import aclosing, asynccontextmanager
from pathlib import Path

import pytest

from core.api.operations import JournalQuery
from core.backend.journal import Journal
from core.backend.worker import READ_AHEAD, Worker
from core.operations.home import NewEntry
from core.operations.journaling import recording
from core.store.store import Store


class Part:
    """Notes how far its methods have come."""

    def __init__(self) -> None:
        self.started = threading.Event()
        self.cleaned_up = False
        self.produced = 0

    async def fail(self, error: BaseException) -> None:
        raise error

    async def hang(self) -> None:
        async with self.hold():
            self.started.set()
            await asyncio.Event().wait()

    async def count(self, limit: int | None = None) -> AsyncGenerator[int, None]:
        async with self.hold():
            for number in itertools.islice(itertools.count(), limit):
                self.produced += 1
                yield number
            raise LookupError

    @asynccontextmanager
    async def hold(self) -> AsyncIterator[threading.Thread]:
        try:
            yield threading.current_thread()
        finally:
            await asyncio.sleep(0.01)
            self.cleaned_up = True


@pytest.fixture
async def worker() -> AsyncIterator[Worker]:
    started = Worker()
    yield started
    await started.close()


@pytest.mark.parametrize("error", [LookupError, SystemExit])
async def test_an_error_reaches_the_caller_and_the_worker_goes_on(worker: Worker, error: type[BaseException]) -> None:
    for _ in range(2):
        with pytest.raises(error):
            await worker.host(Part()).fail(error())


async def test_a_cancelled_call_returns_after_its_clean_up(worker: Worker) -> None:
    part = worker.host(Part())
    call = asyncio.create_task(part.hang())
    await asyncio.to_thread(part.started.wait)
    call.cancel()
    with pytest.raises(asyncio.CancelledError):
        await call
    assert part.cleaned_up


async def test_a_stream_delivers_everything_in_order_and_then_its_error(worker: Worker) -> None:
    numbers = []
    with pytest.raises(LookupError):
        async for number in worker.host(Part()).count(500):
            numbers.append(number)
    assert numbers == list(range(500))


async def test_a_stream_waits_for_its_reader_and_is_closed_with_it(worker: Worker) -> None:
    part = worker.host(Part())
    async with aclosing(part.count()) as numbers:
        await anext(numbers)
    assert (part.produced, part.cleaned_up) == (READ_AHEAD + 1, True)


async def test_a_context_is_held_on_the_worker_until_the_block_ends(worker: Worker) -> None:
    part = worker.host(Part())
    async with part.hold() as thread:
        await asyncio.sleep(0.05)
        assert thread is not threading.current_thread() and not part.cleaned_up
    assert part.cleaned_up
    await worker.close()
    assert not thread.is_alive()


async def test_an_entry_that_is_cancelled_while_it_is_written_does_not_stay_running(
    worker: Worker, tmp_path: Path
) -> None:
    async def operate() -> None:
        async with recording(journal, NewEntry("drain")):
            await asyncio.Event().wait()

    with Store(tmp_path) as store:
        journal = worker.host(Journal(store))
        operation = asyncio.create_task(operate())
        await asyncio.sleep(0)
        operation.cancel()
        await asyncio.wait([operation])
        assert [entry.result for entry in await journal.find(JournalQuery())] == ["cancelled"]
