"""The only private name of asyncio that the console uses; `tests/tui/test_asyncio_internals.py` fails if it moves."""

from __future__ import annotations

import asyncio
from typing import Any, cast


def has_ready_callbacks() -> bool:
    """Whether the running loop has work besides waiting for timers, threads and streams; it has no idle hook."""
    return bool(cast("Any", asyncio.get_running_loop())._ready)
