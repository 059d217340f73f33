"""Simultaneous callers share one request."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence

import pytest

from core.support.shared_requests import BatchedRequests, SharedRequest


class Server:
    """Counts requests; each one returns when `go` is set."""

    def __init__(self) -> None:
        self.count = 0
        self.go = asyncio.Event()

    async def __call__(self) -> int:
        self.count += 1
        number = self.count
        await self.go.wait()
        if number == 3:
            raise ValueError("the third fails")
        return number


async def test_later_callers_share_the_next_request() -> None:
    server = Server()
    together = SharedRequest(server)
    early = [asyncio.create_task(together.answer()) for _ in range(5)]
    while not server.count:
        await asyncio.sleep(0)
    late = [asyncio.create_task(together.answer()) for _ in range(5)]
    await asyncio.sleep(0)
    server.go.set()
    assert await asyncio.gather(*early, *late) == [1] * 5 + [2] * 5


async def test_a_failure_only_affects_callers_of_the_same_request() -> None:
    server = Server()
    server.go.set()
    together = SharedRequest(server)
    assert [await together.answer(), await together.answer()] == [1, 2]
    with pytest.raises(ValueError, match="the third"):
        await together.answer()
    assert await together.answer() == 4


async def test_a_cancelled_caller_does_not_affect_the_others() -> None:
    server = Server()
    together = SharedRequest(server)
    first, second = (asyncio.create_task(together.answer()) for _ in range(2))
    while not server.count:
        await asyncio.sleep(0)
    first.cancel()
    server.go.set()
    assert await second == 1


async def test_a_request_contains_the_questions_of_all_its_callers() -> None:
    sent: list[list[str]] = []
    go = asyncio.Event()

    async def ask(questions: Sequence[str]) -> str:
        sent.append(list(questions))
        await go.wait()
        return "".join(questions)

    collected = BatchedRequests(ask)
    early = [asyncio.create_task(collected.answer(question)) for question in "ab"]
    while not sent:
        await asyncio.sleep(0)
    late = [asyncio.create_task(collected.answer(question)) for question in "cd"]
    await asyncio.sleep(0)
    go.set()
    assert await asyncio.gather(*early, *late) == ["ab", "ab", "cd", "cd"]
    assert sent == [["a", "b"], ["c", "d"]]


async def test_an_abandoned_request_is_cancelled() -> None:
    ended: list[str] = []
    server = Server()

    async def ask() -> int:
        try:
            return await server()
        finally:
            ended.append("over")

    together = SharedRequest(ask)
    running = asyncio.create_task(together.answer())
    while not server.count:
        await asyncio.sleep(0)
    waiting = asyncio.create_task(together.answer())
    await asyncio.sleep(0)
    for task in (waiting, running):
        task.cancel()
    await asyncio.wait([running, waiting])
    async with asyncio.timeout(20):
        while not ended:
            await asyncio.sleep(0)
    server.go.set()
    assert await together.answer() == 2
    assert ended == ["over", "over"]
