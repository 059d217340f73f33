"""A filter that is being typed when something else wants the focus."""

from __future__ import annotations

import pytest

from tests.tui.conftest import Open
from tests.tui.objects.tables import objects_tab, open_objects
from tui.widgets.prompt_line import PromptLine

pytestmark = pytest.mark.usefixtures("live_objects")


async def test_a_table_that_opens_late_does_not_turn_letters_into_actions(console: Open) -> None:
    async with console() as driven:
        await open_objects(driven, "lab", "alpha")
        await driven.press("slash", "r")
        await driven.main.show_tab("objects")
        await driven.pilot.pause()
        await driven.press("d")
        assert driven.main.query_one(PromptLine).value == "rd"


async def test_escape_closes_a_prompt_that_has_lost_the_focus(console: Open) -> None:
    async with console() as driven:
        await open_objects(driven, "lab", "alpha")
        await driven.press("slash", "r")
        driven.main.set_focus(objects_tab(driven).lines)
        await driven.press("escape")
        assert not driven.main.query(PromptLine)
