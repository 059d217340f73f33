"""Lines painted without Textual's cache look the same and leave no garbage."""

from __future__ import annotations

import gc
from collections.abc import Sequence

import pytest
from rich.segment import Segment
from textual.filter import Monochrome
from textual.geometry import Region
from textual.scroll_view import ScrollView
from textual.strip import Strip

from tests.tui.conftest import Open
from tui.widgets.uncached_strip import UncachedStrip

_PARTS = [Segment("environment "), Segment("日本"), Segment(" lab")]


@pytest.mark.parametrize("cuts", [(20,), (13, 20), (4, 12, 20), (20, 21), (25,), ()])
def test_it_divides_like_any_strip(cuts: Sequence[int]) -> None:
    assert UncachedStrip(_PARTS).divide(cuts) == Strip(_PARTS).divide(cuts)


def test_an_undivided_strip_leaves_no_garbage() -> None:
    gc.collect()
    assert UncachedStrip(_PARTS).divide([20])
    assert gc.collect() == 0


@pytest.mark.parametrize("grey", [False, True])
async def test_a_view_without_borders_looks_the_same_without_the_cache(console: Open, grey: bool) -> None:
    async with console() as driven:
        tree = driven.main.environments
        if grey:
            driven.app._filters.append(Monochrome())
            tree.lines_changed()
        whole = tree.size.region
        assert tree.render_line(0).text.strip()
        for crop in (whole, Region(0, 1, whole.width, 2), Region(3, 0, 9, 4)):
            assert tree.render_lines(crop) == ScrollView.render_lines(tree, crop)
