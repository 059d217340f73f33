"""Groups the lines of a stack trace with the line that it belongs to, also between the lines of other sources."""

from __future__ import annotations

import re
from collections.abc import Iterable
from itertools import takewhile

from core.api.live.log_fields import severity

_PART = re.compile(
    r"(?P<exception>Traceback \(most recent|[A-Za-z][\w.$]{0,200}(?:Error|Exception)(?::|$))"
    # Indented, but not a padded level or number.
    r"|$| +(?! |\d|(?:TRACE|DEBUG|INFO|WARN(?:ING)?|ERROR|FATAL|CRITICAL|PANIC)\b)"
    r"|Caused by: |During handling of the above|The above exception was"
    r"|goroutine \d+ \[|created by |\[signal |[a-z][\w./*()-]{1,200}\([^()]{0,200}\)$"
)
"""The lines of a trace, as Java, Python, Node.js and Go print them."""

_MAX_SECONDS = 1.0
"""The longest time between the first line of a trace and a later one, since a trace is written at once."""

_MAX_LINES = 2000
"""The maximum length of a trace, which limits how many lines a filter reads again for each batch."""


class Traces:
    """Tracks stack traces: for each line that continues another, it knows the trace's first line, or head."""

    def __init__(self) -> None:
        self._heads: dict[int, int] = {}
        self._open: dict[str, tuple[int, float, str]] = {}

    def add(self, number: int, source: str, time: float, text: str) -> None:
        """Take note of the next line."""
        if (part := _PART.match(text)) and source in self._open:
            head, head_time, head_text = self._open[source]
            near = time - head_time <= _MAX_SECONDS and number - head <= _MAX_LINES
            if near and (not part["exception"] or _reports_error(head_text)):
                self._heads[number] = head
                return
        self._open[source] = (number, time, text)

    def drop_before(self, first: int) -> None:
        """Forget the traces whose heads were dropped."""
        self._heads = {number: head for number, head in self._heads.items() if head >= first}
        self._open = {source: line for source, line in self._open.items() if line[0] >= first}

    def start(self, first: int) -> int:
        """The earliest head of the lines from `first` on, or `first` if none is earlier."""
        return min([first, *self._since(first).values()])

    def complete(self, numbers: Iterable[int], first: int) -> set[int]:
        """These lines with the rest of their traces, from `first` on."""
        parts = self._since(first)
        heads = {parts.get(number, number) for number in numbers}
        return heads | {number for number, head in parts.items() if head in heads}

    def without_headless(self, numbers: Iterable[int], first: int) -> set[int]:
        """These lines, from `first` on, without those whose head is not among them."""
        lines = set(numbers)
        return lines - {number for number, head in self._since(first).items() if head not in lines}

    def _since(self, first: int) -> dict[int, int]:
        return dict(takewhile(lambda part: part[0] >= first, reversed(self._heads.items())))


def _reports_error(text: str) -> bool:
    """Whether a line reports an error, so that a following exception belongs to it.

    After any other line, an exception starts a trace of its own.
    """
    part = _PART.match(text)
    return bool(part and part["exception"]) or severity(text) in ("warning", "error", "fatal")
