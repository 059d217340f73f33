"""The course of a run's requests to a port, from the figures that the run sends while it measures."""

from __future__ import annotations

from collections.abc import Iterable
from itertools import pairwise
from typing import Literal

from core.api.home.events import Downtime

Stretch = Literal["served", "mixed", "failed"]


class RequestStrips:
    """Keeps, for each port by its name, the numbers of requests and of failures at each measurement."""

    def __init__(self) -> None:
        self._totals: dict[str, list[tuple[int, int]]] = {}

    def add(self, downtimes: Iterable[Downtime]) -> None:
        """Take the figures so far."""
        for downtime in downtimes:
            totals = self._totals.setdefault(downtime.name, [(0, 0)])
            if downtime.requests < totals[-1][0]:
                del totals[1:]
            if downtime.requests > totals[-1][0]:
                _append(totals, (downtime.requests, downtime.failed))

    def strip(self, downtime: Downtime, width: int) -> list[Stretch]:
        """All requests in at most so many cells, the oldest first; no failure is too short for a cell.

        The order within one measurement is not known, so a late reader gets one long stretch, and the record of
        a run with failures none.
        """
        totals = self._totals.get(downtime.name, [(0, 0), (0 if downtime.failed else downtime.requests, 0)])
        count = totals[-1][0]
        cells: list[set[Stretch]] = [set() for _ in range(min(width, count))]
        for before, after in pairwise(totals) if cells else ():
            for cell in cells[before[0] * len(cells) // count : (after[0] - 1) * len(cells) // count + 1]:
                cell.add(_stretch(before, after))
        return [next(iter(cell)) if len(cell) == 1 else "mixed" for cell in cells]


def _append(totals: list[tuple[int, int]], total: tuple[int, int]) -> None:
    """Stretches that are alike become one, so that a long run takes no more room than a short one."""
    if len(totals) > 1 and _stretch(totals[-2], totals[-1]) == _stretch(totals[-1], total):
        totals.pop()
    totals.append(total)


def _stretch(before: tuple[int, int], after: tuple[int, int]) -> Stretch:
    requests, failed = after[0] - before[0], after[1] - before[1]
    return "served" if failed <= 0 else "failed" if failed >= requests else "mixed"
