"""Actions on the selection: which ones are offered, whether they are allowed, and running them."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import TYPE_CHECKING

from tui.main.base_screen import BaseScreen
from tui.main.command_prompt import CommandPrompt
from tui.state.console_actions import KEYED_ACTIONS, Offer, describe_subjects, find_offer, key_text, offers, offers_on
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

    def handles_key(self, name: str) -> bool:
        """Whether this action handles its key: of several with the same key, the offered one, else the first.

        The first one then reports where the key is available.
        """
        offered = {offer.action.id for offer in self.offers}
        same_key = _actions_with_key_of(name)
        return name in offered or (offered.isdisjoint(same_key) and name == same_key[0])

    def act(self, name: str) -> None:
        """Run an action on the selection, or report why it is not available."""
        offered = self.offers
        offer = find_offer(offered, name)
        if offer is None and self._screen.chosen is not None and not self._screen.chosen:
            why = "the table is empty" if self._screen.pane.filled else "the table is still loading"
            self._screen.show_notice(Notice(f"nothing is selected: {why}", "unknown"))
        elif offer is None:
            actions = [action for action in KEYED_ACTIONS if action.id in _actions_with_key_of(name)]
            key = key_text(next(action for action in actions if action.id == name), self._screen.shared.keys)
            self._screen.show_notice(Notice(f"{key} is not available here: {describe_subjects(actions)}", "unknown"))
        elif offer.refusal is not None:
            self._screen.show_notice(Notice(f"{offer.action.title}: {offer.refusal}", "degraded"))
        else:
            from tui.dialogs.questions import UNCONFIRMED

            start = start_worker if name in UNCONFIRMED else start_opening
            start(self._screen, partial(self._perform, offer), "actions", exclusive=False)

    async def _perform(self, offer: Offer) -> None:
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
            await perform(self._screen, offer)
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


def _actions_with_key_of(name: str) -> list[str]:
    """The ids of all actions with the same default key as this one, in the order of registration."""
    key = next(action.key for action in KEYED_ACTIONS if action.id == name)
    return [action.id for action in KEYED_ACTIONS if action.key == key]
