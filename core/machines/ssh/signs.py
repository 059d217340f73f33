"""The signs of life that a connection has had from its machine."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncGenerator, Awaitable
from contextlib import asynccontextmanager
from dataclasses import dataclass
from typing import TypeVar

Result = TypeVar("Result")


@dataclass(slots=True)
class Signs:
    """`count` grows when the machine takes a connection or a command; `jump` are the signs of its jump host.

    While `is_queued`, the machine has not been asked yet.
    """

    jump: Signs | None = None
    count: int = 0
    is_queued: bool = False

    def hear(self) -> None:
        self.count += 1

    async def after(self, wait: Awaitable[Result]) -> Result:
        """Count as queued during this wait."""
        self.is_queued = True
        try:
            return await wait
        finally:
            self.is_queued = False

    @asynccontextmanager
    async def turn_at(self, turns: asyncio.Semaphore) -> AsyncGenerator[None, None]:
        """Hold one of the turns, and count as queued until then."""
        await self.after(turns.acquire())
        try:
            yield
        finally:
            turns.release()
