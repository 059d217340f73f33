"""A strip shows when requests have failed, and hides no failure."""

from __future__ import annotations

import pytest

from core.api.home.events import Downtime
from core.progress.request_strips import RequestStrips

_LETTERS = {"served": ".", "mixed": "m", "failed": "x"}


def drawn(width: int, *totals: tuple[int, int]) -> str:
    strips, downtimes = RequestStrips(), [Downtime("web", "web", *total) for total in totals]
    for cost in downtimes:
        strips.add([cost])
    return "".join(_LETTERS[stretch] for stretch in strips.strip(downtimes[-1], width))


@pytest.mark.parametrize(
    ("width", "totals", "strip"),
    [
        (20, [(2, 0), (2, 0), (5, 3), (7, 4), (9, 4)], "..xxxmm.."),
        (10, [(500, 0), (501, 1), (1000, 1)], ".....m...."),
        (4, [(100, 0), (300, 200), (400, 200)], ".xx."),
        (5, [(40, 3)], "mmmmm"),
        (5, [(40, 3), (2, 0)], ".."),
        (5, [(0, 0)], ""),
    ],
    ids=["a cell each", "one failure", "squeezed", "a late reader", "measured anew", "nothing yet"],
)
def test_the_cells_follow_the_requests(width: int, totals: list[tuple[int, int]], strip: str) -> None:
    assert drawn(width, *totals) == strip


def test_figures_without_a_course_are_one_stretch_unless_a_request_has_failed() -> None:
    assert RequestStrips().strip(Downtime("4 ports", "", 80, 0), 3) == ["served"] * 3
    assert RequestStrips().strip(Downtime("db", "db", 80, 1), 3) == []
