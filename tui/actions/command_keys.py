"""Decides which of the user's commands a key runs: one key may serve several kinds, and the console besides."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass

from textual.app import App
from textual.dom import DOMNode

from core.api.objects import Target
from tui.key_names import key_name
from tui.keymap import KeyBinding, find_taken_keys
from tui.state.console_actions import KEYED_ACTIONS
from tui.themes.command_settings import UserCommand

_ESSENTIAL = frozenset({"escape", "enter", "tab"})
"""Besides the keys that work everywhere, these cannot be overridden."""

_FOR_SOME_KINDS = frozenset(f"action.{action.id}" for action in KEYED_ACTIONS if "object" not in action.subjects)


@dataclass(frozen=True, slots=True)
class CommandKeys:
    """The commands that have their keys; the console has the `bound` keys, and in every table the `taken` ones."""

    commands: Sequence[UserCommand] = ()
    bound: Collection[str] = ()
    taken: Collection[str] = ()

    def available(self, target: Target | None) -> list[UserCommand]:
        """The commands for a selection, those that are most specific to it first."""
        ranks = ((_rank(command, target), at) for at, command in enumerate(self.commands))
        return [self.commands[at] for _, at in sorted((rank, at) for rank, at in ranks if rank is not None)]

    def by_key(self, target: Target | None, offered_keys: Collection[str]) -> dict[str, UserCommand]:
        """The command that each key runs on a selection, where the console's actions have `offered_keys`."""
        chosen: dict[str, UserCommand] = {}
        for command in self.available(target):
            key = key_name(command.key)
            if _overrides(command, target) or not (key in self.taken or key in offered_keys):
                chosen.setdefault(key, command)
        return chosen

    def explanation(self, key: str, target: Target | None) -> str:
        """Why a key that runs no command does nothing."""
        commands = [command for command in self.commands if key_name(command.key) == key]
        if target is None:
            return f"{commands[0].title}: select an object in a table first"
        kinds = dict.fromkeys(kind for command in commands for kind in command.kinds)
        return f"{commands[0].title}: this command is for {', '.join(kinds)}, not for {target.kind.id}"


def check_commands(
    commands: Iterable[UserCommand], bindings: Iterable[KeyBinding], active: Collection[type[DOMNode]]
) -> tuple[CommandKeys, list[str]]:
    """The commands that can ever get their keys beside the bindings of these classes, and errors for the others."""
    owners = {owner for widget in active for owner in widget.__mro__}
    bound = [binding for binding in bindings if binding.owner in owners]
    taken = [binding for binding in bound if binding.id not in _FOR_SOME_KINDS]
    usable, errors = [], []
    for command in commands:
        error = _key_error(command, taken if command.needs_object else bound, active)
        errors += [error] if error else []
        usable += [] if error else [command]
    return CommandKeys(usable, _keys(bound), _keys(taken)), errors


def _key_error(command: UserCommand, rivals: Sequence[KeyBinding], active: Collection[type[DOMNode]]) -> str:
    key = key_name(command.key)
    essential = [binding for binding in rivals if key in _ESSENTIAL or issubclass(binding.owner, App)]
    if error := find_taken_keys({key: command.title}, essential, active).get(key):
        return error
    error = None if command.override else find_taken_keys({key: command.title}, rivals, active).get(key)
    return f"{error}, or add override = true" if error else ""


def _keys(bindings: Iterable[KeyBinding]) -> frozenset[str]:
    return frozenset(key for binding in bindings for key in binding.keys)


def _rank(command: UserCommand, target: Target | None) -> int | None:
    """How specific a command is to a selection, 0 being the most; None if it is not for it."""
    if not command.needs_object:
        return 4
    if target is None:
        return None
    if command.is_for_container_of(target):
        return 0 if target.container else 3
    if command.is_for_kind_of(target):
        return 1
    return None if command.kinds else 2


def _overrides(command: UserCommand, target: Target | None) -> bool:
    """A command for containers overrides keys on a container, not on its pod: `d` there still describes."""
    return command.override and _rank(command, target) != 3
