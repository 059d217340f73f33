"""Writes a run's journal entries and report lines; intents are on disk before anything is changed."""

from __future__ import annotations

import asyncio
import time
from collections.abc import Callable, Coroutine

from core.engine.bus import Bus
from core.engine.events import StepReported
from core.engine.step import Level, Report, Step
from core.store import Deployment, JournalEntry, LineRecord, Store
from core.store.journal import StepEvent
from core.support.errors import Trouble
from core.support.redact import redact


class Journal:
    """Writes the entries and lines of one deployment in shared commits, and publishes the lines on the bus.

    Must be created and used in one event loop, except for `line`, which may be called from any thread. A separate
    thread writes to disk, so that the loop never waits for it.
    """

    def __init__(self, store: Store, deployment: Deployment, bus: Bus, clock: Callable[[], float] = time.time) -> None:
        self.store = store
        self.deployment = deployment
        self.bus = bus
        self.clock = clock
        self._loop = asyncio.get_running_loop()
        self._number = store.lines.last_number(deployment.id)
        self._entries: list[JournalEntry] = []
        self._lines: list[LineRecord] = []
        self._added = 0
        self._durable = 0
        self._flush_pending = False
        self._commit_lock = asyncio.Lock()
        self._flushes: set[asyncio.Task[None]] = set()

    def note(self, step: Step, event: StepEvent, text: str, *, attempt: int = 0, seconds: float | None = None) -> None:
        """Add an entry that is written soon; for steps that changed nothing."""
        self._add(step, event, text, attempt=attempt, seconds=seconds)
        self._flush_soon()

    async def record(
        self,
        step: Step,
        event: StepEvent,
        text: str,
        *,
        attempt: int = 0,
        seconds: float | None = None,
        changes: str = "",
    ) -> None:
        """Add an entry and wait until it is on disk; writing continues if the caller is cancelled.

        Raises:
            Refusal: another run has taken over this deployment.
            Trouble: the database is not writable.
        """
        self._add(step, event, text, attempt=attempt, seconds=seconds, changes=changes)
        await self.flush()

    def _add(
        self, step: Step, event: StepEvent, text: str, *, attempt: int, seconds: float | None, changes: str = ""
    ) -> None:
        names = (self.deployment.id, step.id, step.component, step.target, step.phase.stored)
        redacted = (redact(text), redact(changes))
        self._entries.append(JournalEntry(*names, attempt, event, self.clock(), seconds, *redacted))
        self._added += 1

    def line(self, component: str, text: str, level: Level = "info", step: str = "", target: str = "") -> None:
        """Add a report line."""
        if not _is_running(self._loop):
            self._loop.call_soon_threadsafe(self.line, component, text, level, step, target)
            return
        now, clean = self.clock(), redact(text)
        self._number += 1
        self._added += 1
        self._lines.append(LineRecord(self.deployment.id, self._number, now, component, level, clean, target))
        self.bus.publish(
            StepReported(
                time=now, number=self._number, component=component, level=level, text=clean, step=step, target=target
            )
        )
        self._flush_soon()

    def report(self, component: str = "", step: str = "", target: str = "") -> Report:
        """Create a `Report` whose lines have these names."""

        def report_line(text: str, level: Level = "info") -> None:
            self.line(component, text, level, step, target)

        return report_line

    async def flush(self) -> None:
        """Wait until everything that was added is on disk; raises the errors of `record`."""
        await asyncio.shield(self._start(self._commit(self._added)))

    async def close(self) -> None:
        """Write the remaining entries; raises the errors of `record`."""
        await self.flush()
        await asyncio.gather(*self._flushes, return_exceptions=True)

    def _flush_soon(self) -> None:
        # A pending flush also writes what is added until it starts, so a second one is not needed.
        if not self._flush_pending:
            self._flush_pending = True
            self._start(self._commit_pending()).add_done_callback(_ignore_trouble)

    def _start(self, flush: Coroutine[None, None, None]) -> asyncio.Task[None]:
        task = self._loop.create_task(flush)
        self._flushes.add(task)
        task.add_done_callback(self._flushes.discard)
        return task

    async def _commit_pending(self) -> None:
        async with self._commit_lock:
            self._flush_pending = False
            await self._write(self._added)

    async def _commit(self, count: int) -> None:
        async with self._commit_lock:
            await self._write(count)

    async def _write(self, count: int) -> None:
        """Write everything that is pending, unless the first `count` additions are already on disk."""
        # Newer additions are left for the next commit, so that more of them share it.
        if self._durable >= count:
            return
        entries, lines, added = self._entries, self._lines, self._added
        self._entries, self._lines = [], []
        try:
            await asyncio.to_thread(self.store.journal.append, self.deployment.id, entries, lines)
        except BaseException:
            # Keep them for the next writer, which either writes them or gets the same error.
            self._entries, self._lines = entries + self._entries, lines + self._lines
            raise
        self._durable = added


def _ignore_trouble(task: asyncio.Task[None]) -> None:
    """Ignore `Trouble` of a flush that nobody awaits, because the next one tries again; raise other errors."""
    error = None if task.cancelled() else task.exception()
    if error is not None and not isinstance(error, Trouble):
        raise error


def _is_running(loop: asyncio.AbstractEventLoop) -> bool:
    try:
        return asyncio.get_running_loop() is loop
    except RuntimeError:
        return False
