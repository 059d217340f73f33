"""Validates the keys in the user's configuration: unknown IDs, invalid keys and conflicts."""

from __future__ import annotations

import importlib
import pkgutil
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace

from textual.app import App
from textual.binding import Binding
from textual.dom import DOMNode
from textual.keys import Keys

import tui
from tui.key_names import NO_KEY, is_key, key_name, split_keys
from tui.textual_internals import inherits_bindings

_MODIFIERS = {"ctrl", "alt", "shift", "super", "hyper", "meta"}
_CHARACTERS = {key_name(chr(code)) for code in range(32, 127)}
_KEY_NAMES = {name for name in {key.value.rpartition("+")[2] for key in Keys} | _CHARACTERS if len(name) > 1} - {
    "return"
}
"""The names of keys other than letters and digits; Textual calls the return key "enter"."""

_SYNTAX = 'write it as "f12", "ctrl+x", "escape" or "semicolon"'


@dataclass(frozen=True, slots=True)
class KeyBinding:
    """A binding of the console: its ID, description, default keys and the class that defines it."""

    id: str
    title: str
    keys: tuple[str, ...]
    owner: type[DOMNode]
    priority: bool = False


def classes_with_bindings() -> list[type[DOMNode]]:
    """The console's classes that define bindings; imports all modules of the console."""
    classes: list[type[DOMNode]] = []
    for module in pkgutil.walk_packages(tui.__path__, "tui."):
        if module.name == "tui.__main__":
            continue
        for member in vars(importlib.import_module(module.name)).values():
            is_own = isinstance(member, type) and member.__module__ == module.name
            if is_own and issubclass(member, DOMNode) and "BINDINGS" in vars(member):
                classes.append(member)
    return classes


def bindings() -> list[KeyBinding]:
    """Every binding of the console."""
    return [binding for owner in classes_with_bindings() for binding in _bindings_of(owner)]


def with_keys(all_bindings: Iterable[KeyBinding], keymap: Mapping[str, str]) -> list[KeyBinding]:
    """The bindings with the keys that a keymap gives them."""
    return [replace(binding, keys=_keys(binding, keymap)) for binding in all_bindings]


def find_keymap_errors(keymap: Mapping[str, str], all_bindings: Iterable[KeyBinding]) -> list[str]:
    """Find unknown IDs, invalid keys, and keys with two meanings that are active at the same time."""
    bound = {binding.id: binding for binding in all_bindings}
    errors = [f'keys: unknown id "{name}"' for name in keymap if name not in bound]
    for name, keys in keymap.items():
        invalid_keys = [key for key in map(str.strip, keys.split(",")) if not _is_valid(key) and key != NO_KEY]
        errors += [f'keys: {name}: "{key}" is not a valid key: {_SYNTAX}' for key in invalid_keys]
    for name, keys in keymap.items():
        if name in bound:
            for other in bound.values():
                shared = set(_split(keys)) & set(_keys(other, keymap))
                if (
                    other.id != name
                    and shared
                    and _are_active_together(bound[name], other)
                    and not _share_default_key(bound[name], other)
                ):
                    meaning = f"{', '.join(sorted(shared))} is {bound[name].title} ({name})"
                    errors.append(f"keys: {meaning} and {other.title} ({other.id}): choose another key")
    return list(dict.fromkeys(errors))


def find_taken_keys(
    titles_by_key: Mapping[str, str], all_bindings: Iterable[KeyBinding], active: Iterable[type[DOMNode]]
) -> dict[str, str]:
    """An error for each of these keys that is invalid, or means something else in one of these classes."""
    errors = {key: f'commands: "{key}" is not a valid key: {_SYNTAX}' for key in titles_by_key if not _is_valid(key)}
    owners = {owner for widget in active for owner in widget.__mro__}
    for binding in all_bindings:
        for key in set(titles_by_key) & set(binding.keys) if binding.owner in owners else ():
            errors[key] = f"commands: {key} is {binding.title}: choose another key for {titles_by_key[key]}"
    return errors


def _bindings_of(owner: type[DOMNode]) -> Iterator[KeyBinding]:
    for binding in owner.BINDINGS:
        if isinstance(binding, Binding) and binding.id:
            yield KeyBinding(binding.id, binding.description, tuple(_split(binding.key)), owner, binding.priority)


def _keys(binding: KeyBinding, keymap: Mapping[str, str]) -> tuple[str, ...]:
    return tuple(_split(keymap[binding.id])) if binding.id in keymap else binding.keys


def _split(keys: str) -> list[str]:
    return [key for key in split_keys(keys) if is_key(key)]


def _is_valid(key: str) -> bool:
    """Whether Textual ever reports this key. Names are in lower case; shift and a letter is the capital letter."""
    *modifiers, name = key.split("+")
    if key == Keys.ControlAt:
        return True
    if len(key) == 1 or not modifiers:
        return len(key) == 1 or name in _KEY_NAMES
    return set(modifiers) <= _MODIFIERS and (
        name in _KEY_NAMES or (len(name) == 1 and name.islower() and modifiers != ["shift"])
    )


def _are_active_together(binding: KeyBinding, other: KeyBinding) -> bool:
    """Whether both bindings are active at the same time: one class has them, or one inherits from the other."""
    if any(each.priority and issubclass(each.owner, App) for each in (binding, other)):
        return True
    return binding.owner in _inherited_classes(other.owner) or other.owner in _inherited_classes(binding.owner)


def _inherited_classes(owner: type[DOMNode]) -> list[type]:
    """The classes whose bindings a class has: itself and those it inherits bindings from."""
    chain: list[type] = []
    for cls in owner.__mro__:
        chain.append(cls)
        if not inherits_bindings(cls):
            break
    return chain


def _share_default_key(binding: KeyBinding, other: KeyBinding) -> bool:
    """Whether two actions share a key by default: they apply to different selections and can share any other key."""
    return bool(set(binding.keys) & set(other.keys))
