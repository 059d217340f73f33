"""Three-way merge of data: field by field, and list items by their names."""

from __future__ import annotations

import copy
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any


class _Absent:
    """Marks a missing value; copying it returns the same object."""

    def __deepcopy__(self, memo: dict[int, Any]) -> _Absent:
        return self

    def __repr__(self) -> str:
        return "nothing"


ABSENT = _Absent()


@dataclass(frozen=True, slots=True)
class Collision:
    """A field that both sides changed differently; a missing value is `ABSENT`."""

    path: str
    base: Any
    mine: Any
    theirs: Any


@dataclass(frozen=True, slots=True)
class Merge:
    """The merged data; in case of a collision it contains mine."""

    data: Any
    collisions: tuple[Collision, ...]


def merge(base: Any, mine: Any, theirs: Any, identities: Sequence[str] = ("name",)) -> Merge:
    """Apply my changes to their data.

    List items are identified by the first field of `identities` that all of them have with unique values. Any other
    list is treated as one value.
    """
    merging = _Merging(identities)
    data = merging.value("", base, mine, theirs)
    return Merge(data, tuple(merging.collisions))


@dataclass(slots=True)
class _Merging:
    """A merge in progress, with the collisions so far."""

    identities: Sequence[str]
    collisions: list[Collision] = field(default_factory=list)

    def value(self, path: str, base: Any, mine: Any, theirs: Any) -> Any:
        if mine in (base, theirs):
            return copy.deepcopy(theirs)
        if theirs == base:
            return copy.deepcopy(mine)
        sides = (base, mine, theirs)
        if all(isinstance(side, dict) for side in sides):
            return self._fields(path, sides, ".{}" if path else "{}")
        for identity in self.identities:
            if all(_has_identity(side, identity) for side in sides):
                named = [{item[identity]: item for item in side} for side in sides]
                return list(self._fields(path, named, "[{}]").values())
        self.collisions.append(Collision(path, base, mine, theirs))
        return copy.deepcopy(mine)

    def _fields(self, path: str, sides: Sequence[Mapping[Any, Any]], form: str) -> dict[Any, Any]:
        """Merge each field separately; a missing field is treated like a value."""
        base, mine, theirs = sides
        merged: dict[Any, Any] = {}
        for key in (*theirs, *(key for key in mine if key not in theirs)):
            inner = path + form.format(key)
            value = self.value(inner, base.get(key, ABSENT), mine.get(key, ABSENT), theirs.get(key, ABSENT))
            if value is not ABSENT:
                merged[key] = value
        return merged


def _has_identity(value: Any, identity: str) -> bool:
    """Whether the value is a list whose items have unique values in this field."""
    if not isinstance(value, list) or not all(isinstance(item, dict) and identity in item for item in value):
        return False
    names = [item[identity] for item in value]
    return all(isinstance(name, str | int) for name in names) and len(set(names)) == len(names)
