"""Changes one value of a document, and keeps its comments and layout where that is possible."""

from __future__ import annotations

import json
from collections.abc import Sequence
from contextlib import suppress
from typing import Any

from yaml import MappingNode, Node

from core.model.parsing.syntax_problems import UnreadableYaml
from core.model.parsing.yaml_nodes import compose
from core.model.parsing.yaml_reader import read
from core.model.parsing.yaml_writer import to_yaml
from core.support.errors import NotFound


def with_value(text: str, component: str, path: Sequence[str], value: str | int) -> str:
    """A valid document with this value in a field of a component. Raises `NotFound` if it has no such component."""
    document = read(text).data
    names = [part["name"] for part in document.get("components") or ()]
    if component not in names:
        raise NotFound(f"the document has no component {component}")
    number = names.index(component)
    document["components"][number] = _updated(document["components"][number], path, value)
    # Verify the edit: an anchor may share the value with other places, or stand where the value is written.
    with suppress(UnreadableYaml, KeyError):
        edited = _edited(text, _fields(compose(text)[0])["components"].value[number], path, value)
        if read(edited).data == document:
            return edited
    return to_yaml(document)


def _updated(fields: Any, path: Sequence[str], value: str | int) -> Any:
    fields = fields or {}
    return {**fields, path[0]: _updated(fields.get(path[0]), path[1:], value)} if path else value


def _fields(node: Node | None) -> dict[str, Node]:
    return {key.value: value for key, value in node.value} if isinstance(node, MappingNode) else {}


def _edited(text: str, node: Node, path: Sequence[str], value: str | int) -> str:
    fields = _fields(node)
    if not fields:
        return text[: node.start_mark.index] + _written(path, value) + text[node.end_mark.index :]
    if path[0] in fields:
        return _edited(text, fields[path[0]], path[1:], value)
    last_key = node.value[-1][0].start_mark
    separator = ", " if getattr(node, "flow_style", False) else "\n" + " " * last_key.column
    return f"{text[: last_key.index]}{path[0]}: {_written(path[1:], value)}{separator}{text[last_key.index :]}"


def _written(path: Sequence[str], value: str | int) -> str:
    return f"{{{path[0]}: {_written(path[1:], value)}}}" if path else json.dumps(value)
