"""Textual's names of keys."""

from __future__ import annotations

from textual.binding import Binding

_SEPARATORS = {",": "comma", " ": "space"}
"""The characters that a binding cannot contain, because they separate its keys."""


def key_name(key: str) -> str:
    """The name of a character's key, such as "semicolon" for `;`; any other text is returned unchanged."""
    if len(key) != 1:
        return key
    return _SEPARATORS.get(key) or next(iter(Binding.make_bindings([Binding(key, "")]))).key
