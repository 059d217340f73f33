"""Actions on the selection: which ones are offered, whether they are allowed, and running them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import partial
from typing import TYPE_CHECKING

from textual.binding import Binding
from textual.keys import format_key

from core.actions import Action
from tui.main.base_screen import BaseScreen
from tui.main.command_prompt import CommandPrompt
from tui.state.console_actions import (
    ALL_ACTIONS,
    KEYED_ACTIONS,
    Offer,
    describe_subjects,
    find_offer,
    keys_of,
    offers,
    offers_on,
)
from tui.state.keymaps import k9s_hint
from tui.state.shared import describe_error
from tui.textual_internals import bindings_of
from tui.widgets.background_work import start_opening, start_worker
from tui.widgets.messages import Notice

if TYPE_CHECKING:
    from tui.themes.preferences import UserCommand


class SelectionActions:
    """Runs the actions for the keys of the main screen."""

    def __init__(self, screen: BaseScreen, prompt: CommandPrompt) -> None:
        self._screen = screen
        self._prompt = prompt
        self._commands: dict[str, UserCommand] = {}

    # Offers

    @property
    def offers(self) -> list[Offer]:
        """The actions of the selection: the chosen live objects, or the selected line of the tree."""
        objects = self._screen.chosen
        if objects is None:
            return offers(self._screen.line, self._screen.shared.permissions)
        # A key in an empty table must not act on the line that is selected in the tree.
        status = self._screen.status_of(objects[0].cluster.environment) if objects else None
        return offers_on(objects, status, self._screen.shared.permissions) if status is not None else []

    def handles_key(self, name: str, key: str) -> bool:
        """Whether this action handles a key: of several with this key, the nearest offered one, else the first.

        The first one then reports where the key is available.
        """
        same_key = [action.id for action in self._actions_with(key)]
        return name == next((offer.action.id for offer in self.offers if offer.action.id in same_key), same_key[0])

    def _actions_with(self, key: str) -> list[Action]:
        return [action for action in KEYED_ACTIONS if key in keys_of(action, self._screen.shared.keys)]

    def act(self, name: str, key: str = "", presets: Mapping[str, str] | None = None) -> None:
        """Run an action on the selection, or report why it is not available; `presets` fill in its arguments."""
        offered = self.offers
        offer = find_offer(offered, name)
        if offer is None and self._screen.chosen is not None and not self._screen.chosen:
            why = "the table is empty" if self._screen.pane.filled else "the table is still loading"
            self._screen.show_notice(Notice(f"nothing is selected: {why}", "unknown"))
        elif offer is None:
            self._screen.show_notice(Notice(self._unavailable(name, key, offered), "unknown"))
        elif offer.refusal is not None:
            self._screen.show_notice(Notice(f"{offer.action.title}: {offer.refusal}", "degraded"))
        else:
            from tui.dialogs.questions import UNCONFIRMED

            start = start_worker if name in UNCONFIRMED else start_opening
            start(self._screen, partial(self._perform, offer, presets), "actions", exclusive=False)

    def _unavailable(self, name: str, key: str, offered: Sequence[Offer]) -> str:
        """Where a key is available, or what to press if it does something here in k9s."""
        if not key:
            action = next(action for action in ALL_ACTIONS if action.id == name)
            return f"{action.title} is not available here: {describe_subjects([action])}"
        keys = self._screen.shared.keys
        here = (
            Binding(own, "", offer.action.title, id=f"action.{offer.action.id}")
            for offer in offered
            for own in keys_of(offer.action, keys)
        )
        where = f"{format_key(key)} is not available here: {describe_subjects(self._actions_with(key))}"
        return (self._screen.shared.keymap != "k9s" and k9s_hint(key, here)) or where

    async def _perform(self, offer: Offer, presets: Mapping[str, str] | None) -> None:
        from tui.actions.perform import perform

        try:
            # The key may be pressed before the permissions of the selection were read.
            if (
                await self._read_permissions([offer])
                and (now := find_offer(self.offers, offer.action.id))
                and now.refusal
            ):
                self._screen.show_notice(Notice(f"{offer.action.title}: {now.refusal}", "degraded"))
                return
            await perform(self._screen, offer, presets)
        except Exception as error:
            self._screen.show_notice(Notice(f"{offer.action.title}: {describe_error(error)}"))

    def bind_command(self, command: UserCommand) -> None:
        """Bind a user-defined command to its key."""
        self._commands[command.title] = command
        bindings_of(self._screen).bind(command.key, f"user_command({command.title!r})", command.title)

    def run_command(self, title: str) -> None:
        """Run a user-defined command on the selected object."""
        command = self._commands[title]
        if command.view:
            self._prompt.run(command.view)
        else:
            start_worker(self._screen, partial(self._run_command, command), "actions", exclusive=False)

    async def _run_command(self, command: UserCommand) -> None:
        from tui.actions.user_commands import run_user_command

        try:
            await run_user_command(self._screen, command)
        except Exception as error:
            self._screen.show_notice(Notice(f"{command.title}: {describe_error(error)}"))

    # Permissions

    def review(self) -> None:
        """Read the permissions that the offered actions need, unless they are already known."""
        if self._screen.shared.api is not None and self._screen.discovery.unknown_rights(self.offers):
            start_worker(self._screen, self._review, "rights")

    async def _review(self) -> None:
        if await self._read_permissions(self.offers):
            self._screen.offers_changed()

    async def _read_permissions(self, offered: Sequence[Offer]) -> bool:
        """Read the permissions that these actions need; True if something new is known."""
        if not any(offer.selection.objects for offer in offered):
            return False
        try:
            return await self._screen.discovery.review(offered)
        except Exception:
            # Unknown permissions do not block an action: the server refuses it if necessary, with a reason.
            return False
