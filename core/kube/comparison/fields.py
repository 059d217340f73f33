"""Finds the fields in which two objects differ."""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from itertools import zip_longest
from typing import Any

from core.api.live.comparison import FieldDifference
from core.kube.comparison.order import are_named, is_reordered

_ORDER = " (order)"
"""The suffix of the path of a reordered list."""

_LONGEST = 80
_ABSENT = object()

_IMPORTANT = ("image", "replicas", "schedule", "type", "host")
"""The names of the most informative fields, the most important first."""


def find_differences(left: Any, right: Any) -> list[FieldDifference]:
    """The fields with different values, in the order of the objects; items of lists are compared by their names."""
    return list(_walk("", left, right))


def find_reorderings(left: Any, right: Any) -> list[FieldDifference]:
    """Only the lists whose order differs where it counts; they show names, and no value."""
    return [difference for difference in _walk("", left, right) if difference.path.endswith(_ORDER)]


def most_important(differences: Sequence[FieldDifference], limit: int) -> tuple[FieldDifference, ...]:
    """The most informative differences, at most `limit`."""

    def importance(difference: FieldDifference) -> int:
        name = difference.path.rpartition(".")[2]
        return _IMPORTANT.index(name) if name in _IMPORTANT else len(_IMPORTANT)

    return tuple(sorted(differences, key=importance)[:limit])


def _walk(path: str, left: Any, right: Any) -> Iterator[FieldDifference]:
    if left == right:
        return
    if isinstance(left, dict) and isinstance(right, dict):
        for name in dict.fromkeys((*left, *right)):
            yield from _walk(_child_path(path, name), left.get(name, _ABSENT), right.get(name, _ABSENT))
    elif _is_object_list(left) and _is_object_list(right):
        yield from _reordering(path, left, right)
        for name, left_item, right_item in _paired_items(left, right):
            yield from _walk(f"{path}[{name}]", left_item, right_item)
    else:
        yield FieldDifference(path, *map(_text, _first_changed_lines(left, right)))


def _reordering(path: str, left: list[Any], right: list[Any]) -> Iterator[FieldDifference]:
    if are_named(left) and are_named(right) and is_reordered(path.rpartition(".")[2], left, right):
        names = [[item["name"] for item in side] for side in (left, right)]
        # From the first place that differs, which would otherwise be cut off in a long list.
        start = next(
            number
            for number, (left_name, right_name) in enumerate(zip(*names, strict=False))
            if left_name != right_name
        )
        yield FieldDifference(f"{path}{_ORDER}", *(_text(", ".join(side[start:])) for side in names))


def _child_path(path: str, name: str) -> str:
    if "." in name:
        return f"{path}[{name}]"
    return f"{path}.{name}" if path else name


def _is_object_list(value: Any) -> bool:
    return isinstance(value, list) and bool(value) and all(isinstance(item, dict) for item in value)


def _paired_items(left: list[Any], right: list[Any]) -> Iterator[tuple[object, Any, Any]]:
    """Pairs of items with the same name, or the same position if they have no unique names."""
    if are_named(left) and are_named(right):
        left_by_name, right_by_name = ({item["name"]: item for item in side} for side in (left, right))
        for name in dict.fromkeys((*left_by_name, *right_by_name)):
            yield name, left_by_name.get(name, _ABSENT), right_by_name.get(name, _ABSENT)
    else:
        for number, (left_item, right_item) in enumerate(zip_longest(left, right, fillvalue=_ABSENT)):
            yield number, left_item, right_item


def _first_changed_lines(left: Any, right: Any) -> tuple[Any, Any]:
    """Where two texts of several lines begin to differ; other values as they are."""
    if not (isinstance(left, str) and isinstance(right, str)) or "\n" not in left + right:
        return left, right
    pairs = zip_longest(left.splitlines(), right.splitlines(), fillvalue=_ABSENT)
    return next(((left_line, right_line) for left_line, right_line in pairs if left_line != right_line), (left, right))


def _text(value: Any) -> str | None:
    """A value on one short line, None if it is missing."""
    if value is _ABSENT:
        return None
    text = value if isinstance(value, str) else json.dumps(value, ensure_ascii=False)
    line = text[: _LONGEST + 1].partition("\n")[0]
    return line if len(line) == len(text) else f"{line[:_LONGEST]}…"
