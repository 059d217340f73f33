"""Aligns the lines of two YAML texts, and finds the ones that are worth showing."""

from __future__ import annotations

import difflib
from bisect import bisect_left
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import zip_longest


@dataclass(frozen=True, slots=True)
class DiffRow:
    """A line of both texts; a side is None if it lacks the line."""

    left: str | None
    right: str | None

    @property
    def differs(self) -> bool:
        return self.left != self.right


def align(left: str, right: str) -> list[DiffRow]:
    """The lines of both texts, with equal ones side by side."""
    left_lines, right_lines = left.splitlines(), right.splitlines()
    rows: list[DiffRow] = []
    left_start = right_start = 0
    for left_anchor, right_anchor in [*_anchors(left_lines, right_lines), (len(left_lines), len(right_lines))]:
        rows += _align_part(left_lines[left_start:left_anchor], right_lines[right_start:right_anchor])
        rows += [DiffRow(line, line) for line in left_lines[left_anchor : left_anchor + 1]]
        left_start, right_start = left_anchor + 1, right_anchor + 1
    return rows


def _align_part(left: Sequence[str], right: Sequence[str]) -> Iterator[DiffRow]:
    if not left and not right:
        return
    for _, start, end, right_start, right_end in difflib.SequenceMatcher(None, left, right).get_opcodes():
        yield from (DiffRow(*pair) for pair in zip_longest(left[start:end], right[right_start:right_end]))


def _anchors(left: Sequence[str], right: Sequence[str]) -> list[tuple[int, int]]:
    """The numbers of lines that both sides have once and in the same order, as in a patience diff.

    `difflib` compares only what is between them, because its time grows with the square of the number of lines.
    """
    left_counts, right_counts = Counter(left), Counter(right)
    places = {line: number for number, line in enumerate(right)}
    pairs = [(number, places[line]) for number, line in enumerate(left) if left_counts[line] == right_counts[line] == 1]
    # The longest increasing sequence: for each length, the pair with the lowest end, and each pair's predecessor.
    ends: list[int] = []
    last: list[int] = []
    before: list[int] = []
    for index, (_, place) in enumerate(pairs):
        length = bisect_left(ends, place)
        before.append(last[length - 1] if length else -1)
        ends[length : length + 1], last[length : length + 1] = [place], [index]
    anchors, index = [], last[-1] if last else -1
    while index >= 0:
        anchors.append(pairs[index])
        index = before[index]
    return anchors[::-1]


def with_parents(rows: Sequence[DiffRow]) -> list[DiffRow]:
    """The lines that differ, each below the keys that contain it, which say where it is."""
    visible_rows = set()
    for number, parents in enumerate(_parents(rows)):
        if rows[number].differs:
            visible_rows |= {number, *parents}
    return [row for number, row in enumerate(rows) if number in visible_rows]


def _parents(rows: Sequence[DiffRow]) -> Iterator[Sequence[int]]:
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


def unified(rows: Sequence[DiffRow]) -> Iterator[str]:
    """The lines as a text, with "-" before those of the left and "+" before those of the right side."""
    for block in _blocks(rows):
        if not block[0].differs:
            yield from (f"  {row.left}" for row in block)
            continue
        yield from (f"- {row.left}" for row in block if row.left is not None)
        yield from (f"+ {row.right}" for row in block if row.right is not None)


def _blocks(rows: Sequence[DiffRow]) -> Iterator[Sequence[DiffRow]]:
    """Consecutive lines that all differ or are all equal."""
    start = 0
    for end in range(1, len(rows) + 1):
        if end == len(rows) or rows[end].differs != rows[start].differs:
            yield rows[start:end]
            start = end
