"""Notices to the user while a cloud is slow to answer."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass

from core.engine.report_context import add_report_line
from core.support.errors import Transient

NOTICE_DELAY = 5.0
"""Seconds after which a slow call is reported."""


@dataclass(slots=True)
class PendingCall:
    """A call that is retried for up to `retry_timeout` seconds; `trouble` is the reason for the last retry."""

    retry_timeout: float
    trouble: Transient | None = None


class SlowCallNotices:
    """Reports slow calls, once for all that wait at the same time for the same reason."""

    def __init__(self, cloud: str) -> None:
        self._cloud = cloud
        self._muted_until: dict[type[Transient] | None, float] = {}

    @contextmanager
    def watched(self, retry_timeout: float) -> Iterator[PendingCall]:
        """Report the call in this block if it is slow."""
        call = PendingCall(retry_timeout)
        timer = asyncio.get_running_loop().call_later(NOTICE_DELAY, self._notify, call)
        try:
            yield call
        finally:
            timer.cancel()

    def _notify(self, call: PendingCall) -> None:
        trouble = call.trouble
        reason, now = type(trouble) if trouble else None, asyncio.get_running_loop().time()
        if now < self._muted_until.get(reason, now):
            return
        self._muted_until[reason] = now + call.retry_timeout
        if trouble is None:
            add_report_line(f"cloud {self._cloud}: no answer for {NOTICE_DELAY:.0f} s; still waiting")
        else:
            add_report_line(
                f"cloud {self._cloud}: {trouble.what}; retrying for at most {call.retry_timeout:.0f} s", "warning"
            )
