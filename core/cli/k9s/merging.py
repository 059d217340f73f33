"""Merges converted settings into the user's file, whose comments and own choices stay."""

from __future__ import annotations

import tomllib
from collections.abc import Iterator, Mapping, MutableMapping
from dataclasses import dataclass, field
from typing import Any

import tomlkit
from tomlkit.items import AoT, Array, InlineTable

from core.cli.k9s.conversion import Conversion
from core.model.schema.guardrails import READ_ONLY

_TYPES = {"aliases": dict, "views": dict, "commands": list, "read_only": list}


@dataclass(slots=True)
class Merge:
    """The new text of the settings, and the names of what was `added`, `replaced`, and `kept` although it differs.

    With `inline`, new views are inline tables.
    """

    text: str = ""
    inline: bool = False
    added: list[str] = field(default_factory=list)
    replaced: list[str] = field(default_factory=list)
    kept: list[str] = field(default_factory=list)


def as_toml(tables: Mapping[str, Any]) -> str:
    """The tables as a file of their own."""
    document = tomlkit.document()
    _merge_tables(document, tables, Merge())
    return tomlkit.dumps(document).lstrip("\n")


def merged(text: str, conversion: Conversion) -> Merge:
    """The settings in this text with the converted ones.

    Raises:
        ValueError: a setting in the text has the wrong type, or its layout cannot be kept.
    """
    # Beside dotted keys, tomlkit may put a table's header above other fields, which would then belong to it.
    for inline in (False, True):
        document = tomlkit.parse(text if text.endswith("\n") or not text else f"{text}\n")
        merge = _merge(document, conversion, Merge(inline=inline))
        if tomllib.loads(merge.text) == document.unwrap():
            return merge
    raise ValueError("its layout is not one that can be added to: write [aliases] and [views.KIND] as tables")


def _merge(document: tomlkit.TOMLDocument, conversion: Conversion, merge: Merge) -> Merge:
    for name in (name for name, type_ in _TYPES.items() if not isinstance(document.get(name, type_()), type_)):
        raise ValueError(f"{name} must be a {'table' if _TYPES[name] is dict else 'list'}")
    _offer(document, "keymap", "k9s", 'keymap = "k9s"', merge)
    if name := conversion.theme.get("name", ""):
        _offer(document, "theme", name, f'theme = "{name}"', merge)
    _merge_read_only(document, conversion.read_only, merge)
    _merge_tables(document, conversion.tables, merge)
    merge.text = tomlkit.dumps(document)
    return merge


def _offer(table: MutableMapping[str, Any], name: str, value: Any, label: str, merge: Merge) -> None:
    if name not in table:
        table[name] = (
            _table(value, inline=merge.inline or isinstance(table, InlineTable)) if isinstance(value, dict) else value
        )
        merge.added.append(label)
    elif table[name] != value:
        merge.kept.append(label)


def _merge_read_only(document: tomlkit.TOMLDocument, patterns: list[str], merge: Merge) -> None:
    """Add patterns; a list replaces the default, so a new one begins with that."""
    for pattern in patterns:
        if pattern not in (current := document.setdefault("read_only", list(READ_ONLY))):
            current.append(pattern)
            merge.added.append(f"read_only {pattern}")


def _merge_tables(document: tomlkit.TOMLDocument, tables: Mapping[str, Any], merge: Merge) -> None:
    for section, word in (("aliases", "alias"), ("views", "view")):
        for name, value in tables.get(section, {}).items():
            table = document.setdefault(section, tomlkit.table(is_super_table=section == "views"))
            _offer(table, name, value, f"{word} {name}", merge)
    if commands := tables.get("commands"):
        if not document.get("commands"):
            document.pop("commands", None)
            document["commands"] = tomlkit.aot()
        _merge_commands(document, commands, merge)


def _merge_commands(document: tomlkit.TOMLDocument, commands: list[dict[str, Any]], merge: Merge) -> None:
    """Add commands; those of an earlier import are updated, and keep the fields that the user has added."""
    entries: AoT | Array = document["commands"]
    earlier = [entry for entry in entries if isinstance(entry, dict)]
    for command in commands:
        label = f"command {command['title']} ({command['key']})"
        # Earlier versions spelt kinds differently, so they count only where key and title are not enough.
        fields = 3 if sum(_identity(other)[:2] == _identity(command)[:2] for other in commands) > 1 else 2
        same = (at for at, entry in enumerate(earlier) if _identity(entry)[:fields] == _identity(command)[:fields])
        place = next(same, None)
        if place is None:
            entries.append(_table(command, inline=isinstance(entries, Array)))
            merge.added.append(label)
        elif list(_update(earlier.pop(place), command)):
            merge.replaced.append(label)


def _identity(command: Mapping[str, Any]) -> list[object]:
    return [command.get("key"), command.get("title"), command.get("kinds") or []]


def _update(entry: MutableMapping[str, Any], command: Mapping[str, Any]) -> Iterator[str]:
    for name, value in command.items():
        if entry.get(name) != value:
            entry[name] = _value(value, inline=isinstance(entry, InlineTable))
            yield name


def _table(fields: Mapping[str, Any], *, inline: bool) -> Any:
    table = tomlkit.inline_table() if inline else tomlkit.table()
    table.update({name: _value(value, inline=inline) for name, value in fields.items()})
    return table


def _value(value: Any, *, inline: bool) -> Any:
    """A value as people would write it: scripts without escapes, and a line for each input or column."""
    if isinstance(value, list) and value and isinstance(value[0], dict):
        array = tomlkit.array()
        array.extend(_table(entry, inline=True) for entry in value)
        return array.multiline(not inline)
    is_script = isinstance(value, str) and '"' in value and value.replace("\n", "").isprintable()
    if is_script and not inline and "'''" not in value and not value.startswith("\n"):
        return tomlkit.string(value, literal=True, multiline="'" in value or "\n" in value)
    return value
