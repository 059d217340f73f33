"""Asks for what guardrails want typed, while a change is being made."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Collection
from typing import TYPE_CHECKING

from core.api.operations import Finished, Unconfirmed
from tui.dialogs.ask import AskScreen
from tui.dialogs.question import Question
from tui.dialogs.questions import guardrail_field

if TYPE_CHECKING:
    from tui.actions.main_view import MainView


async def with_guardrails(
    screen: MainView, title: str, verb: str, perform: Callable[[Collection[str]], Awaitable[Finished]]
) -> Finished | None:
    """Perform a change with each text that it asks for; None if the user cancels."""
    confirmed: list[str] = []
    while True:
        try:
            return await perform(confirmed)
        except Unconfirmed as needed:
            question = Question(title, [(str(needed), "warn")], verb, defaults_to_no=True)
            dialog = AskScreen(screen.shared, question, [guardrail_field(needed.text)])
            if await screen.app.push_screen_wait(dialog) is None:
                return None
            confirmed.append(needed.text)
