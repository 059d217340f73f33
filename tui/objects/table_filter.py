"""The filter of a table of live objects: its text as parsed, and the text of each row that it searches."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from typing import TYPE_CHECKING

from core.api.tables import LiveRow
from tui.objects.live_table import search_text

if TYPE_CHECKING:
    from core.api.live.filters import Filter
    from tui.widgets.table import Table

CHUNK = 500
"""Rows that are processed before other tasks may run."""


class TableFilter:
    """Narrows a table; the searched texts are kept until their rows change."""

    def __init__(self, clock: Callable[[], float]) -> None:
        self._clock = clock
        self._texts: dict[str, tuple[object, str]] = {}
        self._filter: Filter | None = None

    @property
    def problem(self) -> str:
        """What is wrong with the filter, "" if nothing."""
        return self._filter.problem if self._filter is not None else ""

    @property
    def compares(self) -> bool:
        """Whether the filter compares values, which change without the rows."""
        return self._filter is not None and bool(self._filter.terms)

    def reset(self) -> None:
        """Forget the filter, because the table has other columns."""
        self._filter = None

    def clear(self) -> None:
        """Forget the texts, because the table has other rows."""
        self._texts.clear()

    def forget(self, key: str) -> None:
        """Forget the text of a deleted row."""
        self._texts.pop(key, None)

    def narrow(self, table: Table[LiveRow], text: str) -> None:
        """Show only the rows that match the text."""
        from core.api.live.filters import parse_filter

        new, before = parse_filter(text, table.columns), self._filter
        incremental = before is not None and new.narrows(before)
        table.narrow(self._test(new, table), table.only_faults, incremental=incremental)
        self._filter = new

    async def prepare(self, table: Table[LiveRow]) -> None:
        """Prepare the searched texts before the user types the first letter."""
        rows = list(table.rows)
        for start in range(0, len(rows), CHUNK):
            for row in rows[start : start + CHUNK]:
                self._text(row, table)
            await asyncio.sleep(0)

    def _test(self, new: Filter, table: Table[LiveRow]) -> Callable[[LiveRow], bool] | None:
        """The test for the filter, None if it is empty."""
        if new.empty:
            return None
        text_of, passes, clock, compare = self._text, new.passes, self._clock, new.compare
        if not new.labels and not new.terms:
            return lambda row: passes(text_of(row, table))
        if new.only_compares:
            return lambda row: compare(row, clock())
        return lambda row: compare(row, clock()) and new.matches(text_of(row, table), row.labels)

    def _text(self, row: LiveRow, table: Table[LiveRow]) -> str:
        cached = self._texts.get(row.key)
        if cached is None or cached[0] is not row.row:
            cached = self._texts[row.key] = (row.row, search_text(row, table))
        return cached[1]
