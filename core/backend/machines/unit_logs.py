"""Reads and follows the journals of systemd units on machines."""

from __future__ import annotations

import asyncio
import re
import shlex
import time
from collections import Counter
from collections.abc import AsyncGenerator, Sequence
from contextlib import aclosing

from core.api.logs import LogRecord, LogSource, back_record, lost_record
from core.api.objects import ClusterRef
from core.machines.ssh.connection import Connection
from core.support.backoff import Backoff
from core.support.errors import Refusal, Trouble, Unreachable

_UNIT = re.compile(r"^[A-Za-z0-9@._:-]+$")
_LINE = re.compile(r"^(\d+)\.(\d{1,9}) [^ ]+ ?(?:[^ :\[]+(?:\[\d+\])?: )?(.*)$")
_BILLION = 10**9
_FLUSH_SECONDS = 0.05
_WAITING = 2000
_BATCH = 1000
_FIRST_PAUSE = 0.5
_LONGEST_PAUSE = 10.0


async def unit_log(
    connection: Connection, ref: ClusterRef, unit: str, *, tail: int | None, since: float | None = None, follow: bool
) -> AsyncGenerator[Sequence[LogRecord], None]:
    """The journal of a systemd unit on a machine, oldest line first; then follows new lines.

    It starts with the last `tail` lines (None: all), or at `since`, in seconds since the epoch. If the connection is
    lost while following, this is reported once, and reading resumes without lost or duplicate lines.

    Raises:
        Refusal: the name of the unit is invalid. Trouble: the first connection fails, or the machine has no journal.
    """
    if not _UNIT.match(unit):
        raise Refusal(f"{unit!r} is not a valid unit name", where=connection.name)
    source = LogSource(ref, "", connection.name, unit)
    position, pauses, lost_at = _Position(tail, since), Backoff(_FIRST_PAUSE, _LONGEST_PAUSE, 2), 0.0
    while True:
        try:
            async with aclosing(_batched(connection, _command(unit, position, follow))) as batches:
                async for batch in batches:
                    if lost_at:
                        yield [back_record(source, time.monotonic() - lost_at)]
                    pauses.restart()
                    lost_at = 0.0
                    yield [record(source, line) for line in batch if position.take(line)]
            return
        except Unreachable as trouble:
            if not follow or not position.begun:
                raise
            if not lost_at:
                lost_at = time.monotonic()
                yield [lost_record(source, trouble.what)]
        await pauses.wait()
        position.resume()


class _Position:
    """The position in a journal: the last second and its lines, because journalctl can only resume at a second."""

    def __init__(self, tail: int | None, since: float | None) -> None:
        self.second = 0
        self.begun = False
        self._first = f"--lines={'all' if tail is None else tail}"
        if since is not None:
            self._first = f"--since=@{since:.0f} {self._first}"
        self._lines: Counter[str] = Counter()
        self._again: Counter[str] = Counter()

    @property
    def options(self) -> str:
        """The options of journalctl that continue at this position."""
        return f"--since=@{self.second} --lines=all" if self.begun else self._first

    def resume(self) -> None:
        """Expect the lines of the last second again."""
        self._again = self._lines.copy()

    def take(self, line: str) -> bool:
        """Record a line; returns False if it was already read."""
        if self._again[line]:
            self._again[line] -= 1
            return False
        second = int(line.partition(".")[0]) if _LINE.match(line) else self.second
        if second > self.second:
            self.second = second
            self._lines.clear()
        self._lines[line] += 1
        self.begun = True
        return True


def _command(unit: str, position: _Position, follow: bool) -> str:
    following = " --follow" if follow else ""
    return f"journalctl --unit={shlex.quote(unit)} {position.options} --output=short-unix --no-pager --quiet{following}"


def record(source: LogSource, line: str) -> LogRecord:
    """Parse a line of `journalctl --output=short-unix` ("1700000000.123456 host unit[1]: text")."""
    match = _LINE.match(line)
    if match is None:
        return LogRecord(source, 0, line)
    return LogRecord(source, int(match[1]) * _BILLION + int(match[2].ljust(9, "0")), match[3])


async def _batched(connection: Connection, command: str) -> AsyncGenerator[list[str], None]:
    """The output lines of a command, in batches of 0.05 seconds; a slow reader slows down the command."""
    queue: asyncio.Queue[str | Trouble | None] = asyncio.Queue(_WAITING)
    task = asyncio.create_task(_read(connection, command, queue))
    try:
        while True:
            batch = [await queue.get()]
            await asyncio.sleep(_FLUSH_SECONDS)
            while not queue.empty() and len(batch) < _BATCH:
                batch.append(queue.get_nowait())
            if lines := [line for line in batch if isinstance(line, str)]:
                yield lines
            last = batch[-1]
            if isinstance(last, Trouble):
                raise last
            if last is None:
                return
    finally:
        task.cancel()
        await asyncio.gather(task, return_exceptions=True)


async def _read(connection: Connection, command: str, queue: asyncio.Queue[str | Trouble | None]) -> None:
    last: Trouble | None = None
    try:
        async with aclosing(connection.stream(command)) as lines:
            async for line in lines:
                await queue.put(line)
    except Trouble as trouble:
        last = trouble
    await queue.put(last)
