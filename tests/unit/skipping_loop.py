"""Runs work under a deadline on an event loop that skips all waiting."""

from __future__ import annotations

import asyncio
import selectors
from collections.abc import Callable, Coroutine
from typing import Any

from core.support.deadlines import Deadline


class _SkippingSelector(selectors.DefaultSelector):
    now = 0.0

    def select(self, timeout: float | None = None) -> list[tuple[selectors.SelectorKey, int]]:
        assert timeout is not None, "it would wait for ever"
        self.now += timeout
        return super().select(0)


def ending(work: Callable[[], Coroutine[Any, Any, object]]) -> tuple[str, int]:
    """How and when work ends within a deadline of 60 s, on a loop that skips all waiting."""
    selector = _SkippingSelector()

    class Loop(asyncio.SelectorEventLoop):
        def time(self) -> float:
            return selector.now

    async def main() -> str:
        try:
            async with Deadline(60):
                await work()
        except TimeoutError:
            return "expired"
        return "done"

    loop = Loop(selector)
    try:
        return loop.run_until_complete(main()), round(selector.now)
    finally:
        loop.close()
