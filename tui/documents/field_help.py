"""Looks up the help text of a document's fields."""

from __future__ import annotations

import tomllib
from functools import cache
from importlib.resources import files
from typing import NamedTuple

from pydantic import BaseModel


class FieldHelp(NamedTuple):
    """A field's meaning, and an example as it is typed; the meaning of `kind` is that of its class."""

    meaning: str = ""
    example: str = ""


@cache
def field_help(model: type[BaseModel], name: str) -> FieldHelp:
    """The help that the model or its nearest base class has for a field."""
    tables = (read_help().get(owner.__name__, {}) for owner in model.__mro__)
    return next((FieldHelp(*table[name]) for table in tables if name in table), FieldHelp())


@cache
def read_help() -> dict[str, dict[str, list[str]]]:
    """The help by class and field."""
    return tomllib.loads(files("tui.documents").joinpath("field_help.toml").read_text(encoding="utf-8"))
