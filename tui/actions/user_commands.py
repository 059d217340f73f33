"""Runs the user-defined commands that the settings bind to keys."""

from __future__ import annotations

import asyncio
import os
from asyncio.subprocess import DEVNULL, PIPE, STDOUT
from collections.abc import Mapping
from contextlib import AbstractAsyncContextManager
from typing import TYPE_CHECKING

from core.actions.live import user_command
from core.api.objects import Target
from core.api.operations import Unconfirmed
from core.support.errors import Refusal
from tui.actions.guardrails import confirm_removals
from tui.dialogs.ask import AskScreen
from tui.dialogs.confirm import ConfirmScreen
from tui.dialogs.questions import command_question, guardrail_field
from tui.dialogs.text import TextScreen
from tui.state.console_actions import Offer, offer_for
from tui.terminal.handover import run_program
from tui.themes.preferences import UserCommand
from tui.widgets.glyphs import State
from tui.widgets.messages import Notice

if TYPE_CHECKING:
    from tui.actions.main_view import MainView


async def run_user_command(screen: MainView, command: UserCommand) -> None:
    """Run the program for the selected object, in the terminal or with its output on a page.

    Raises:
        Refusal: no object of its kinds is selected, or read-only mode or a guardrail refuses it.
    """
    offer = _offer(screen, command)
    if not await _is_confirmed(screen, command, offer):
        return
    try:
        await _run(screen, command, offer.confirmed.selection.objects[0])
    except Unconfirmed as needed:
        if targets := await confirm_removals(screen, offer, needed):
            await _run(screen, command, targets[0])


def _offer(screen: MainView, command: UserCommand) -> Offer:
    chosen = screen.chosen or ()
    status = screen.status_of(chosen[0].cluster.environment) if chosen else None
    if status is None:
        raise Refusal("select an object in a table first")
    kind = chosen[0].kind
    if command.kinds and kind.names.isdisjoint(map(str.lower, command.kinds)):
        raise Refusal(f"this command is for {', '.join(command.kinds)}, not for {kind.id}")
    action = user_command(command.title, dangerous=command.dangerous)
    offer = offer_for(action, chosen, status, screen.shared.permissions)
    if offer.refusal is not None:
        raise Refusal(offer.refusal.removeprefix(f"{command.title}: "))
    return offer


async def _is_confirmed(screen: MainView, command: UserCommand, offer: Offer) -> bool:
    question = command_question(offer, command.run)
    if offer.text_to_type:
        fields = [guardrail_field(offer.text_to_type)]
        return await screen.app.push_screen_wait(AskScreen(screen.shared, question, fields)) is not None
    if not command.confirm:
        return True
    return await screen.app.push_screen_wait(ConfirmScreen(screen.shared, question))


async def _run(screen: MainView, command: UserCommand, target: Target) -> None:
    def program() -> AbstractAsyncContextManager[Mapping[str, str]]:
        return screen.shared.backend().live.program(target, command.run, dangerous=command.dangerous)

    async def read() -> str:
        async with program() as variables:
            return await _output(command.run, variables)

    title = f"{command.title}: {target}"
    if not command.page:
        async with program() as variables:
            status = await run_program(screen.app, ("sh", "-c", command.run), variables)
        state: State = "ready" if status == 0 else "unknown"
        screen.show_notice(Notice(f"{command.title} ended with exit code {status}", state))
    elif command.confirm or command.dangerous:
        # A page reads its text again when it is reloaded, which must not repeat such a command.
        screen.show_notice(Notice(f"{command.title} is running", "working"))
        output = await read()
        screen.show_notice(Notice(f"{command.title} has ended", "unknown"))
        screen.app.push_screen(TextScreen(screen.shared, title, lambda: asyncio.sleep(0, output)))
    else:
        screen.app.push_screen(TextScreen(screen.shared, title, read))


async def _output(run: str, variables: Mapping[str, str]) -> str:
    """What the program prints, errors included."""
    process = await asyncio.create_subprocess_exec(
        "sh", "-c", run, env={**os.environ, **variables}, stdin=DEVNULL, stdout=PIPE, stderr=STDOUT
    )
    try:
        output, _ = await process.communicate()
    finally:
        if process.returncode is None:
            process.kill()
    ending = f"\n(exit code {process.returncode})" if process.returncode else ""
    return output.decode(errors="replace") + ending
