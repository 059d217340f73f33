"""Combines simultaneous requests into one."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from typing import Generic, TypeVar

Question = TypeVar("Question")
Answer = TypeVar("Answer")


class BatchedRequests(Generic[Question, Answer]):
    """Combines all callers that arrive before a request is sent; later callers share the next request.

    Unlike with a cache, no answer is older than the call. A request is cancelled if no caller waits for it any longer.
    """

    def __init__(self, send: Callable[[Sequence[Question]], Awaitable[Answer]]) -> None:
        self._send = send
        self._running: asyncio.Task[Answer] | None = None
        self._next: _Request[Question, Answer] | None = None

    async def answer(self, question: Question) -> Answer:
        """The answer to a request that includes this question and was sent after the call; raises its exception."""
        if self._next is None:
            self._next = _Request()
            self._next.task = asyncio.create_task(self._send_after(self._next, self._running))
            self._next.task.add_done_callback(ignore_error)
        request = self._next
        request.questions.append(question)
        try:
            # A cancelled caller must not cancel the request of the others.
            return await asyncio.shield(request.task)
        finally:
            self._leave(request)

    def _leave(self, request: _Request[Question, Answer]) -> None:
        request.served += 1
        if request.served == len(request.questions):
            request.task.cancel()
            if self._next is request:
                self._next = None

    async def _send_after(self, request: _Request[Question, Answer], before: asyncio.Task[Answer] | None) -> Answer:
        if before is not None:
            await asyncio.wait([before])
        self._running, self._next = request.task, None
        return await self._send(request.questions)


class _Request(Generic[Question, Answer]):
    """The questions of one request; `served` counts the callers that no longer wait for it."""

    task: asyncio.Task[Answer]

    def __init__(self) -> None:
        self.questions: list[Question] = []
        self.served = 0


class SharedRequest(Generic[Answer]):
    """`BatchedRequests` for a request without questions."""

    def __init__(self, send: Callable[[], Awaitable[Answer]]) -> None:
        self._batches: BatchedRequests[None, Answer] = BatchedRequests(lambda _: send())

    async def answer(self) -> Answer:
        """The answer to a request that was sent after the call; raises its exception."""
        return await self._batches.answer(None)


def ignore_error(task: asyncio.Task[Answer]) -> None:
    """Ignore the error of a request that nobody waits for."""
    if not task.cancelled():
        task.exception()
