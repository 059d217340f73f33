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
    label_rules, field_rules = _requirements(labels), [_parse_field_rule(term) for term in fields.split(",") if term]
    if not label_rules and not field_rules:
        return lambda _: True

    def matches(row: Any) -> bool:
        row_labels = _value_at(row, "metadata.labels")
        if label_rules and row_labels is not _UNKNOWN and not selects(label_rules, row_labels or {}):
            return False
        return all(_satisfies(_value_at(row, path), expected, must_equal) for path, expected, must_equal in field_rules)

    return matches


def _requirements(labels: str) -> Selector:
    try:
        return parse_selector(labels)
    except Refusal:
        return ()


def _parse_field_rule(term: str) -> tuple[str, str, bool]:
    """Path, value, and whether the field must be equal to it (kubernetes.io: "Field Selectors")."""
    path, differs, value = term.partition("!=")
    if differs:
        return path, value, False
    path, _, value = term.partition("=")
    return path, value.removeprefix("="), True


def _satisfies(actual: Any, expected: str, must_equal: bool) -> bool:
    return actual is _UNKNOWN or (_text(actual) == expected) is must_equal


def _text(actual: Any) -> str:
    """A field as selectors write it: booleans are "true" and "false"."""
    return str(actual).lower() if isinstance(actual, bool) else str(actual or "")


def _value_at(node: Any, path: str) -> Any:
    for name in path.split("."):
        node = _field(node, name)
        if node is _UNKNOWN:
            break
    return node


def _field(node: Any, name: str) -> Any:
    if isinstance(node, Mapping):
        return node.get(name)
    if isinstance(node, msgspec.Struct) and (attribute := _attribute_names(type(node)).get(name)):
        return getattr(node, attribute)
    return None if node is None else _UNKNOWN


@cache
def _attribute_names(row_type: type[msgspec.Struct]) -> Mapping[str, str]:
    """The attributes of a row type by their names in JSON."""
    return {field.encode_name: field.name for field in msgspec.structs.fields(row_type)}
