"""A table's rows: sorts, filters, marks and updates them, at a cost that depends on the changes."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from itertools import repeat
from typing import Any, Generic, Protocol, TypeVar

from core.support.lazy_dataclasses import dataclass
from tui.widgets.glyphs import State
from tui.widgets.text import Tone

_DIGITS = re.compile(r"(\d+)")
_FAULTS: frozenset[State] = frozenset({"failed", "degraded"})

SortKey = tuple[Any, ...]


class Keyed(Protocol):
    """A row with a key that identifies it for its lifetime."""

    @property
    def key(self) -> str: ...


R = TypeVar("R", bound=Keyed)


@dataclass(frozen=True)
class Column(Generic[R]):
    """A column: `text` formats a row at a time in seconds since the epoch, `sort` returns a row's sort key.

    `wide` columns are shown only on request, `right` ones are right-aligned and never truncated, `ages` ones change
    with time, `shows_state` ones have the colour of the row's state, and `prose` ones hold sentences, for which others
    become narrower, `names` ones last. If not all of them fit, those of the least `worth` are omitted first, and
    `stays` columns last. Filters compare the `amount`, which is in `seconds` or a number; `tone` is the colour of a
    value. Of a `brief` column, the first word suffices in a narrow table; a `sparse` one takes no room while empty.
    The `sort` of a `falling` column puts the largest or latest first.
    """

    title: str
    text: Callable[[R, float], str]
    sort: Callable[[R], SortKey]
    wide: bool = False
    right: bool = False
    ages: bool = False
    shows_state: bool = False
    prose: bool = False
    names: bool = False
    stays: bool = False
    amount: Callable[[R, float], float | None] | None = None
    seconds: bool = False
    tone: Callable[[R], Tone] | None = None
    worth: int = 0
    brief: bool = False
    sparse: bool = False
    falling: bool = False

    def value(self, row: R, now: float) -> str:
        """The text for files and programs: a percentage without its bar."""
        text = self.text(row, now)
        return "".join(text.partition("%")[:2]).strip() if self.brief else text


class Table(Generic[R]):
    """Rows in their display order; equal ones are in the order of the first column, whichever way they are sorted.

    An update that keeps the order costs as much as the changed rows; any other one costs a sort.
    Column widths are those of the rows that were measured.
    """

    def __init__(self, columns: Sequence[Column[R]], state: Callable[[R], State], sort: int = 0) -> None:
        self.columns = tuple(columns)
        self.state = state
        self.is_finished: Callable[[R], bool] = lambda row: False
        self.hidden: frozenset[str] = frozenset()
        self.wide = False
        self.sort = sort
        self.descending = False
        self.marked: dict[str, None] = {}
        self.only_faults = False
        self.matches: Callable[[R], bool] | None = None
        self._rows: dict[str, R] = {}
        self._values: dict[str, SortKey] = {}
        self._ties: dict[str, SortKey] = {}
        self._ranked_keys: dict[str, None] = {}
        self._ranked = True
        self._order: list[str] = []
        self._numbers: dict[str, int] = {}
        self._widths = [0] * len(columns)

    def __len__(self) -> int:
        return len(self._order)

    def __getitem__(self, number: int) -> R:
        return self._rows[self._order[number]]

    @property
    def total(self) -> int:
        """The number of rows, including filtered ones."""
        return len(self._rows)

    @property
    def shown_columns(self) -> list[int]:
        """The numbers of the visible columns; the first one is always visible."""
        return [
            number
            for number, column in enumerate(self.columns)
            if number == 0 or (column.title not in self.hidden and (self.wide or not column.wide))
        ]

    @property
    def rows(self) -> Iterable[R]:
        """All rows, including filtered ones."""
        return self._rows.values()

    def get(self, key: str) -> R | None:
        """The row with this key, or None."""
        return self._rows.get(key)

    def number_of(self, key: str) -> int | None:
        """The line of a row, None if it is not visible."""
        return self._numbers.get(key)

    @property
    def marked_rows(self) -> list[R]:
        """The marked rows, in the order of marking."""
        return [self._rows[key] for key in self.marked]

    # Widths

    def width(self, number: int) -> int:
        """The width in cells of a column's title and its widest measured value."""
        return max(self._widths[number], len(self.columns[number].title) + 1)

    def is_vacant(self, number: int) -> bool:
        """Whether a sparse column has had no value, and the user has not asked for it."""
        return self.columns[number].sparse and not (self._widths[number] or self.wide or number == self.sort)

    def measure(self, first: int, last: int, now: float) -> None:
        """Measure the rows from line `first` up to, but not including, `last`."""
        formatters = [(number, self.columns[number].text) for number in self.shown_columns]
        for key in self._order[max(first, 0) : last]:
            row = self._rows[key]
            for number, text in formatters:
                width = len(text(row, now))
                if width > self._widths[number]:  # noqa: PLR1730 - a call of max costs more than the comparison
                    self._widths[number] = width

    # Changing the rows

    def apply(self, changes: Mapping[str, R | None]) -> list[int] | None:
        """Add or replace rows; None removes a row.

        Returns the numbers of the changed lines, or None if lines were added, removed or moved.
        """
        moved = False
        for key, row in changes.items():
            moved |= self._drop(key) if row is None else self._upsert(row)
        if moved:
            self.arrange()
            return None
        return [self._numbers[key] for key in changes if key in self._numbers]

    def put(self, rows: Iterable[R]) -> None:
        """Add rows without showing them: for thousands of rows in parts, which `arrange` then sorts once."""
        for row in rows:
            self._upsert(row)

    def clear(self) -> None:
        """Remove all rows."""
        self._rows.clear()
        self._values.clear()
        self._ties.clear()
        self._ranked_keys.clear()
        self.marked.clear()
        self.arrange()

    def _drop(self, key: str) -> bool:
        self._rows.pop(key, None)
        self._values.pop(key, None)
        self._ties.pop(key, None)
        self._ranked_keys.pop(key, None)
        self.marked.pop(key, None)
        return key in self._numbers

    def _upsert(self, row: R) -> bool:
        name = row.key
        self._rows[name] = row
        tie = (*self.columns[0].sort(row), name)
        value = self.columns[self.sort].sort(row) if self.sort else ()
        moved = tie != self._ties.get(name) or value != self._values.get(name)
        if moved:
            self._ranked = self._ranked and tie == self._ties.get(name)
            self._ties[name], self._values[name] = tie, value
        return moved or self._passes(row) != (name in self._numbers)

    # Changing the view

    def set_expanded(self, row: R, opened: bool) -> str | None:
        """Expand or collapse a line of a tree; returns the key of the line to go to, None if this is not a tree."""

    def sort_by(self, number: int, descending: bool = False) -> None:
        """Sort by the column with this number."""
        self.sort, self.descending = number, descending
        values = map(self.columns[number].sort, self._rows.values()) if number else repeat(())
        self._values = dict(zip(self._rows, values, strict=False))
        self.arrange()

    def reverse(self) -> None:
        """Sort the other way."""
        self.descending = not self.descending
        self.arrange()

    def narrow(
        self, matches: Callable[[R], bool] | None, only_faults: bool = False, *, incremental: bool = False
    ) -> None:
        """Filter the rows; `only_faults` keeps those with a fault, and `incremental` filters only the visible ones."""
        self.matches, self.only_faults = matches, only_faults
        if incremental:
            self._show([key for key in self._order if self._passes(self._rows[key])])
        else:
            self.arrange()

    def mark(self, keys: Iterable[str]) -> None:
        """Mark rows, or unmark them if all of them are marked."""
        existing = [key for key in keys if key in self._rows]
        if all(key in self.marked for key in existing):
            for key in existing:
                del self.marked[key]
        else:
            self.marked |= dict.fromkeys(existing)

    def keys_between(self, first: int, last: int) -> list[str]:
        """The keys of the rows between two lines, in any order."""
        low, high = sorted((first, last))
        return self._order[low : high + 1]

    def _passes(self, row: R) -> bool:
        if self.only_faults and self.state(row) not in _FAULTS:
            return False
        return self.matches is None or self.matches(row)

    def arrange(self) -> None:
        """Sort and filter the rows again."""
        self._rank()
        keys = list(self._ranked_keys)
        if self.matches is not None or self.only_faults:
            keys = [key for key in keys if self._passes(self._rows[key])]
        self._show(self._in_order(keys))

    def _in_order(self, keys: list[str]) -> list[str]:
        """Sort ranked keys by their values; that is stable, also in reverse, so equal ones keep their ranks."""
        if self.sort:
            keys.sort(key=self._values.__getitem__, reverse=self.descending)
        elif self.descending:
            keys.reverse()
        return keys

    def _rank(self) -> None:
        """Keep the keys in the order of the first column, which is nearly right after a change."""
        if not self._ranked:
            keys = [*self._ranked_keys, *(key for key in self._rows if key not in self._ranked_keys)]
            keys.sort(key=self._ties.__getitem__)
            self._ranked_keys = dict.fromkeys(keys)
            self._ranked = True

    def _show(self, keys: list[str]) -> None:
        self._order = keys
        self._numbers = dict(zip(keys, range(len(keys)), strict=True))


def natural_key(text: str) -> str:
    """A sort key with numbers in numeric order: "node-10" after "node-9"."""
    parts = _DIGITS.split(text.casefold())
    parts[1::2] = [digits.zfill(8) for digits in parts[1::2]]
    return "".join(parts)
