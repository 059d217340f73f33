"""Searches and filters a log while its lines change."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Sequence

from tui.logs.buffer import LogBuffer
from tui.logs.rows import LineFinder
from tui.widgets.search_query import SearchQuery


class LogSearch:
    """The search in a log; `matches` are the numbers of the displayed lines that match, in order.

    Only lines that match all `filters` are displayed; `terms` are only highlighted.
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
        return self._find_matching(self.filters, first)

    def _find(self, first: int) -> list[int]:
        return [] if self.query is None else self._find_matching((*self.filters, self.query), first)

    def _find_matching(self, queries: Sequence[SearchQuery], first: int) -> list[int]:
        """The numbers of the lines from `first` on that match all queries."""
        oldest = self._buffer.first
        numbers = queries[0].matching_lines(self._texts(queries[0])[first - oldest :], first)
        for query in queries[1:]:
            texts = self._texts(query)
            numbers = [number for number in numbers if query.matches(texts[number - oldest])]
        return numbers

    def _texts(self, query: SearchQuery) -> Sequence[str]:
        """What the query searches: the lines as they are shown, or all of their fields."""
        return self._buffer.full_texts if query.reads_fields else self._buffer.texts
