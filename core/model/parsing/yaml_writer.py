"""Converts models to plain data and YAML, without defaults."""

from __future__ import annotations

from enum import Enum
from typing import TYPE_CHECKING, Any

import yaml

from core.model.parsing.yaml_scalars import needs_quotes

if TYPE_CHECKING:
    from pydantic import BaseModel

_ALWAYS_WRITTEN = frozenset({"kind", "workers", "gateways", "count", "max"})
"""Fields that are written even with their default: those that identify parts, and those that scaling changes."""

_WRITTEN_IF_SET = frozenset({"replicas", "wireguard"})
"""Fields that mean something else when left out: the catalogue decides, or nobody has decided."""


def to_plain_data(value: Any) -> Any:
    """Convert a value to mappings, lists and scalars."""
    # Not `isinstance`: the console writes objects with this module, and should not have to import pydantic for that.
    if hasattr(type(value), "model_fields"):
        return _fields(value)
    if isinstance(value, dict):
        return {key: to_plain_data(item) for key, item in value.items()}
    if isinstance(value, tuple | list):
        return [to_plain_data(item) for item in value]
    return value.value if isinstance(value, Enum) else value


def to_yaml(data: Any) -> str:
    """Write plain data as YAML, with the innermost mappings and lists on one line."""
    text: str = yaml.dump(data, Dumper=_Dumper, sort_keys=False, allow_unicode=True, default_flow_style=None, width=120)
    return text


def to_inline_yaml(data: Any) -> str:
    """Write plain data as YAML on a single line of any length."""
    text: str = yaml.dump(
        data, Dumper=_LineDumper, sort_keys=False, allow_unicode=True, default_flow_style=True, width=10**9
    )
    return text.removesuffix("...\n").strip()


_LINE_BREAKS = frozenset("\x85\u2028\u2029")
"""Characters that are line breaks only in YAML 1.1; PyYAML would fold them inside single quotes."""


def represent_text(dumper: yaml.SafeDumper, text: str, style: str | None = None) -> yaml.ScalarNode:
    """Write a text in a style that every parser reads as text."""
    if not _LINE_BREAKS.isdisjoint(text):
        style = '"'
    elif needs_quotes(text):
        style = "'"
    return dumper.represent_scalar("tag:yaml.org,2002:str", text, style=style)


class _Dumper(yaml.SafeDumper):
    """Writes no aliases and indents lists, so that a diff only shows actual changes."""

    def ignore_aliases(self, data: Any) -> bool:
        return True

    def increase_indent(self, flow: bool = False, indentless: bool = False) -> None:
        super().increase_indent(flow, indentless=False)


_Dumper.add_representer(str, represent_text)


class _LineDumper(_Dumper):
    """Writes line ends as escapes."""


_LineDumper.add_representer(str, lambda dumper, text: represent_text(dumper, text, '"' if "\n" in text else None))


def _fields(model: BaseModel) -> dict[str, Any]:
    output: dict[str, Any] = {}
    values: dict[str, Any] = {}
    # What an application sets overrides its entry, also if that is the model's default, as `ports: []` is.
    overriding = model.model_fields_set if getattr(model, "catalogue", None) else set()
    explicit = overriding | _WRITTEN_IF_SET & model.model_fields_set
    for name, field in type(model).model_fields.items():
        value = values[name] = getattr(model, name)
        always = field.is_required() or name in _ALWAYS_WRITTEN or name in explicit
        if always or value != field.get_default(call_default_factory=True, validated_data=values):
            # A mapping that is on by default is switched off with `false`.
            output[name] = False if name == "firewall" and value is None else to_plain_data(value)
    return output
