"""Actions on the selection: which ones are offered, whether they are allowed, and running them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING

from textual.binding import Binding
from textual.keys import format_key

from core.actions import Action
from tui.key_names import key_name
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
from tui.state.key_hints import KeyHint
from tui.state.keymaps import k9s_hint
from tui.state.shared import describe_error
from tui.textual_internals import bindings_of
from tui.widgets.background_work import start_opening, start_worker
from tui.widgets.messages import Notice

if TYPE_CHECKING:
    from core.api.objects import Target
    from tui.actions.command_keys import CommandKeys
    from tui.themes.command_settings import UserCommand


class SelectionActions:
    """Runs the actions for the keys of the main screen."""

    def __init__(self, screen: BaseScreen, prompt: CommandPrompt) -> None:
        self._screen = screen
        self._prompt = prompt
        self._command_keys: CommandKeys | None = None

    # Offers

    @property
    def offers(self) -> list[Offer]:
        """The actions of the selection: the chosen live objects, or the selected line of the tree."""
        objects = self._screen.chosen
        if objects is None:
            spares_line = self._screen.focus_keeper.is_on_other_rows
            offered = offers(self._screen.line, self._screen.shared.permissions)
            return [offer for offer in offered if not (spares_line and offer.action.danger == "destroys")]
        # A key in an empty table must not act on the line that is selected in the tree.
        status = self._screen.status_of(objects[0].cluster.environment) if objects else None
        return offers_on(objects, status, self._screen.shared.permissions) if status is not None else []

    @property
    def cancels_operation(self) -> bool:
        """Whether the key that cancels means an operation, because the selection has no run."""
        if not self._screen.running_operation:
            return False
        run = find_offer(self.offers, "cancel")
        return run is None or run.refusal is not None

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
        if name == "cancel" and self.cancels_operation:
            self._screen.cancel_operation()
        elif offer is not None:
            self.start(offer, presets)
        elif text := self._why_nothing_is_selected():
            self._screen.show_notice(Notice(text, "unknown", lambda: self._why_nothing_is_selected() == text))
        else:
            text = self._unavailable(name, key, offered)
            self._screen.show_notice(Notice(text, "unknown", lambda: find_offer(self.offers, name) is None))

    def start(self, offer: Offer, presets: Mapping[str, str] | None = None) -> None:
        """Run an action on what it was offered for, or report its refusal."""
        from tui.dialogs.questions import needs_no_question
        from tui.widgets.table_lines import TableLines

        focused = self._screen.focused
        offer = replace(offer, marked=isinstance(focused, TableLines) and bool(focused.table.marked))
        work = partial(self._perform, offer, presets)
        if offer.refusal is not None:
            self._refuse(offer)
        elif needs_no_question(offer):
            # Each key press is one more step, so a second press must not be dropped or cancel the first.
            start_worker(self._screen, work, "actions", exclusive=False)
        else:
            start_opening(self._screen, work, offer.title, offer.subject)

    def _refuse(self, offer: Offer) -> None:
        def holds() -> bool:
            return self._current(offer).refusal is not None

        self._screen.show_notice(Notice(f"{offer.action.title}: {offer.refusal}", "degraded", holds))

    def _current(self, offer: Offer) -> Offer:
        """The offer as it is now; unchanged if something else is selected."""
        now = find_offer(self.offers, offer.action.id)
        return now if now is not None and now.target == offer.target else offer

    def _why_nothing_is_selected(self) -> str:
        if self._screen.chosen is None or self._screen.chosen:
            return ""
        return f"nothing is selected: the table is {'empty' if self._screen.pane.filled else 'still loading'}"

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
            if await self._read_permissions([offer]) and (now := self._current(offer)).refusal:
                self._refuse(now)
                return
            await perform(self._screen, offer, presets)
        except Exception as error:
            self._screen.show_notice(Notice(f"{offer.action.title}: {describe_error(error)}"))

    # The user's own commands

    def bind_commands(self, keys: CommandKeys) -> None:
        """Bind their keys before all others; `handles_command_key` leaves a key to the console where it has a use."""
        self._command_keys = keys
        for key in {key_name(command.key) for command in keys.commands}:
            binding = Binding(key, f"user_command({key!r})", priority=True)
            bindings_of(self._screen).key_to_bindings.setdefault(key, []).insert(0, binding)
        self._screen.offers_changed()

    @property
    def _target(self) -> Target | None:
        return next(iter(self._screen.chosen or ()), None)

    @property
    def commands(self) -> list[UserCommand]:
        """The commands for the selection, also those whose keys do something else there."""
        return self._command_keys.available(self._target) if self._command_keys else []

    @property
    def keyed_commands(self) -> dict[str, UserCommand]:
        """The command that each key runs on the selection."""
        if self._command_keys is None:
            return {}
        offered_keys = {key for offer in self.offers for key in keys_of(offer.action, self._screen.shared.keys)}
        return self._command_keys.by_key(self._target, offered_keys)

    @property
    def command_rows(self) -> list[tuple[str, str, str]]:
        """The commands for the selection as rows of the help."""
        keys = {id(command): format_key(key) for key, command in self.keyed_commands.items()}
        return [(keys.get(id(command), "ctrl+p"), command.title, "") for command in self.commands]

    def with_command_hints(self, hints: Sequence[KeyHint]) -> list[KeyHint]:
        """The hints of the key line, with those of commands instead of what they override."""
        own = [
            KeyHint(format_key(key), command.title, f"user_command({key!r})")
            for key, command in self.keyed_commands.items()
        ]
        overridden = {*self.keyed_commands, *(hint.key for hint in own)}
        kept = [hint for hint in hints if hint.key not in overridden]
        # Help and quit stay last.
        return [*self._cancel_hint(), *kept[:-2], *own, *kept[-2:]]

    def _cancel_hint(self) -> list[KeyHint]:
        if not self.cancels_operation:
            return []
        title = self._screen.running_operation.partition(":")[0]
        return [KeyHint(self._screen.shared.key("action.cancel", "K"), f"Cancel: {title}", "act('cancel')")]

    def handles_command_key(self, key: str) -> bool:
        """Whether a key runs a command, or has no other use; never while text is typed."""
        focused = self._screen.focused
        if self._command_keys is None or (focused is not None and focused.check_consume_key("a", "a")):
            return False
        return key in self.keyed_commands or key not in self._command_keys.bound

    def press_command_key(self, key: str) -> None:
        """Run the command of a key, or say what it is for."""
        if command := self.keyed_commands.get(key):
            self.run_command(command)
        elif self._command_keys is not None:
            self._screen.show_notice(Notice(self._command_keys.explanation(key, self._target), "unknown"))

    def run_command(self, command: UserCommand) -> None:
        """Run a user-defined command on the selected object."""
        from tui.actions.user_commands import view_for

        if command.view:
            self._prompt.run(view_for(command, self._target))
        else:
            title = f"{command.title}: {self._target}" if self._target else command.title
            start_opening(self._screen, partial(self._run_command, command), title)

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
