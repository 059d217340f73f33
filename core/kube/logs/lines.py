"""Log lines with timestamps, and the read position in the log of a container."""

from __future__ import annotations

import re
from collections import Counter
from dataclasses import dataclass
from datetime import UTC, datetime
from functools import lru_cache

_BILLION = 10**9
# Two writers add the timestamps of standard output and standard error, so lines may be slightly out of order.
_WINDOW_SECONDS = 1
_LONGEST_LINE = 1 << 20
_STAMP = re.compile(r"^(.{10}T.{8})(?:\.(\d+))?(Z|[+-]\d\d:\d\d)$")
_SCALE: tuple[int, ...] = tuple(10 ** (9 - digits) for digits in range(10))


@dataclass(frozen=True, slots=True)
class LogLine:
    """A line of a container's log; `time` is in nanoseconds since the epoch."""

    pod: str
    container: str
    time: int
    text: str
    namespace: str = ""


@dataclass(frozen=True, slots=True)
class LogRestarted:
    """A restart between two lines of a container.

    `ending` says how the previous run ended, "" if unknown; `time` is when the new run started.
    """

    pod: str
    container: str
    ending: str = ""
    time: int = 0
    namespace: str = ""


@dataclass(frozen=True, slots=True)
class LogLost:
    """The log of a container can no longer be read; without a `pod`, this applies to all logs of the cluster.

    Followed logs are retried, and resume without duplicate or missing lines.
    """

    pod: str
    container: str
    reason: str
    namespace: str = ""


@dataclass(frozen=True, slots=True)
class LogResumed:
    """A lost log is read again after so many seconds."""

    pod: str
    container: str
    seconds: float
    namespace: str = ""


@dataclass(frozen=True, slots=True)
class LogDeleted:
    """A pod was deleted, after its last line."""

    pod: str
    container: str = ""
    namespace: str = ""


LogItem = LogLine | LogRestarted | LogLost | LogResumed | LogDeleted


def source_name(item: LogItem) -> str:
    """The source of the item, as "pod/container"."""
    return "/".join(part for part in (item.pod, item.container) if part) or "connection"


def parse_stamp(text: str) -> int:
    """Parse an RFC 3339 time ("2026-01-02T03:04:05.123456789+02:00") to nanoseconds since the epoch.

    Raises:
        ValueError: the text is not a valid time.
    """
    if text[19:20] == "." and text[-1:] == "Z":
        # The fast path for the format of all container runtimes.
        fraction = text[20:-1]
        if len(fraction) <= 9 and fraction.isdecimal():
            return _seconds(text[:19], "Z") * _BILLION + int(fraction) * _SCALE[len(fraction)]
    match = _STAMP.match(text)
    if match is None:
        raise ValueError(f"{text!r} is not a valid time")
    fraction = (match[2] or "")[:9]
    return _seconds(match[1], match[3]) * _BILLION + int(fraction or "0") * _SCALE[len(fraction)]


@lru_cache(maxsize=64)
def _seconds(text: str, zone: str) -> int:
    return int(datetime.fromisoformat(f"{text}{zone.replace('Z', '+00:00')}").timestamp())


class Cursor:
    """The read position in the log of a container, which resumes by time without missing or duplicate lines.

    The API can only resume at a whole second. Therefore the lines of the last seconds are remembered by their hash, and
    skipped when they are sent again after `resume`. With `tail`, the first read starts in the middle of the log, and
    lines that are older than its first line are skipped later, too.
    """

    def __init__(self, since: int | None = None, *, tail: bool = False) -> None:
        self._since = since
        self._tail = tail
        self._first: int | None = None
        self._newest: int | None = None
        self._recent: dict[int, Counter[int]] = {}
        self._expected_again: Counter[int] = Counter()
        self._resumed = False

    @property
    def since(self) -> str | None:
        """The `sinceTime` of the next request, None for the whole log."""
        second = self._floor()
        return None if second is None else datetime.fromtimestamp(second, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")

    @property
    def begun(self) -> bool:
        """Whether any line was read."""
        return self._newest is not None

    def resume(self) -> None:
        """Expect the lines from `since` on again."""
        self._resumed = True
        self._expected_again = Counter()
        for counts in self._recent.values():
            self._expected_again.update(counts)

    def take(self, raw: str) -> tuple[int, str] | None:
        """Split a line from the API into time and text; None if it was already read."""
        stamp, _, text = raw.partition(" ")
        try:
            time = parse_stamp(stamp)
        except ValueError:
            # A message from the kubelet itself without a timestamp ("failed to watch file …").
            return (self._newest or 0) * _BILLION, raw
        if self._is_known(time, hash(raw)):
            return None
        self._remember(time // _BILLION, hash(raw))
        return time, text

    def _is_known(self, time: int, key: int) -> bool:
        if self._first is None:
            self._first = time
        if self._expected_again[key]:
            self._expected_again[key] -= 1
            return True
        return self._tail and self._resumed and time < self._first

    def _remember(self, second: int, key: int) -> None:
        if self._newest is None or second > self._newest:
            self._newest = second
            for old in [recent for recent in self._recent if recent < second - _WINDOW_SECONDS]:
                del self._recent[old]
        if second >= self._newest - _WINDOW_SECONDS:
            self._recent.setdefault(second, Counter())[key] += 1

    def _floor(self) -> int | None:
        if self._newest is not None:
            return self._newest - _WINDOW_SECONDS
        return None if self._since is None else self._since // _BILLION


class Splitter:
    """Splits a byte stream into lines; buffers an incomplete line of up to one mebibyte."""

    def __init__(self) -> None:
        self._rest: list[bytes] = []
        self._size = 0

    def feed(self, chunk: bytes) -> list[str]:
        """Add data, and return the complete lines."""
        first, *rest = chunk.split(b"\n")
        self._add(first)
        lines: list[str] = []
        if rest:
            lines = [*self.end(empty=True), *(line.decode(errors="replace") for line in rest[:-1])]
            self._add(rest[-1])
        return [*lines, *self.end()] if self._size > _LONGEST_LINE else lines

    def end(self, *, empty: bool = False) -> list[str]:
        """The last line of the stream, if it has no line break; an `empty` one, too."""
        rest, self._rest, self._size = b"".join(self._rest), [], 0
        return [rest.decode(errors="replace")] if rest or empty else []

    def _add(self, piece: bytes) -> None:
        # Joined once, because a long line may arrive in a thousand pieces.
        self._rest.append(piece)
        self._size += len(piece)
