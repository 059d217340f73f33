"""Runs an operation on live objects after asking for its arguments."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING

from tui.actions.affected import describe_affected
from tui.actions.guardrails import check_removals
from tui.actions.managers import caution_text, find_caution
from tui.dialogs.ask import AskScreen
from tui.dialogs.confirm import ConfirmScreen
from tui.dialogs.form import Value
from tui.dialogs.questions import live_fields, live_question, needs_no_question
from tui.state.console_actions import Offer
from tui.state.operations import with_undo_key
from tui.widgets.background_work import show_wait
from tui.widgets.messages import Notice

if TYPE_CHECKING:
    from tui.actions.main_view import MainView


async def operate(screen: MainView, offer: Offer, presets: Mapping[str, str] | None = None) -> None:
    """Run an operation on live objects after asking for its arguments; `presets` fills in some of them."""
    arguments = await _arguments(screen, offer, presets or {})
    if arguments is None:
        return
    live, objects = screen.shared.backend().live, await check_removals(screen, offer, arguments)
    if objects is None:
        return
    title = f"{offer.action.title}: {offer.target}"
    if offer.action.id == "drain":
        screen.show_operations()
    show_wait("")
    operation = await screen.operations.perform(live, title, offer.action.id, objects, arguments)
    if needs_no_question(offer) and (caution := await caution_text(screen, offer)):
        # There was no question with this warning.
        text = with_undo_key(operation.notice, operation.undo, screen.shared.keys)
        screen.show_notice(Notice(". ".join([text, *caution]), "degraded"))


async def _arguments(
    screen: MainView, offer: Offer, presets: Mapping[str, str]
) -> dict[str, str | int | bool | None] | None:
    """Ask for the arguments of an action, if it has any; returns None if the user cancels."""
    if needs_no_question(offer):
        return {}
    command = screen.shared.backend().live.command(offer.action.id, offer.selection.objects, presets or None)
    affected = await describe_affected(screen.shared.backend(), offer)
    confirmation, caution = live_question(offer, command, affected), partial(find_caution, screen, offer)
    fields = [replace(field, text=presets.get(field.name, field.text)) for field in live_fields(offer)]
    if not fields:
        return {} if await screen.app.push_screen_wait(ConfirmScreen(screen.shared, confirmation, caution)) else None
    values = await screen.app.push_screen_wait(AskScreen(screen.shared, confirmation, fields, find_caution=caution))
    if values is None:
        return None
    names = {ask.name for ask in offer.action.parameters}
    return {name: _argument(value) for name, value in values.items() if name in names}


def _argument(value: Value) -> str | int | bool | None:
    return int(value) if isinstance(value, float) else value
