"""Opens screens and dialogs in tests, and waits for them."""

from __future__ import annotations

from tests.tui.driving import Driven, text_of
from tui.dialogs.ask import AskScreen
from tui.main.main_screen import MainScreen
from tui.widgets.line_view import LineView
from tui.widgets.prompt_line import PromptLine


async def run_command(driven: Driven, text: str) -> None:
    await driven.press("colon", *text, "enter")
    await driven.until(lambda: not driven.main.query(PromptLine))


async def form_text(driven: Driven) -> str:
    """Wait for a dialog with fields and return its text."""
    await driven.until(lambda: isinstance(driven.app.screen, AskScreen))
    screen = driven.app.screen
    await driven.until(lambda: screen.focused is not None)
    return "\n".join(text_of(view) for view in screen.query(LineView))


async def opened_form(driven: Driven) -> AskScreen:
    """Wait for a dialog with fields and return it."""
    await form_text(driven)
    assert isinstance(driven.app.screen, AskScreen)
    return driven.app.screen


async def wait_for_main_screen(driven: Driven) -> None:
    await driven.until(lambda: isinstance(driven.app.screen, MainScreen))


async def wait_for_text(driven: Driven, screen_type: type, name: str, expected: str) -> str:
    """Wait until a view contains this text and return all of its text."""
    await driven.until(lambda: isinstance(driven.app.screen, screen_type))
    view = driven.app.screen.query_one(name, LineView)
    await driven.until(lambda: expected in text_of(view))
    return text_of(view)
