"""For tests that take a parser to Python's recursion limit."""

from __future__ import annotations

import gc
from collections.abc import Iterator
from contextlib import contextmanager


@contextmanager
def collector_paused() -> Iterator[None]:
    """Collect no garbage: at the limit, the finalizers of what other tests left would raise `RecursionError`."""
    gc.disable()
    try:
        yield
    finally:
        gc.enable()
