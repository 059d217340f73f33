"""etcd's keys with their values and versions."""

from __future__ import annotations

from bisect import bisect_left, insort
from dataclasses import dataclass, replace
from itertools import islice, takewhile


@dataclass(frozen=True, slots=True)
class KeyValue:
    """A key and its value, with the store's revisions at creation and at the last change; `version` counts changes."""

    key: str
    value: str
    created: int
    modified: int
    version: int


@dataclass(frozen=True, slots=True)
class Range:
    """The keys from `start` up to, but excluding, `end`; only `start` without an `end`. "\\0" means no upper bound."""

    start: str
    end: str = ""

    @classmethod
    def of(cls, key: str, *, prefix: bool) -> Range:
        """One key, or all keys with this prefix."""
        return cls(key, after_prefix(key)) if prefix else cls(key)

    def __contains__(self, key: str) -> bool:
        if not self.end:
            return key == self.start
        return key >= self.start and (self.end == "\0" or key < self.end)

    def covers(self, other: Range) -> bool:
        """Whether this range contains every key of the other one."""
        if not other.end:
            return other.start in self
        if not self.end or other.start < self.start:
            return False
        return self.end == "\0" or (other.end != "\0" and other.end <= self.end)


def after_prefix(prefix: str) -> str:
    """The first key after all keys with a prefix, as etcd writes it."""
    return prefix[:-1] + chr(ord(prefix[-1]) + 1) if prefix else "\0"


class Keys:
    """The key-value store; every change gets a new revision, and revisions are never reused."""

    def __init__(self) -> None:
        self.revision = 1
        self._pairs: dict[str, KeyValue] = {}
        self._order: list[str] = []

    def __len__(self) -> int:
        return len(self._pairs)

    def get(self, key_range: Range) -> list[KeyValue]:
        """The pairs of a range, sorted by key."""
        first = bisect_left(self._order, key_range.start)
        return [self._pairs[key] for key in takewhile(key_range.__contains__, islice(self._order, first, None))]

    def put(self, key: str, value: str) -> None:
        """Set a key."""
        self.revision += 1
        if key not in self._pairs:
            insort(self._order, key)
        previous = self._pairs.get(key) or KeyValue(key, value, self.revision, self.revision, 0)
        self._pairs[key] = replace(previous, value=value, modified=self.revision, version=previous.version + 1)

    def delete(self, key_range: Range) -> int:
        """Delete a range and return the number of deleted keys."""
        deleted = self.get(key_range)
        self.revision += bool(deleted)
        for pair in deleted:
            del self._pairs[pair.key]
            self._order.remove(pair.key)
        return len(deleted)

    def restore(self, revision: int, pairs: list[KeyValue]) -> None:
        """Load saved pairs."""
        self.revision, self._pairs = revision, {pair.key: pair for pair in pairs}
        self._order = sorted(self._pairs)
