"""Parses the parameters of catalogue entries as users type them."""

from __future__ import annotations

from typing import Any

from core.model.catalogue.entry import Entry
from core.model.parsing.yaml_scalars import document_scalar
from core.support.errors import UnknownName
from core.support.spelling import name_advice


def parse_parameter(entry: Entry, name: str, text: str) -> Any:
    """The value of a parameter from the text that the user typed.

    Raises:
        UnknownName: the entry has no such parameter.
    """
    parameter = entry.parameters.get(name)
    if parameter is None:
        fix = name_advice(name, entry.parameters, "its parameters")
        raise UnknownName(f"{entry.id} has no parameter {name}", fix=fix)
    match parameter.kind:
        case "number" | "flag":
            scalar = document_scalar(text, ())
            return scalar if isinstance(scalar, int) else text
        case "secret":
            source, _, location = text.partition(":")
            return {source: location} if source in ("file", "env") else text
    return text
