"""Creates columns from functions of a typed row."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from datetime import datetime
from typing import Any

from core.api.tables import Column, LiveRow, SortKey
from core.support.periods import age_text

NONE = "<none>"
"""The placeholder of kubectl for empty values."""

_LAST = (1,)


def text(title: str, value: Callable[[Any], str], *, wide: bool = False) -> Column:
    """A text column; empty values are sorted last."""

    def sort(live: LiveRow) -> SortKey:
        found = value(live.row)
        return (0, found) if found else _LAST

    return Column(title, lambda live, now: value(live.row) or NONE, sort, wide)


def number(title: str, value: Callable[[Any], int], *, wide: bool = False) -> Column:
    """A column with numbers."""

    def amount(live: LiveRow, now: float) -> float:
        return value(live.row)

    return Column(
        title, lambda live, now: str(value(live.row)), lambda live: (value(live.row),), wide, right=True, amount=amount
    )


def share(title: str, part: Callable[[Any], int], whole: Callable[[Any], int]) -> Column:
    """A column such as "2/3", sorted by the number of missing parts, the largest first; filters compare the "2"."""

    def shown(live: LiveRow, now: float) -> str:
        return f"{part(live.row)}/{whole(live.row)}"

    def sort(live: LiveRow) -> SortKey:
        return (part(live.row) - whole(live.row), whole(live.row))

    return Column(title, shown, sort, right=True, amount=lambda live, now: part(live.row))


def since(title: str, moment: Callable[[Any], datetime | None], *, wide: bool = False) -> Column:
    """A column with the age of a moment, the newest first; missing values are sorted last."""

    def shown(live: LiveRow, now: float) -> str:
        found = moment(live.row)
        return NONE if found is None else age_text(max(0, int(now - found.timestamp())))

    def sort(live: LiveRow) -> SortKey:
        found = moment(live.row)
        return _LAST if found is None else (0, -found.timestamp())

    def amount(live: LiveRow, now: float) -> float | None:
        found = moment(live.row)
        return None if found is None else now - found.timestamp()

    return Column(title, shown, sort, wide, right=True, ages=True, amount=amount, seconds=True)


def joined(words: Iterable[str]) -> str:
    """Values in the list format of kubectl."""
    return ",".join(words)


def pairs(found: dict[str, str]) -> str:
    """Labels in the list format of kubectl."""
    return ",".join(f"{key}={value}" for key, value in sorted(found.items()))


NAMESPACE = text("NAMESPACE", lambda row: str(row.metadata.namespace))
NAME = text("NAME", lambda row: str(row.metadata.name))
AGE = since("AGE", lambda row: row.metadata.creation_timestamp)
LABELS = text("LABELS", lambda row: pairs(row.metadata.labels), wide=True)
