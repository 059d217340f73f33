"""Quitting the console, with and without runs in progress."""

from __future__ import annotations

import asyncio

import pytest

from core.support.errors import Refusal
from tests.tui.conftest import Open
from tests.tui.driving import Driven, text_of
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import lab
from tui.dialogs.answer import Answer
from tui.main.main_screen import MainScreen
from tui.main.quit_screen import QuitScreen
from tui.widgets.line_view import LineView


@pytest.mark.parametrize("key", ["q", "ctrl+q"])
async def test_quit_leaves_immediately_without_runs(console: Open, key: str) -> None:
    async with console() as driven:
        await driven.press(key)
        await driven.until(lambda: driven.app._exit)


async def test_the_console_closes_while_a_copy_is_in_progress(console: Open, monkeypatch: pytest.MonkeyPatch) -> None:
    started = asyncio.Event()

    async def hang(*_: object) -> None:
        started.set()
        await asyncio.Future()

    monkeypatch.setattr("tui.terminal.clipboard.copy_with_programs", hang)
    async with console() as driven:
        driven.app.copy_to_clipboard("text")
        await started.wait()
    assert not driven.app.return_code


async def quit_question_text(driven: Driven) -> str:
    """Wait for the question about running environments and return its text."""
    await driven.until(lambda: isinstance(driven.app.screen, QuitScreen))
    screen = driven.app.screen
    await driven.until(lambda: isinstance(screen.focused, Answer))
    return "\n".join(text_of(view) for view in screen.query(LineView))


async def test_quit_during_a_run_asks_whether_to_continue_it(console: Open, fake: FakeBackend) -> None:
    fake.statuses["lab"] = lab("deploying")
    async with console() as driven:
        await driven.press("q")
        text = await quit_question_text(driven)
        assert "A run is in progress in lab" in text
        assert "▸ y Leave, and continue the run in the background" in text
        await driven.press("n")
        await driven.until(lambda: isinstance(driven.app.screen, MainScreen))
        assert not driven.app._exit
        await driven.press("q")
        await quit_question_text(driven)
        await driven.press("enter")
        await driven.until(lambda: driven.app._exit)
        assert not fake.called("cancel")


async def test_quit_can_cancel_the_run_and_stays_if_that_is_refused(console: Open, fake: FakeBackend) -> None:
    fake.statuses["lab"] = lab("deploying")
    fake.failures["cancel"] = Refusal("nothing runs in environment lab")
    async with console() as driven:
        await driven.press("q")
        await quit_question_text(driven)
        await driven.press("s")
        await driven.until(lambda: driven.notice == "nothing runs in environment lab")
        assert not driven.app._exit
        fake.failures.clear()
        await driven.press("q")
        await quit_question_text(driven)
        await driven.press("down", "enter")
        await driven.until(lambda: driven.app._exit)
        assert fake.called("cancel")[-1] == ("cancel", "lab")


async def test_quit_asks_about_a_run_that_is_not_shown_yet(console: Open, fake: FakeBackend) -> None:
    async with console() as driven:
        fake.statuses["lab"] = lab("deploying")
        await driven.press("q")
        await quit_question_text(driven)
        assert not driven.app._exit
