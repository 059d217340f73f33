"""Finds the fields in which two objects differ."""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from itertools import zip_longest
from typing import Any

from core.api.live.comparison import FieldDifference
from core.kube.comparison.order import are_named, is_reordered

_ORDER = " (order)"
"""Ends the path of a list whose items have changed places."""

_LONGEST = 80
_ABSENT = object()

_IMPORTANT = ("image", "replicas", "schedule", "type", "host")
"""The names of fields that tell most about a difference, the most important first."""


def find_differences(left: Any, right: Any) -> list[FieldDifference]:
    """The fields with different values, in the order of the objects; items of lists are compared by their names."""
    return list(_walk("", left, right))


def find_reorderings(left: Any, right: Any) -> list[FieldDifference]:
    """Only the lists whose order differs where it counts; they show names, and no value."""
    return [difference for difference in _walk("", left, right) if difference.path.endswith(_ORDER)]


def most_important(found: Sequence[FieldDifference], most: int) -> tuple[FieldDifference, ...]:
    """The differences that tell most, at most this many."""

    def importance(difference: FieldDifference) -> int:
        name = difference.path.rpartition(".")[2]
        return _IMPORTANT.index(name) if name in _IMPORTANT else len(_IMPORTANT)

    return tuple(sorted(found, key=importance)[:most])


def _walk(path: str, left: Any, right: Any) -> Iterator[FieldDifference]:
    if left == right:
        return
    if isinstance(left, dict) and isinstance(right, dict):
        for name in dict.fromkeys((*left, *right)):
            yield from _walk(_inner(path, name), left.get(name, _ABSENT), right.get(name, _ABSENT))
    elif _holds_objects(left) and _holds_objects(right):
        yield from _reordering(path, left, right)
        for name, mine, theirs in _items(left, right):
            yield from _walk(f"{path}[{name}]", mine, theirs)
    else:
        yield FieldDifference(path, *map(_text, _first_changed_lines(left, right)))


def _reordering(path: str, left: list[Any], right: list[Any]) -> Iterator[FieldDifference]:
    if are_named(left) and are_named(right) and is_reordered(path.rpartition(".")[2], left, right):
        names = [[item["name"] for item in side] for side in (left, right)]
        # From the first place that differs, which would otherwise be cut off in a long list.
        start = next(number for number, (mine, theirs) in enumerate(zip(*names, strict=False)) if mine != theirs)
        yield FieldDifference(f"{path}{_ORDER}", *(_text(", ".join(side[start:])) for side in names))


def _inner(path: str, name: str) -> str:
    if "." in name:
        return f"{path}[{name}]"
    return f"{path}.{name}" if path else name


def _holds_objects(value: Any) -> bool:
    return isinstance(value, list) and bool(value) and all(isinstance(item, dict) for item in value)


def _items(left: list[Any], right: list[Any]) -> Iterator[tuple[object, Any, Any]]:
    """Pairs of items with the same name, or the same position if they have no unique names."""
    if are_named(left) and are_named(right):
        mine, theirs = ({item["name"]: item for item in side} for side in (left, right))
        for name in dict.fromkeys((*mine, *theirs)):
            yield name, mine.get(name, _ABSENT), theirs.get(name, _ABSENT)
    else:
        for number, (one, other) in enumerate(zip_longest(left, right, fillvalue=_ABSENT)):
            yield number, one, other


def _first_changed_lines(left: Any, right: Any) -> tuple[Any, Any]:
    """Where two texts of several lines begin to differ; other values as they are."""
    if not (isinstance(left, str) and isinstance(right, str)) or "\n" not in left + right:
        return left, right
    pairs = zip_longest(left.splitlines(), right.splitlines(), fillvalue=_ABSENT)
    return next(((mine, theirs) for mine, theirs in pairs if mine != theirs), (left, right))


def _text(value: Any) -> str | None:
    """A value on one short line, None if it is missing."""
    if value is _ABSENT:
        return None
    text = value if isinstance(value, str) else json.dumps(value, ensure_ascii=False)
    line = text[: _LONGEST + 1].partition("\n")[0]
    return line if len(line) == len(text) else f"{line[:_LONGEST]}…"
