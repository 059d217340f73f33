"""Checks label and field selectors on the client, independently of the filtering by the server."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import cache
from typing import Any

import msgspec

from core.api.live.selectors import Selector, parse_selector, selects
from core.support.errors import Refusal

_UNKNOWN = object()


def selector_filter(labels: str, fields: str) -> Callable[[Any], bool]:
    """A function that checks whether a row or an object matches both selectors.

    Selectors on fields that the row type lacks are ignored. Label selectors that only the server can parse, such as
    `size>5`, are left to the server, which reports invalid ones.
    """
    label_rules, wanted = _requirements(labels), [_parsed(term) for term in fields.split(",") if term]
    if not label_rules and not wanted:
        return lambda _: True

    def matches(item: Any) -> bool:
        found = _at(item, "metadata.labels")
        if label_rules and found is not _UNKNOWN and not selects(label_rules, found or {}):
            return False
        return all(_holds(_at(item, path), value, same) for path, value, same in wanted)

    return matches


def _requirements(labels: str) -> Selector:
    try:
        return parse_selector(labels)
    except Refusal:
        return ()


def _parsed(term: str) -> tuple[str, str, bool]:
    """Path, value, and whether the field must be equal to it (kubernetes.io: "Field Selectors")."""
    path, differs, value = term.partition("!=")
    if differs:
        return path, value, False
    path, _, value = term.partition("=")
    return path, value.removeprefix("="), True


def _holds(found: Any, value: str, same: bool) -> bool:
    return found is _UNKNOWN or (_text(found) == value) is same


def _text(found: Any) -> str:
    """A field as selectors write it: booleans are "true" and "false"."""
    return str(found).lower() if isinstance(found, bool) else str(found or "")


def _at(item: Any, path: str) -> Any:
    for name in path.split("."):
        item = _field(item, name)
        if item is _UNKNOWN:
            break
    return item


def _field(item: Any, name: str) -> Any:
    if isinstance(item, Mapping):
        return item.get(name)
    if isinstance(item, msgspec.Struct) and (attribute := _attribute_names(type(item)).get(name)):
        return getattr(item, attribute)
    return None if item is None else _UNKNOWN


@cache
def _attribute_names(row_type: type[msgspec.Struct]) -> Mapping[str, str]:
    """The attributes of a row type by their names in JSON."""
    return {field.encode_name: field.name for field in msgspec.structs.fields(row_type)}
