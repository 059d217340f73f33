"""Comparisons with the columns of a table: `cpu>500m`, `restarts>=5`, `age<2h`, `status=Running`, `node!=kube-2`.

A title is written in any case, without its spaces and signs, and may be shortened ("mem"). `=` takes several values
with commas between them, and `*` for any text.
"""

from __future__ import annotations

import operator
import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import field
from functools import lru_cache
from typing import Any, Protocol

from core.agent.common.periods import parse_duration
from core.agent.common.quantities import parse_quantity
from core.support.lazy_dataclasses import dataclass

Compare = Callable[[Any, float], bool]

_TERM = re.compile(r"(?<!\S)(!?)(%?[^\W\d_][\w%./()-]*)(<=|>=|!=|==|=|<|>)(\S*)")
_ORDER: Mapping[str, Callable[[float, float], bool]] = {
    "<": operator.lt,
    "<=": operator.le,
    ">": operator.gt,
    ">=": operator.ge,
}
_EXAMPLES = {"CPU": "500m or 1.5", "MEMORY": "512Mi or 2Gi", "CAPACITY": "10Gi"}
_LETTERS = re.compile(r"[^\w%]|_")


class FilterColumn(Protocol):
    """What a comparison needs of a column; `amount` is None for texts, and returns None if a row has no value."""

    @property
    def title(self) -> str: ...
    @property
    def text(self) -> Callable[[Any, float], str]: ...
    @property
    def amount(self) -> Callable[[Any, float], float | None] | None: ...
    @property
    def seconds(self) -> bool: ...


@dataclass(frozen=True, slots=True)
class Term:
    """A comparison; `compare` takes a row and the current time."""

    text: str
    compare: Compare = field(compare=False)


class TermError(ValueError):
    """A comparison that is not valid; the message is a sentence for the user."""


def take_terms(text: str, columns: Sequence[FilterColumn]) -> tuple[tuple[Term, ...], str, str]:
    """Find the comparisons in a filter; returns them, the rest of the text, and the first mistake."""
    terms: list[Term] = []
    problems: list[str] = []
    for match in _TERM.finditer(text):
        try:
            terms.append(Term(match[0], _compare(columns, *match.groups())))
        except TermError as error:
            problems.append(str(error))
    return tuple(terms), _TERM.sub("", text).strip(), next(iter(problems), "")


def _compare(columns: Sequence[FilterColumn], inverse: str, title: str, sign: str, value: str) -> Compare:
    column = _column(columns, title)
    if not value:
        raise TermError(f"{title}{sign} needs a value, such as {_example(column)}")
    compare = _ordered(column, sign, value) if sign in _ORDER else _equal(column, value)
    if bool(inverse) != (sign == "!="):
        return lambda row, now: not compare(row, now)
    return compare


def _column(columns: Sequence[FilterColumn], title: str) -> FilterColumn:
    normalized = _plain(title)
    named = {_plain(column.title): column for column in columns if column.title}
    if normalized in named:
        return named[normalized]
    near = [column for name, column in named.items() if name.startswith(normalized)]
    if len(near) == 1:
        return near[0]
    if near:
        raise TermError(f"{title} may be {' or '.join(column.title.lower() for column in near)}: type more letters")
    raise TermError(f"no column {title!r}: use {', '.join(column.title.lower() for column in named.values())}")


def _ordered(column: FilterColumn, sign: str, value: str) -> Compare:
    amount, compare, limit = column.amount, _ORDER[sign], _amount(column, value)
    if amount is None:
        raise TermError(f"{column.title.lower()} is a text: compare it with = or !=")
    if limit is None:
        raise TermError(
            f"{value!r} cannot be compared with {column.title.lower()}: use a value such as {_example(column)}"
        )

    def ordered(row: Any, now: float) -> bool:
        actual = amount(row, now)
        return actual is not None and compare(actual, limit)

    return ordered


def _equal(column: FilterColumn, value: str) -> Compare:
    """Compares the text, each part of a list such as "a,b", and the amount if there is one."""
    text, amount, expected = column.text, column.amount, _amount(column, value)
    is_wanted = lru_cache(maxsize=1024)(_matcher(value))

    def equal(row: Any, now: float) -> bool:
        if amount is not None and expected is not None and amount(row, now) == expected:
            return True
        return is_wanted(text(row, now))

    return equal


def _matcher(value: str) -> Callable[[str], bool]:
    any_of = "|".join(re.escape(alternative).replace(r"\*", ".*") for alternative in value.split(",") if alternative)
    pattern = re.compile(any_of or re.escape(value), re.IGNORECASE)
    return lambda cell: any(pattern.fullmatch(part) for part in (cell, *cell.split(",")))


def _amount(column: FilterColumn, value: str) -> float | None:
    try:
        return parse_duration(value) if column.seconds else parse_quantity(value.removesuffix("%"))
    except ValueError:
        return None


def _example(column: FilterColumn) -> str:
    if column.seconds:
        return "90s, 2h or 3d"
    if column.amount is None:
        return "a word, or a part of one with *"
    return "80%" if "%" in column.title else _EXAMPLES.get(column.title, "5")


def _plain(title: str) -> str:
    """A title without case, spaces and signs: "PORT(S)" is "ports"."""
    return _LETTERS.sub("", title).casefold()
