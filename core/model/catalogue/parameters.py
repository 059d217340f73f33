"""Parses the parameters of catalogue entries as users type them."""

from __future__ import annotations

from typing import Any

from core.model.catalogue.entry import Entry
from core.model.parsing.yaml_scalars import document_scalar
from core.support.errors import Refusal


def parse_parameter(entry: Entry, name: str, text: str) -> Any:
    """The value of a parameter from the text that the user typed.

    Raises:
        Refusal: the entry has no such parameter.
    """
    parameter = entry.parameters.get(name)
    if parameter is None:
        names = ", ".join(entry.parameters) or "it has none"
        raise Refusal(f"{entry.id} has no parameter {name}", fix=f"its parameters: {names}")
    match parameter.kind:
        case "number" | "flag":
            scalar = document_scalar(text, ())
            return scalar if isinstance(scalar, int) else text
        case "secret":
            source, _, location = text.partition(":")
            return {source: location} if source in ("file", "env") else text
    return text
