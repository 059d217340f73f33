"""Converts plug-ins and hotkeys to commands (derailed/k9s: internal/config/plugin.go, internal/view/actions.go)."""

from __future__ import annotations

import re
import shlex
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from core.cli.k9s.files import Entry, Unusable, as_fields, flag_of, read_file, text_of, texts_of
from core.cli.k9s.names import key_of, kind_of, view_of
from core.cli.k9s.scripts import Variables, command_line, variable_name
from core.cli.k9s.views import RENAMED_COLUMNS

_INPUT_TYPES = {"string": "text", "number": "number", "bool": "flag", "dropdown": "choice"}
_IN_VIEWS = frozenset({"NAME", "NAMESPACE", "CONTEXT", "RESOURCE_NAME"})
"""The variables that a `:` command on a key can have."""


@dataclass(frozen=True, slots=True)
class Converted:
    """A command's settings, the `columns` that it reads by their variables, and its scopes that do not exist here."""

    command: dict[str, Any]
    columns: tuple[str, ...] = ()
    lost_scopes: tuple[str, ...] = ()


def plugins_in(file: Path) -> Entry:
    """The plug-ins of a file by name: below `plugins`, at its top, or a single one that is named by the file."""
    content = read_file(file)
    if "plugins" in content:
        return as_fields(content["plugins"], "plugins")
    return {file.stem: content} if "shortCut" in content else content


def convert_plugin(name: str, plugin: Entry, aliases: Mapping[str, str]) -> Converted:
    """A plug-in as a command that has its key wherever it applies."""
    kinds, lost_scopes = _kinds(plugin, aliases)
    inputs = _inputs(plugin)
    own = [variable_name(f"INPUT_{entry['name']}") for entry in inputs]
    variables = Variables([*own, *(["POD"] if "containers" in kinds else [])], RENAMED_COLUMNS)
    words = [text_of(plugin, "command", required=True), *texts_of(plugin, "args")]
    run = " | ".join([command_line(words, variables, any_kind=not kinds), *map(_pipe, texts_of(plugin, "pipes"))])
    # With inputs, a plug-in asks by default (`ShouldConfirm`); with pipes, it never runs in the background (`pipe`).
    optional = {
        "inputs": inputs,
        "background": flag_of(plugin, "background") and not plugin.get("pipes"),
        "confirm": flag_of(plugin, "confirm", default=bool(inputs)),
        "dangerous": flag_of(plugin, "dangerous"),
    }
    command = {**_heading(name, plugin), "kinds": kinds, "run": run, **optional, "override": True}
    columns = tuple(variable for variable in variables.used if variable.startswith("COL_"))
    return Converted({field: value for field, value in command.items() if value}, columns, lost_scopes)


def convert_hotkey(name: str, hotkey: Entry) -> Converted:
    """A hotkey as a command with a view."""
    variables = Variables()
    view = variables.replace(view_of(text_of(hotkey, "command", required=True)), lambda name, _: f"${{{name}}}")
    if others := [variable for variable in variables.used if variable not in _IN_VIEWS]:
        raise Unusable(f"it uses ${others[0]}, which a view does not get here")
    return Converted({**_heading(name, hotkey), "view": view, "override": True})


def _heading(name: str, entry: Entry) -> dict[str, str]:
    title = " ".join(text_of(entry, "description").split())
    return {"key": key_of(text_of(entry, "shortCut", required=True)), "title": title or name}


def _kinds(plugin: Entry, aliases: Mapping[str, str]) -> tuple[list[str], tuple[str, ...]]:
    """The kinds of a plug-in, none for all, and its scopes that are no kinds."""
    scopes = list(filter(None, texts_of(plugin, "scopes")))
    if not scopes:
        raise Unusable("it has no scopes" if plugin else "it is empty")
    if "all" in scopes:
        return [], ()
    kinds = {scope: kind_of(scope, aliases) for scope in scopes}
    if not any(kinds.values()):
        raise Unusable(f"it is for k9s' view {', '.join(scopes)}, which is not a table of objects here")
    return list(dict.fromkeys(filter(None, kinds.values()))), tuple(scope for scope in scopes if not kinds[scope])


def _pipe(command: str) -> str:
    """k9s splits a pipe's command into words, and replaces nothing in them."""
    try:
        return shlex.join(shlex.split(command)) or "cat"
    except ValueError:
        raise Unusable("one of its pipes has an unclosed quote") from None


def _inputs(plugin: Entry) -> list[dict[str, Any]]:
    entries = plugin.get("inputs") or []
    if not isinstance(entries, list):
        raise Unusable("its inputs are not a list")
    inputs = [_input(as_fields(entry, "one of its inputs")) for entry in entries]
    if len({variable_name(entry["name"]) for entry in inputs}) < len(inputs):
        raise Unusable("two of its inputs have the same name")
    return inputs


def _input(entry: Entry) -> dict[str, Any]:
    name, type_ = text_of(entry, "name"), _INPUT_TYPES.get(text_of(entry, "type") or "string")
    if not name.strip() or type_ is None:
        raise Unusable(f"each of its inputs needs a name, and one of the types {', '.join(_INPUT_TYPES)}")
    choices = texts_of(entry, "options") if type_ == "choice" else []
    default = flag_of(entry, "default") if type_ == "flag" else text_of(entry, "default")
    if type_ == "choice" and (not choices or default not in ("", *choices)):
        raise Unusable(f"its input {name} has no options, or a default that is none of them")
    optional = type_ != "flag" and not flag_of(entry, "required")
    fields = {"name": re.sub(r"\W", "_", name, flags=re.ASCII), "label": text_of(entry, "label"), "type": type_}
    fields_and_values = {**fields, "choices": choices, "default": default, "optional": optional}
    return {field: value for field, value in fields_and_values.items() if value}
