"""Notices to the user while a cloud is slow to answer."""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass

from core.engine.report_context import tell
from core.support.errors import Transient

NOTICE_DELAY = 5.0
"""Seconds after which the user is told about a slow call."""


@dataclass(slots=True)
class PendingCall:
    """A call that is retried for up to `patience` seconds; `trouble` is the reason for the last retry."""

    patience: float
    trouble: Transient | None = None


class WaitingNotices:
    """Reports slow calls, once for all that wait at the same time for the same reason."""

    def __init__(self, cloud: str) -> None:
        self._cloud = cloud
        self._told: dict[type[Transient] | None, float] = {}

    @contextmanager
    def watched(self, patience: float) -> Iterator[PendingCall]:
        """Report the call in this block if it is slow."""
        question = PendingCall(patience)
        timer = asyncio.get_running_loop().call_later(NOTICE_DELAY, self._tell, question)
        try:
            yield question
        finally:
            timer.cancel()

    def _tell(self, question: PendingCall) -> None:
        trouble = question.trouble
        reason, now = type(trouble) if trouble else None, asyncio.get_running_loop().time()
        if now < self._told.get(reason, now):
            return
        self._told[reason] = now + question.patience
        if trouble is None:
            tell(f"cloud {self._cloud}: no answer for {NOTICE_DELAY:.0f} s; still waiting")
        else:
            tell(f"cloud {self._cloud}: {trouble.what}; retrying for at most {question.patience:.0f} s", "warning")
