"""Tells from the uploads themselves whether the uplink is slower than compression."""

from __future__ import annotations

import math
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager

_WINDOW = 1 << 21
"""The bytes that a command accepts at once on any uplink (`CHAN_SES_WINDOW_DEFAULT` in OpenSSH's channels.h)."""

_TRIAL, _TRUST = 2.0, 10.0
"""The seconds within which the uplink must prove that it is fast: at first, and again after each proof."""

_RESPITE = 60.0
"""The seconds without compression after compression has turned out slower than the uplink."""


class LineSpeed:
    """Decides from the progress of uploads whether the uplink is slow.

    One good second proves it fast, whereas a bad one may only mean that a processor was busy.
    """

    def __init__(self, clock: Callable[[], float] = time.monotonic) -> None:
        self.is_slow = False
        self._clock = clock
        self._proven = -math.inf
        self._sampled, self._sample_began = 0, -math.inf
        self._best_rate = 0.0

    def measuring(self, chunks: Iterable[bytes], fast: float) -> Iterator[bytes]:
        """Yield an upload's chunks and measure their speed; `fast` is the threshold in bytes per second.

        A chunk counts as sent when the next one is requested.
        """
        sent, began = 0, self._clock()
        for chunk in chunks:
            yield chunk
            sent += len(chunk)
            if sent > _WINDOW:
                self._count(len(chunk), began, fast)
                self._best_rate = max(self._best_rate, (sent - _WINDOW) / max(self._clock() - began, 0.001))

    @contextmanager
    def compressing(self, size: int) -> Iterator[None]:
        """Time a compression, and stop compressing for a while if it is slower than the uplink.

        On an overloaded computer every uplink seems slow, but compression is slower still.
        """
        began = self._clock()
        yield
        now = self._clock()
        if self._best_rate * (now - began) > size:
            self.is_slow, self._proven, self._best_rate = False, now + _RESPITE, 0.0

    def _count(self, size: int, upload_began: float, fast: float) -> None:
        now = self._clock()
        self._sampled += size
        if now - self._sample_began > 1:
            self._sampled, self._sample_began = 0, now
        # After a pause of this process, two uploads refill their windows at once.
        elif self._sampled >= max(fast, 2.5 * _WINDOW):
            self.is_slow, self._proven = False, max(now, self._proven)
        if now - max(upload_began, self._proven) > (_TRUST if math.isfinite(self._proven) else _TRIAL):
            self.is_slow = True
