"""Patterns for machine names, such as `kube-#`, in which `#` is replaced by the machine's number."""

from __future__ import annotations

from typing import Annotated

from pydantic import AfterValidator, Field

from core.model.base import invalid_value

MAX_MACHINES = 1000
"""The upper limit for the maximum number of machines of a group."""


def expand_pattern(pattern: str, number: int) -> str:
    """Replace each `#` in the pattern with the number."""
    return pattern.replace("#", str(number))


def name_collision(node_pattern: str, gateway_pattern: str) -> str | None:
    """A name that both patterns can produce for any allowed number of machines, or None."""
    prefixes = [pattern.partition("#")[0] for pattern in (node_pattern, gateway_pattern)]
    if not any(first.startswith(second) for first, second in (prefixes, reversed(prefixes))):
        # The patterns start differently, as in most documents, so no number produces the same name.
        return None
    nodes = {expand_pattern(node_pattern, n) for n in range(1, MAX_MACHINES + 2)}
    gateways = (expand_pattern(gateway_pattern, n) for n in range(1, MAX_MACHINES + 1))
    return next((name for name in gateways if name in nodes), None)


def _pattern(text: str) -> str:
    if "#" not in text:
        raise invalid_value("a pattern with a `#` for the machine's number, such as kube-#")
    if len(expand_pattern(text, MAX_MACHINES + 1)) > 63:
        raise invalid_value("a pattern whose names have at most 63 characters")
    return text


NamePattern = Annotated[
    str,
    Field(
        pattern=r"^[a-z]([a-z0-9#-]*[a-z0-9#])?$",
        description="lower-case letters, digits, dashes and a `#` for the machine's number, such as kube-#",
    ),
    AfterValidator(_pattern),
]
