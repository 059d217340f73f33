"""A machine's journal: lines with their time and unit. The oldest are dropped when it is full."""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import AsyncIterator, Callable, Iterator

import msgspec

CAPACITY = 4000
"""The largest number of lines in a journal."""


class Line(msgspec.Struct, array_like=True, frozen=True):
    """A line. `time` is in seconds since 1970; `source` is the program's name, `pid` its process id."""

    number: int
    time: float
    unit: str
    source: str
    pid: int
    text: str


class Journal:
    """The lines of a machine. `save` stores a new line, or deletes a dropped one if given None."""

    def __init__(self, clock: Callable[[], float], save: Callable[[str, bytes | None], None]) -> None:
        self._clock = clock
        self._save = save
        self._lines: deque[Line] = deque()
        self._arrived = asyncio.Event()
        self._next = 1

    def append(self, unit: str, text: str, time: float | None = None, *, source: str = "", pid: int = 0) -> None:
        """Append each line of a text, with the given time or the current one."""
        stem = source or unit.removesuffix(".service")
        when = self._clock() if time is None else time
        for line in text.splitlines() or [""]:
            self._add(Line(self._next, when, unit, stem, pid, line))
        self._arrived.set()
        self._arrived = asyncio.Event()

    def lines(self, unit: str = "", *, after: int = 0) -> Iterator[Line]:
        """The lines of a unit, or of all units, whose number is greater than `after`."""
        return (line for line in tuple(self._lines) if line.number > after and unit in ("", line.unit))

    async def follow(self, unit: str = "", *, after: int | None = None) -> AsyncIterator[Line]:
        """Yield new lines without end, starting after the line with number `after`, or after the last line."""
        last = self._next - 1 if after is None else after
        while True:
            arrived = self._arrived
            for line in self.lines(unit, after=last):
                yield line
            last = max(last, self._next - 1)
            await arrived.wait()

    def load(self, items: Iterator[tuple[str, bytes]]) -> None:
        """Restore the stored lines."""
        decoder = msgspec.msgpack.Decoder(Line)
        self._lines.extend(decoder.decode(value) for _, value in items)
        self._next = self._lines[-1].number + 1 if self._lines else 1

    def _add(self, line: Line) -> None:
        self._next += 1
        self._lines.append(line)
        self._save(f"{line.number:012}", msgspec.msgpack.encode(line))
        if len(self._lines) > CAPACITY:
            self._save(f"{self._lines.popleft().number:012}", None)
