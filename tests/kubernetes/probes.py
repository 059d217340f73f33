"""Polls a condition and fetches a page, for tests on real machines."""

from __future__ import annotations

import time
import urllib.request
from collections.abc import Callable


def eventually(check: Callable[[], bool], description: str, seconds: float = 60) -> None:
    """Wait until something holds, or say what does not."""
    end = time.monotonic() + seconds
    while not check():
        assert time.monotonic() < end, f"not within {seconds:.0f} s: {description}"
        time.sleep(0.5)


def fetch(url: str) -> str:
    with urllib.request.urlopen(url, timeout=10) as answer:
        return str(answer.read().decode())
