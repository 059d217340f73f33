"""Merges two documents that are based on the same version."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from core.model.parsing.three_way_merge import ABSENT, Collision, merge
from core.model.parsing.yaml_reader import UnreadableYaml, read
from core.model.parsing.yaml_writer import to_inline_yaml, to_yaml

_IDENTITIES = ("name", "address", "port")
"""Fields that identify the items of lists: components and applications, machines, ports."""


@dataclass(frozen=True, slots=True)
class MergedDocument:
    """A text with both changes; `collisions` describes the fields in which it contains mine instead of theirs."""

    text: str
    collisions: tuple[str, ...] = ()


def merge_documents(base: str, mine: str, theirs: str) -> MergedDocument:
    """Apply my changes of `base` to their document. If the result equals one of the texts, that text is returned as is.

    If a text is not valid YAML, the result is mine, with one collision for the whole document.
    """
    try:
        base_data, my_data, their_data = (_data(text) for text in (base, mine, theirs))
    except UnreadableYaml:
        return MergedDocument(mine, ("the whole document: one of the versions is not valid YAML",))
    merged = merge(base_data, my_data, their_data, _IDENTITIES)
    collisions = tuple(map(_describe_collision, merged.collisions))
    same = (text for text, data in ((mine, my_data), (theirs, their_data)) if data == merged.data)
    return MergedDocument(next(same, "") or to_yaml(merged.data), collisions)


def _data(text: str) -> Any:
    return read(text).data or {}


def _describe_collision(collision: Collision) -> str:
    base, mine, theirs = map(_describe, (collision.base, collision.mine, collision.theirs))
    return f"{collision.path}: was {base}, yours is {mine}, theirs is {theirs}"


def _describe(value: Any) -> str:
    """Format a value on one line."""
    return "nothing" if value is ABSENT else to_inline_yaml(value)
