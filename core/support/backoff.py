"""Increasing delays between checks or attempts."""

from __future__ import annotations

import asyncio

INITIAL_DELAY = 0.05
MAX_DELAY = 0.5
_FACTOR = 1.6


class Backoff:
    """Delays that grow from `initial` to `maximum` seconds, so that short waits end early and long ones poll little."""

    def __init__(self, initial: float = INITIAL_DELAY, maximum: float = MAX_DELAY, factor: float = _FACTOR) -> None:
        self._initial = self._next = initial
        self._maximum = maximum
        self._factor = factor

    def take(self) -> float:
        """The next delay in seconds."""
        delay, self._next = self._next, min(self._maximum, self._next * self._factor)
        return delay

    def restart(self) -> None:
        """Start again with the first delay."""
        self._next = self._initial

    async def wait(self) -> None:
        """Sleep for the next delay."""
        await asyncio.sleep(self.take())
