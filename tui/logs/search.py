"""Searches and filters a log while its lines change."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Sequence

from tui.logs.buffer import LogBuffer
from tui.logs.rows import LineFinder
from tui.widgets.search_query import SearchQuery


class LogSearch:
    """The search in a log; `matches` are the numbers of the displayed lines that match, in order.

    Only lines that match all `filters` are displayed, with their stack traces; `terms` are only highlighted.
    """

    def __init__(self, buffer: LogBuffer) -> None:
        self._buffer = buffer
        self._matches: list[int] = []
        self.query: SearchQuery | None = None
        self.filters: tuple[SearchQuery, ...] = ()
        self.terms: tuple[SearchQuery, ...] = ()

    @property
    def matches(self) -> list[int]:
        """The matches that are still in the buffer."""
        dropped = bisect_left(self._matches, self._buffer.first)
        if dropped:
            del self._matches[:dropped]
        return self._matches

    @property
    def line_filter(self) -> LineFinder | None:
        """Returns the displayed lines; None if there is no filter."""
        return self._filter_lines if self.filters else None

    def narrow(self) -> None:
        """Add the search to the filters; if it already is one, or if there is no search, remove all filters."""
        new = self.query is not None and self.query not in self.filters
        self.filters = (*self.filters, self.query) if new and self.query is not None else ()
        self.refresh()

    def search_for(self, query: SearchQuery | None) -> None:
        """Search every line."""
        self.query = query
        self.refresh()

    def refresh(self) -> None:
        """Search the whole buffer again."""
        self._matches = self._find(self._buffer.first)

    def appended(self, count: int) -> None:
        """Search new lines at the end."""
        if self.query is None or not count:
            return
        self._matches += self._find(max(self._buffer.end - count, self._buffer.first))

    def nearest(self, line: int) -> int:
        """The last match at or before this line, or the first one after it; at least one match is required."""
        at = bisect_right(self.matches, line)
        return self.matches[at - 1 if at else 0]

    def step(self, line: int, step: int) -> int | None:
        """The next match after this line, or the previous one for step -1, wrapping around; None without matches."""
        matches = self.matches
        if not matches:
            return None
        at = bisect_right(matches, line) if step > 0 else bisect_left(matches, line) - 1
        return matches[at % len(matches)]

    def place(self, line: int | None) -> tuple[int, int]:
        """The number of the match on this line (0 if it is not one), and the number of matches."""
        matches = self.matches
        at = bisect_left(matches, line) if line is not None else len(matches)
        is_match = line is not None and at < len(matches) and matches[at] == line
        return (at + 1 if is_match else 0, len(matches))

    def _filter_lines(self, first: int) -> list[int]:
        start = self._buffer.traces.start(first)
        numbers = sorted(set.intersection(*(self._passing(query, start) for query in self.filters)))
        return numbers[bisect_left(numbers, first) :]

    def _passing(self, query: SearchQuery, first: int) -> set[int]:
        """The numbers of the lines that pass a filter, from `first` on.

        A match on any line of a stack trace shows the whole trace, but only a negated match on its first line hides it
        all.
        """
        traces, numbers = self._buffer.traces, self._matching(query, first)
        return traces.without_headless(numbers, first) if query.negated else traces.complete(numbers, first)

    def _find(self, first: int) -> list[int]:
        if self.query is None:
            return []
        if not self.filters:
            return self._matching(self.query, first)
        texts, oldest = self._texts(self.query), self._buffer.first
        return [number for number in self._filter_lines(first) if self.query.matches(texts[number - oldest])]

    def _matching(self, query: SearchQuery, first: int) -> list[int]:
        return query.matching_lines(self._texts(query)[first - self._buffer.first :], first)

    def _texts(self, query: SearchQuery) -> Sequence[str]:
        """What the query searches: the lines as they are shown, or all of their fields."""
        return self._buffer.full_texts if query.reads_fields else self._buffer.texts
