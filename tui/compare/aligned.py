"""Aligns the lines of two YAML texts, and finds the ones that are worth showing."""

from __future__ import annotations

import difflib
from bisect import bisect_left
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import zip_longest


@dataclass(frozen=True, slots=True)
class Row:
    """A line of both texts; a side is None if it lacks the line."""

    left: str | None
    right: str | None

    @property
    def differs(self) -> bool:
        return self.left != self.right


def align(left: str, right: str) -> list[Row]:
    """The lines of both texts, with equal ones side by side."""
    mine, theirs = left.splitlines(), right.splitlines()
    rows: list[Row] = []
    here = there = 0
    for one, other in [*_anchors(mine, theirs), (len(mine), len(theirs))]:
        rows += _align_part(mine[here:one], theirs[there:other])
        rows += [Row(line, line) for line in mine[one : one + 1]]
        here, there = one + 1, other + 1
    return rows


def _align_part(mine: Sequence[str], theirs: Sequence[str]) -> Iterator[Row]:
    if not mine and not theirs:
        return
    for _, start, end, other_start, other_end in difflib.SequenceMatcher(None, mine, theirs).get_opcodes():
        yield from (Row(*pair) for pair in zip_longest(mine[start:end], theirs[other_start:other_end]))


def _anchors(mine: Sequence[str], theirs: Sequence[str]) -> list[tuple[int, int]]:
    """The numbers of lines that both sides have once and in the same order, as in a patience diff.

    `difflib` compares only what is between them, because its time grows with the square of the number of lines.
    """
    counts, others = Counter(mine), Counter(theirs)
    places = {line: number for number, line in enumerate(theirs)}
    pairs = [(number, places[line]) for number, line in enumerate(mine) if counts[line] == others[line] == 1]
    # The longest increasing sequence: for each length, the pair with the lowest end, and each pair's predecessor.
    ends: list[int] = []
    last: list[int] = []
    before: list[int] = []
    for index, (_, place) in enumerate(pairs):
        length = bisect_left(ends, place)
        before.append(last[length - 1] if length else -1)
        ends[length : length + 1], last[length : length + 1] = [place], [index]
    found, index = [], last[-1] if last else -1
    while index >= 0:
        found.append(pairs[index])
        index = before[index]
    return found[::-1]


def with_parents(rows: Sequence[Row]) -> list[Row]:
    """The lines that differ, each below the keys that contain it, which say where it is."""
    kept = set()
    for number, parents in enumerate(_parents(rows)):
        if rows[number].differs:
            kept |= {number, *parents}
    return [row for number, row in enumerate(rows) if number in kept]


def _parents(rows: Sequence[Row]) -> Iterator[Sequence[int]]:
    """For each line, the numbers of the less indented lines that contain it."""
    above: list[tuple[int, int]] = []
    for number, row in enumerate(rows):
        depth = _depth(row.left if row.left is not None else row.right or "")
        while above and above[-1][0] >= depth:
            above.pop()
        yield [parent for _, parent in above]
        above.append((depth, number))


def _depth(line: str) -> int:
    """The indentation in half steps: items of a list are deeper than its key, though equally indented."""
    text = line.lstrip(" ")
    return 2 * (len(line) - len(text)) + text.startswith("- ")


def unified(rows: Sequence[Row]) -> Iterator[str]:
    """The lines as a text, with "-" before those of the left and "+" before those of the right side."""
    for together in _runs(rows):
        if not together[0].differs:
            yield from (f"  {row.left}" for row in together)
            continue
        yield from (f"- {row.left}" for row in together if row.left is not None)
        yield from (f"+ {row.right}" for row in together if row.right is not None)


def _runs(rows: Sequence[Row]) -> Iterator[Sequence[Row]]:
    """Consecutive lines that all differ or are all equal."""
    start = 0
    for end in range(1, len(rows) + 1):
        if end == len(rows) or rows[end].differs != rows[start].differs:
            yield rows[start:end]
            start = end
