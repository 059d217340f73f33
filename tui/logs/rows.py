"""Maps the rows of the screen to log lines, which may be filtered and wrapped."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Callable, Sequence
from itertools import accumulate

from tui.logs.buffer import LogBuffer

LineFinder = Callable[[int], list[int]]
"""Returns the numbers of the lines to show, from this number on."""

RowCounter = Callable[[str], int]
"""Returns the number of rows that a text takes."""


class LogRows:
    """The rows for the lines of a buffer: for all lines or those that pass a filter, with one or more rows each.

    Lines are identified by their numbers in the buffer.
    """

    def __init__(self, buffer: LogBuffer) -> None:
        self._buffer = buffer
        self._find_lines: LineFinder | None = None
        self._row_counter: RowCounter | None = None
        self._numbers: list[int] | None = None
        self._tops: list[int] = []
        self._removed_rows = 0

    @property
    def count(self) -> int:
        """The number of rows."""
        if self._row_counter is not None:
            return (self._tops[-1] if self._tops else self._removed_rows) - self._removed_rows
        return self.line_count

    @property
    def line_count(self) -> int:
        """The number of displayed lines."""
        return len(self._buffer) if self._numbers is None else len(self._numbers)

    @property
    def numbers(self) -> Sequence[int]:
        """The buffer's numbers of the displayed lines at this moment."""
        return range(self._buffer.first, self._buffer.end) if self._numbers is None else tuple(self._numbers)

    def number(self, line: int) -> int:
        """The buffer's number of a displayed line, which is counted from 0."""
        return self._buffer.first + line if self._numbers is None else self._numbers[line]

    def line_of(self, number: int) -> int:
        """The index of the displayed line with this number, or of the first one after it."""
        if self._numbers is None:
            return max(0, min(number - self._buffer.first, len(self._buffer)))
        return bisect_left(self._numbers, number)

    def at(self, row: int) -> tuple[int, int]:
        """The number of the line on a row, and the index of the row within the line."""
        if self._row_counter is None:
            return self.number(row), 0
        line = bisect_right(self._tops, row + self._removed_rows)
        return self.number(line), row + self._removed_rows - (self._tops[line - 1] if line else self._removed_rows)

    def row_of(self, number: int) -> int:
        """The first row of this line, or of the next displayed one."""
        line = self.line_of(number)
        if self._row_counter is None:
            return line
        return (self._tops[line - 1] if line else self._removed_rows) - self._removed_rows

    # Changes

    def arrange(self, find_lines: LineFinder | None, row_counter: RowCounter | None) -> None:
        """Show only the lines that `find_lines` finds, wrapped into as many rows as `row_counter` returns.

        None shows all lines, or each in one row.
        """
        self._find_lines, self._row_counter = find_lines, row_counter
        self._numbers = None if find_lines is None else find_lines(self._buffer.first)
        self._removed_rows = 0
        self._tops = [] if row_counter is None else list(accumulate(map(row_counter, self._shown_texts())))

    def appended(self, added: int, dropped: int) -> tuple[int, int]:
        """Adapt to lines added to and dropped from the buffer; returns the numbers of added and removed rows."""
        removed_rows = self._drop(dropped)
        return self._append(added), removed_rows

    def lacks_start_of_trace(self, added: int) -> bool:
        """Whether an added line has made a stack trace pass the filter after its earlier lines were left out."""
        if self._find_lines is None:
            return False
        first = self._buffer.end - added
        start = self._buffer.traces.start(first)
        return start < first and len(self._find_lines(start)) != self.line_count - self.line_of(start)

    def _drop(self, lines: int) -> int:
        if self._numbers is not None:
            lines = bisect_left(self._numbers, self._buffer.first)
            del self._numbers[:lines]
        lines = lines if self._row_counter is None else min(lines, len(self._tops))
        if self._row_counter is None or not lines:
            return lines
        top = self._tops[lines - 1]
        rows, self._removed_rows = top - self._removed_rows, top
        del self._tops[:lines]
        return rows

    def _append(self, added: int) -> int:
        texts: Sequence[str] = self._buffer.texts[len(self._buffer) - added :] if added else []
        if self._numbers is not None and self._find_lines is not None:
            first = self._buffer.end - len(texts)
            numbers = self._find_lines(first)
            self._numbers += numbers
            texts = [texts[number - first] for number in numbers]
        if self._row_counter is None:
            return len(texts)
        start = self._tops[-1] if self._tops else self._removed_rows
        self._tops += [start + rows for rows in accumulate(map(self._row_counter, texts))]
        return (self._tops[-1] if self._tops else start) - start

    def _shown_texts(self) -> Sequence[str]:
        if self._numbers is None:
            return self._buffer.texts
        texts, first = self._buffer.texts, self._buffer.first
        return [texts[number - first] for number in self._numbers]
