"""Retries, timeouts and limits of the engine."""

from __future__ import annotations

import asyncio
import random
import time
from collections.abc import Awaitable, Callable, Iterator
from dataclasses import dataclass

from core.support.errors import Transient, Unreachable, Unsettled


@dataclass(frozen=True, slots=True)
class Retry:
    """The retry rule for one kind of error: the total number of attempts, and delays that grow by `factor` from `first`
    to `maximum` seconds.
    """

    attempts: int
    first: float = 1.0
    factor: float = 2.0
    maximum: float = 15.0

    def wait(self, failures: int, jitter: float) -> float:
        """Seconds to wait after this many failures. `jitter` (0 to 1) removes up to half of it, so that machines that
        failed together do not retry together."""
        full = min(self.maximum, self.first * self.factor ** min(failures - 1, 32))
        return full * (1.0 - jitter / 2)


ONCE = Retry(attempts=1)

# The first matching type applies; other errors are not retried.
RETRIES: tuple[tuple[type[BaseException], Retry], ...] = (
    (Unreachable, Retry(attempts=40, first=0.5, maximum=10.0)),
    (Unsettled, Retry(attempts=3, maximum=5.0)),
    (Transient, Retry(attempts=20, first=0.5, maximum=15.0)),
    (FileNotFoundError, ONCE),
    (FileExistsError, ONCE),
    (PermissionError, ONCE),
    (NotADirectoryError, ONCE),
    (IsADirectoryError, ONCE),
    (TimeoutError, Retry(attempts=6)),
    (OSError, Retry(attempts=6)),
)


@dataclass(frozen=True, slots=True)
class Policy:
    """The settings of a run. Clocks (`now` for the time of day, `clock` for durations), sleep and jitter can be
    replaced, so that tests need no real time.

    `concurrency` limits the number of parallel steps. After a cancel, running steps have `grace` seconds to finish,
    then `abort` seconds to clean up.
    """

    retries: tuple[tuple[type[BaseException], Retry], ...] = RETRIES
    concurrency: int = 256
    grace: float = 30.0
    abort: float = 10.0
    now: Callable[[], float] = time.time
    clock: Callable[[], float] = time.monotonic
    sleep: Callable[[float], Awaitable[None]] = asyncio.sleep
    jitter: Callable[[], float] = random.random

    def retry(self, error: BaseException) -> Retry:
        """The retry rule for this error."""
        for kind, retry in self.retries:
            if isinstance(error, kind):
                return retry
        return ONCE

    def deciding_error(self, error: Exception) -> Exception:
        """The error that determines the retry: in a group, the first one that is not retried, otherwise the first."""
        leaves = list(_leaves(error))
        final = [leaf for leaf in leaves if self.retry(leaf).attempts <= 1]
        return (final or leaves)[0]


def _leaves(error: Exception) -> Iterator[Exception]:
    if isinstance(error, ExceptionGroup):
        for inner in error.exceptions:
            yield from _leaves(inner)
    else:
        yield error
