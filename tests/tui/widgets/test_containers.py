"""A container that renders one line for all of them looks like one that renders each."""

from __future__ import annotations

import pytest
from textual.app import App, ComposeResult
from textual.geometry import Region
from textual.widget import Widget

from tui.widgets.containers import Stack


class _Framed(App[None]):
    CSS = "Stack { width: 20; height: 9; border: round red; padding: 1 2; background: blue; }"

    def compose(self) -> ComposeResult:
        ground = Stack()
        ground.border_title = "title"
        yield ground


@pytest.mark.parametrize(
    "crop",
    [Region(0, 0, 20, 9), Region(0, 3, 20, 1), Region(0, 4, 20, 5), Region(3, 0, 8, 6), Region(0, 3, 20, 3)],
    ids=["whole", "one line", "its end", "a part of its width", "inside"],
)
async def test_its_lines_equal_those_of_any_widget(crop: Region) -> None:
    app = _Framed()
    async with app.run_test(size=(40, 20)):
        ground = app.query_one(Stack)
        assert ground.render_lines(crop) == Widget.render_lines(ground, crop)
        assert len(ground.render_lines(crop)) == crop.height
