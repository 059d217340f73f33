"""Runs an action on an environment or on one of its components; a console with only contexts never imports this."""

from __future__ import annotations

from typing import TYPE_CHECKING

from tui.actions.components import COMPONENT_FLOWS
from tui.actions.consent import start_run
from tui.actions.environments import ENVIRONMENT_ACTIONS
from tui.actions.run_question import confirm_action
from tui.dialogs.confirm import ConfirmScreen
from tui.dialogs.questions import question
from tui.state.console_actions import Offer

if TYPE_CHECKING:
    from tui.actions.main_view import MainView

_FLOWS = {**ENVIRONMENT_ACTIONS, **COMPONENT_FLOWS}


async def perform_declared(screen: MainView, offer: Offer) -> None:
    """Run the action's own function if it has one; any other is confirmed, and becomes a run."""
    if flow := _FLOWS.get(offer.action.id):
        await flow(screen, offer)
    elif offer.action.id == "pause" or await _confirm(screen, offer):
        # A pause needs no question: the same key ends it.
        await _run(screen, offer)


async def _confirm(screen: MainView, offer: Offer) -> bool:
    if offer.action.id == "cancel":
        return await screen.app.push_screen_wait(ConfirmScreen(screen.shared, question(offer)))
    return await confirm_action(screen, offer)


async def _run(screen: MainView, offer: Offer) -> None:
    """Start an action on a component, or cancel, pause or resume the environment's run; then follow the run."""
    runs, environment = screen.shared.backend().runs, offer.selection.environment.environment
    if offer.action.id == "cancel":
        await runs.cancel(environment)
    elif offer.action.id == "pause":
        await (runs.resume if offer.selection.environment.paused else runs.pause)(environment)
    else:
        assert offer.selection.place, "all other actions are only offered for components"
        await start_run(screen, environment, offer.selection.place, offer.action.id)
        return
    await screen.show_run(environment)
