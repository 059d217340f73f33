"""Reports how far a transfer has come, in the current run's report."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Iterator

from core.agent.common.quantities import size_text
from core.engine.report_context import add_report_line

INTERVAL = 10.0
"""Seconds between two lines; a transfer that ends earlier has none."""


class Meter:
    """Counts the bytes of a transfer; `total` is 0 if unknown, and `remark` returns an addition to each line."""

    def __init__(
        self,
        title: str,
        total: int = 0,
        *,
        done: int = 0,
        remark: Callable[[], str] = str,
        clock: Callable[[], float] = time.monotonic,
    ) -> None:
        self._title, self._total, self._done, self._remark, self._clock = title, total, done, remark, clock
        self._reported = clock(), done

    def add(self, count: int) -> None:
        """Count bytes that have moved."""
        self._done += count
        seconds = self._clock() - self._reported[0]
        if seconds >= INTERVAL:
            rate = (self._done - self._reported[1]) * 8 / 1e6 / seconds
            total = f" of {size_text(self._total)}" if self._total else ""
            add_report_line(f"{self._title}: {size_text(self._done)}{total} at {rate:.1f} Mbit/s{self._remark()}")
            self._reported = self._clock(), self._done

    def counting(self, chunks: Iterable[bytes]) -> Iterator[bytes]:
        """The chunks, each counted when the next one is asked for."""
        for chunk in chunks:
            yield chunk
            self.add(len(chunk))
