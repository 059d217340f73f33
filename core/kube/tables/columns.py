"""Creates columns from functions of a typed row."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from datetime import datetime
from socket import AF_INET, AF_INET6, inet_pton
from typing import Any

from core.agent.common.periods import age_text
from core.api.tables import Column, LiveRow, SortKey

NONE = "<none>"
"""The placeholder of kubectl for empty values."""

_LAST = (1,)


def text(title: str, value: Callable[[Any], str], *, wide: bool = False) -> Column:
    """A text column; empty values are sorted last."""

    def sort(live: LiveRow) -> SortKey:
        cell = value(live.row)
        return (0, cell) if cell else _LAST

    return Column(title, lambda live, now: value(live.row) or NONE, sort, wide)


def address(title: str, value: Callable[[Any], str]) -> Column:
    """A column with IP addresses; each row has another, and their bytes sort faster than the numbers in a text."""

    def sort(live: LiveRow) -> SortKey:
        cell = value(live.row)
        try:
            return ":" in cell, inet_pton(AF_INET6 if ":" in cell else AF_INET, cell)
        except (OSError, ValueError):
            return (2,)

    return Column(title, lambda live, now: value(live.row) or NONE, sort)


def number(title: str, value: Callable[[Any], int], *, wide: bool = False) -> Column:
    """A column with numbers."""

    def amount(live: LiveRow, now: float) -> float:
        return value(live.row)

    return Column(
        title, lambda live, now: str(value(live.row)), lambda live: (value(live.row),), wide, right=True, amount=amount
    )


def ratio(title: str, part: Callable[[Any], int], whole: Callable[[Any], int]) -> Column:
    """A column such as "2/3", sorted by the number of missing parts, the largest first; filters compare the "2"."""

    def shown(live: LiveRow, now: float) -> str:
        return f"{part(live.row)}/{whole(live.row)}"

    def sort(live: LiveRow) -> SortKey:
        return (part(live.row) - whole(live.row), whole(live.row))

    return Column(title, shown, sort, right=True, amount=lambda live, now: part(live.row))


def age_column(title: str, moment: Callable[[Any], datetime | None], *, wide: bool = False) -> Column:
    """A column with the age of a moment, the newest first; missing values are sorted last."""

    def shown(live: LiveRow, now: float) -> str:
        timestamp = moment(live.row)
        return NONE if timestamp is None else age_text(max(0, int(now - timestamp.timestamp())))

    def sort(live: LiveRow) -> SortKey:
        timestamp = moment(live.row)
        return _LAST if timestamp is None else (0, -timestamp.timestamp())

    def amount(live: LiveRow, now: float) -> float | None:
        timestamp = moment(live.row)
        return None if timestamp is None else now - timestamp.timestamp()

    return Column(title, shown, sort, wide, right=True, ages=True, amount=amount, seconds=True)


def joined(entries: Iterable[str]) -> str:
    """Values in the list format of kubectl."""
    return ",".join(entries)


def label_list(labels: dict[str, str]) -> str:
    """Labels in the list format of kubectl."""
    return ",".join(f"{key}={value}" for key, value in sorted(labels.items()))


NAMESPACE = text("NAMESPACE", lambda row: str(row.metadata.namespace))
NAME = text("NAME", lambda row: str(row.metadata.name))
AGE = age_column("AGE", lambda row: row.metadata.creation_timestamp)
LABELS = text("LABELS", lambda row: label_list(row.metadata.labels), wide=True)
KIND = Column("KIND", lambda live, now: live.kind.title, lambda live: (live.kind.title,))
