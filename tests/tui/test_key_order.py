"""Keys that arrive together, as over a slow line: each acts on what the keys before it opened, closed or focused."""

from __future__ import annotations

import pytest
from textual.events import Key

from core.support.errors import Trouble
from tests.tui.conftest import Open
from tests.tui.driving import burst
from tests.tui.fakes.backend import FakeBackend
from tui.dialogs.choose import ChooseScreen
from tui.dialogs.text import TextScreen
from tui.logs.logs_screen import LogScreen
from tui.main.help_screen import HelpScreen
from tui.runs.journal_screen import JournalScreen
from tui.widgets.prompt_line import PromptLine

pytestmark = pytest.mark.usefixtures("live_objects")


async def test_a_letter_behind_the_end_of_a_filter_is_a_key(console: Open) -> None:
    async with console() as driven:
        await burst(driven, ":pods default\r/queue\rl")
        await driven.until(lambda: isinstance(driven.app.screen, LogScreen))
        assert "filter: queue" in driven.content


async def test_a_command_is_followed_by_keys_for_its_table(console: Open) -> None:
    async with console() as driven:
        await burst(driven, ":pods default\rjjd")
        await driven.until(lambda: isinstance(driven.app.screen, TextScreen))
        assert isinstance(driven.app.screen, TextScreen)
        assert driven.app.screen.heading == "Pod default/web-6c9f7d4b5-k8wzn"


async def test_escape_ends_a_prompt_before_the_next_key(console: Open) -> None:
    async with console() as driven:
        await burst(driven, "/web\x1b?")
        await driven.until(lambda: isinstance(driven.app.screen, HelpScreen))
        assert not driven.main.query(PromptLine)


@pytest.mark.parametrize("answer", ["y", "\t\r"])
async def test_a_dialog_gets_its_answer(console: Open, fake: FakeBackend, answer: str) -> None:
    async with console() as driven:
        await burst(driven, ":pods default\rR" + answer)
        await driven.until(lambda: any(call[0] == "perform" for call in fake.live.calls))
        assert driven.app.screen is driven.main


async def test_a_form_gets_its_texts_field_by_field(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        await burst(driven, ":pods\rF8080\t9090\r")
        await driven.until(lambda: any(call[0] == "forward" for call in fake.live.calls))
        assert next(call for call in fake.live.calls if call[0] == "forward")[2:] == (8080, 9090)


async def test_a_list_gets_its_choice(console: Open) -> None:
    async with console() as driven:
        await burst(driven, ":pods\r, \r/web\r")
        assert not isinstance(driven.app.screen, ChooseScreen)
        await driven.until(lambda: "filter: web" in driven.content)
        assert "NAMESPACE" not in driven.content


async def test_what_is_typed_for_a_shell_never_acts_on_the_console(console: Open, fake: FakeBackend) -> None:
    fake.live.failures["shell"] = Trouble("the container has no shell")
    async with console() as driven:
        await burst(driven, ":pods\rslld\r")
        await driven.until(lambda: "no shell" in driven.notice)
        assert driven.app.screen is driven.main
        assert not driven.app._typed


async def test_the_palette_gets_its_words(console: Open) -> None:
    async with console() as driven:
        await burst(driven, "\x10journal\r")
        await driven.until(lambda: isinstance(driven.app.screen, JournalScreen))


async def test_a_completion_follows_the_letters_before_it(console: Open) -> None:
    async with console() as driven:
        await burst(driven, ":jou\t")
        assert driven.main.query_one(PromptLine).value == "journal"


@pytest.mark.parametrize("letter", ["д", "λ", "ך", "م", "ლ"])
async def test_letters_of_other_keyboards_act_by_their_position(console: Open, letter: str) -> None:
    """The key `l` of Russian, Greek, Hebrew, Arabic and Georgian keyboards."""
    async with console() as driven:
        await burst(driven, ":pods\r" + letter)
        await driven.until(lambda: isinstance(driven.app.screen, LogScreen))


async def test_letters_of_other_keyboards_are_text_in_a_prompt(console: Open) -> None:
    async with console() as driven:
        await burst(driven, "/дом")
        assert driven.main.query_one(PromptLine).value == "дом"


async def test_a_letter_without_a_position_says_why_nothing_happens(console: Open) -> None:
    async with console() as driven:
        await burst(driven, "中")
        assert driven.notice == "中 is not bound to an action; ? lists the keys"


async def test_letters_typed_before_the_prompt_opens_go_to_the_prompt(console: Open) -> None:
    async with console() as driven:
        for character in ":journal":
            key = {":": "colon"}.get(character, character)
            driven.app.post_message(Key(key, character))
        driven.app.post_message(Key("enter", "\r"))
        await driven.until(lambda: isinstance(driven.app.screen, JournalScreen))
        assert driven.notice == ""
