"""A slow answer opens a tab while the user is typing into a prompt."""

from __future__ import annotations

import pytest

from tests.tui.conftest import Open
from tests.tui.driving import Driven
from tui.widgets.prompt_line import PromptLine


async def _type(driven: Driven, place: str, key: str) -> None:
    await driven.select("lab", "alpha")
    if place == "table":
        await driven.press("colon", *"pods", "enter")
        await driven.until(lambda: driven.main.view is not None)
    await driven.press(key, "a")


@pytest.mark.parametrize("place", ["tree", "table"])
async def test_the_focus_does_not_return_to_something_hidden(console: Open, place: str) -> None:
    async with console((80, 24)) as driven:
        await _type(driven, place, "colon")
        await driven.main.run_worker(driven.main.show_tab("endpoints")).wait()
        await driven.press("l", "escape")
        assert driven.main.pane.content.has_focus_within
        await driven.press("escape")
        assert driven.main.environments.has_focus and driven.main.environments.is_on_screen


@pytest.mark.parametrize(("place", "key"), [("tree", "slash"), ("table", "slash"), ("table", "colon")])
async def test_a_run_does_not_turn_the_next_letters_into_actions(console: Open, place: str, key: str) -> None:
    async with console((80, 24)) as driven:
        await _type(driven, place, key)
        await driven.main.run_worker(driven.main.show_run("lab")).wait()
        await driven.press("l")
        assert driven.main.query_one(PromptLine).value == "al"
        assert "lab: the Deployment tab shows its run" in driven.notice


@pytest.mark.parametrize("place", ["tree", "table"])
@pytest.mark.parametrize("command", ["nodes", "logs", "ns default"])
async def test_a_filter_keeps_the_focus(console: Open, place: str, command: str) -> None:
    async with console((80, 24)) as driven:
        await _type(driven, place, "slash")
        await driven.main.run_worker(driven.main.prompt.commands.run(command)).wait()
        await driven.press("l")
        prompt = driven.main.query_one(PromptLine)
        assert prompt.value == "al" and prompt.is_on_screen
        assert ("was not opened, because you were typing" in driven.notice) == (place == "tree" or command == "logs")
