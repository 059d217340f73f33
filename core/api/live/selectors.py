"""Parses, formats and matches label selectors in kubectl's syntax (kubernetes.io: "Labels and Selectors")."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence

from core.support.errors import Refusal
from core.support.lazy_dataclasses import dataclass

_KEY = r"(?:[A-Za-z0-9.-]+/)?[A-Za-z0-9](?:[A-Za-z0-9._-]*[A-Za-z0-9])?"
_VALUE = r"[A-Za-z0-9](?:[A-Za-z0-9._-]*[A-Za-z0-9])?|"
_SET = re.compile(rf"^({_KEY})\s+(in|notin)\s*\(([^()]*)\)$")
_EQUAL = re.compile(rf"^({_KEY})\s*(==|=|!=)\s*({_VALUE})$")
_THERE = re.compile(rf"^(!?)\s*({_KEY})$")
# A comma between requirements, but not inside the parentheses of a set.
_COMMA = re.compile(r",(?![^()]*\))")

OPERATORS = {"In": "in", "NotIn": "notin", "Exists": "exists", "DoesNotExist": "absent"}
"""The operator of a requirement for each one of `matchExpressions`."""


@dataclass(frozen=True, slots=True)
class Requirement:
    """A condition on a label; `operator` is "in", "notin", "exists" or "absent"."""

    key: str
    operator: str
    values: tuple[str, ...] = ()

    def matches(self, labels: Mapping[str, str]) -> bool:
        """Whether the labels meet the condition; a missing label is in no set."""
        match self.operator:
            case "exists":
                return self.key in labels
            case "absent":
                return self.key not in labels
            case "in":
                return labels.get(self.key) in self.values
        return labels.get(self.key) not in self.values

    def __str__(self) -> str:
        if self.operator in ("exists", "absent"):
            return f"{'!' if self.operator == 'absent' else ''}{self.key}"
        if len(self.values) == 1:
            return f"{self.key}{'=' if self.operator == 'in' else '!='}{self.values[0]}"
        return f"{self.key} {self.operator} ({','.join(self.values)})"


Selector = tuple[Requirement, ...]


def parse_selector(text: str) -> Selector:
    """Parse a selector; an empty one has no requirements.

    Raises:
        Refusal: the selector is invalid; the message names the invalid part.
    """
    parts = [part.strip() for part in _COMMA.split(text)]
    if parts == [""]:
        return ()
    return tuple(_requirement(part) for part in parts)


def selector_text(selector: Sequence[Requirement]) -> str:
    """The selector in the syntax of the API."""
    return ",".join(str(requirement) for requirement in selector)


def selects(selector: Sequence[Requirement], labels: Mapping[str, str]) -> bool:
    """Whether the labels meet every requirement."""
    # A loop, because a filter asks this for each of thousands of rows.
    for requirement in selector:  # noqa: SIM110
        if not requirement.matches(labels):
            return False
    return True


def _requirement(text: str) -> Requirement:
    if match := _SET.match(text):
        values = tuple(value.strip() for value in match[3].split(","))
        return Requirement(match[1], match[2], values)
    if match := _EQUAL.match(text):
        return Requirement(match[1], "notin" if match[2] == "!=" else "in", (match[3],))
    if match := _THERE.match(text):
        return Requirement(match[2], "absent" if match[1] else "exists")
    raise Refusal(
        f"{text!r} is not a valid label selector", fix="write key=value, key!=value, key in (a,b), key or !key"
    )
