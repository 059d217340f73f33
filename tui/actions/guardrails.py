"""Asks for confirmation when a guardrail protects something that an action would remove besides its targets."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from core.api.live.clusters import Arguments
from core.api.objects import Target
from core.api.operations import Unconfirmed
from tui.dialogs.ask import AskScreen
from tui.dialogs.questions import guardrail_field, removal_question
from tui.state.console_actions import Offer

if TYPE_CHECKING:
    from tui.actions.main_view import MainView


async def check_removals(screen: MainView, offer: Offer, arguments: Arguments) -> Sequence[Target] | None:
    """The targets, with the confirmation that the guardrails require; None if the user cancels.

    What an action removes depends on its arguments, so this comes after its own question.

    Raises:
        Refusal: a guardrail refuses the action.
    """
    targets = offer.confirmed.selection.objects
    try:
        if offer.selection.guardrails.rules:
            await screen.shared.backend().live.check_allowed(offer.action.id, targets, arguments)
    except Unconfirmed as needed:
        return await confirm_removals(screen, offer, needed)
    return targets


async def confirm_removals(screen: MainView, offer: Offer, needed: Unconfirmed) -> Sequence[Target] | None:
    """Let the user type what the backend asks for; returns the confirmed targets, None if the user cancels."""
    dialog = AskScreen(screen.shared, removal_question(offer, needed.removed), [guardrail_field(needed.text)])
    if await screen.app.push_screen_wait(dialog) is None:
        return None
    return [replace(target, confirmed=needed.text) for target in offer.selection.objects]
