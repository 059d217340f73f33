"""Converts all files of k9s, and notes what is left out."""

from __future__ import annotations

import glob
import os
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from core.cli.k9s.files import Entry, Folders, Unusable, as_fields, flag_of, read_file, text_of
from core.cli.k9s.names import kind_of, view_of
from core.cli.k9s.plugins import Converted, convert_hotkey, convert_plugin, plugins_in
from core.cli.k9s.skins import theme_of
from core.cli.k9s.views import View, column_for, table_name
from core.support.errors import Trouble


@dataclass(frozen=True, slots=True)
class Omission:
    """Something that was not converted, its file, and the reason."""

    name: str
    file: Path
    reason: str

    def __str__(self) -> str:
        return f"{self.name} is left out: {self.reason} ({self.file})"


@dataclass(slots=True)
class Conversion:
    """The settings that k9s' files amount to; `read_only` are patterns of contexts, `theme` a theme's file."""

    aliases: dict[str, str] = field(default_factory=dict)
    commands: list[dict[str, Any]] = field(default_factory=list)
    views: dict[str, View] = field(default_factory=dict)
    read_only: list[str] = field(default_factory=list)
    theme: dict[str, Any] = field(default_factory=dict)
    left_out: list[Omission] = field(default_factory=list)

    @property
    def tables(self) -> dict[str, Any]:
        """The settings that are tables, without empty ones."""
        views = {name: view.settings for name, view in self.views.items() if view.settings}
        tables = {"aliases": self.aliases, "views": views, "commands": self.commands}
        return {name: table for name, table in tables.items() if table}

    @contextmanager
    def trying(self, name: str, file: Path) -> Iterator[None]:
        """Leave something out if the block finds it unusable."""
        try:
            yield
        except Unusable as error:
            self.left_out.append(Omission(name, file, str(error)))


def convert(folders: Folders) -> Conversion:
    """Everything that can be converted.

    Raises:
        Trouble: a file that may make k9s read-only cannot be read.
    """
    conversion = Conversion()
    _add_settings(conversion, folders)
    for name, file, command in _entries(conversion, folders.config / "aliases.yaml", "aliases"):
        with conversion.trying(name, file):
            conversion.aliases[name] = view_of(text_of({"command": command}, "command", required=True))
    for name, file, view in _entries(conversion, folders.config / "views.yaml", "views"):
        with conversion.trying(f"the view {name}", file):
            _add_view(conversion, name, file, as_fields(view, "it"))
    for name, file, hotkey in _entries(conversion, folders.config / "hotkeys.yaml", "hotKeys"):
        with conversion.trying(name, file):
            _add_command(conversion, name, file, convert_hotkey(name, as_fields(hotkey, "it")))
    for name, (file, plugin) in _plugins(conversion, folders).items():
        with conversion.trying(name, file):
            _add_command(conversion, name, file, convert_plugin(name, as_fields(plugin, "it"), conversion.aliases))
    _name_other_files(conversion, folders)
    return conversion


def _entries(conversion: Conversion, file: Path, section: str) -> list[tuple[str, Path, object]]:
    with conversion.trying(file.name, file):
        content = read_file(file)
        if content and section not in content:
            raise Unusable(f"it has no field {section}")
        return [(name, file, entry) for name, entry in as_fields(content.get(section), section).items()]
    return []


def _plugins(conversion: Conversion, folders: Folders) -> dict[str, tuple[Path, object]]:
    plugins: dict[str, tuple[Path, object]] = {}
    for file in folders.plugin_files():
        with conversion.trying(file.name, file):
            for name, plugin in plugins_in(file).items():
                if name in plugins and plugins[name][1] != plugin:
                    reason = f"as in k9s, the one of the same name in {file.name} replaces it"
                    conversion.left_out.append(Omission(name, plugins[name][0], reason))
                plugins[name] = (file, plugin)
    return plugins


def _add_command(conversion: Conversion, name: str, file: Path, converted: Converted) -> None:
    command = converted.command
    if rival := next((other for other in conversion.commands if _compete(command, other)), None):
        reason = f"{rival['title']} has {command['key']} on the same objects; the palette (ctrl+p) has both"
        conversion.left_out.append(Omission(f"the key of {name}", file, reason))
    for scope in converted.lost_scopes:
        conversion.left_out.append(Omission(f"the scope {scope} of {name}", file, "it is not a table of objects here"))
    conversion.commands.append(command)
    for kind in command.get("kinds", ()):
        for column in filter(None, (column_for(kind, variable) for variable in converted.columns)):
            columns = _view(conversion, kind).columns
            columns += [] if any(other["title"] == column["title"] for other in columns) else [column]


def _compete(command: Entry, other: Entry) -> bool:
    """Whether two commands want one key for the same objects; one for some kinds goes before one for all."""
    kinds, others = ({table_name(kind) for kind in each.get("kinds", ["*"])} for each in (command, other))
    return command["key"] == other["key"] and not kinds.isdisjoint(others)


def _view(conversion: Conversion, kind: str) -> View:
    return conversion.views.setdefault(table_name(kind), View(table_name(kind)))


def _add_view(conversion: Conversion, name: str, file: Path, entry: Entry) -> None:
    kind = kind_of(name, conversion.aliases)
    if "@" in name or " " in conversion.aliases.get(name, name):
        raise Unusable("here a view is for a kind, not for a namespace or a filter")
    if kind in ("", "containers"):
        raise Unusable("it is not a table of objects here")
    if table_name(kind) in conversion.views:
        raise Unusable("its kind already has a view")
    view = _view(conversion, kind)
    view.read(entry)
    conversion.left_out += (Omission(f"the {part} of {name}", file, reason) for part, reason in view.lost.items())


def _add_settings(conversion: Conversion, folders: Folders) -> None:
    settings, read_only = _settings(folders.config / "config.yaml")
    contexts = [file.parent.name for file in sorted(folders.contexts.glob("*/*/config.yaml")) if _settings(file)[1]]
    # In the folder's name, a dash may stand for ":" or "/" (internal/config/data/helpers.go, `SanitizeFileName`).
    conversion.read_only = ["*"] if read_only else [glob.escape(name).replace("-", "?") for name in contexts]
    with conversion.trying("the skin", folders.config / "config.yaml"):
        if skin := os.environ.get("K9S_SKIN") or text_of(as_fields(settings.get("ui"), "ui"), "skin"):
            _add_skin(conversion, folders.config / "skins" / f"{skin}.yaml")


def _settings(file: Path) -> tuple[Entry, bool]:
    """The settings in a file, and whether they say read-only."""
    try:
        settings = as_fields(read_file(file).get("k9s"), "k9s")
        return settings, flag_of(settings, "readOnly")
    except Unusable as error:
        raise Trouble(str(error), where=str(file), fix="correct it: it may say that k9s is read-only") from None


def _add_skin(conversion: Conversion, file: Path) -> None:
    with conversion.trying(f"the skin {file.stem}", file):
        if not file.exists():
            raise Unusable("its file does not exist")
        conversion.theme = theme_of(f"k9s-{file.stem}", read_file(file))


def _name_other_files(conversion: Conversion, folders: Folders) -> None:
    if (jumps := folders.config / "jumps.yaml").exists():
        conversion.left_out.append(Omission(jumps.name, jumps, "the console has no jumps of your own"))
    for file in sorted(folders.contexts.glob("*/*/*.yaml")):
        reason = "here these settings are the same for all contexts"
        if file.stem in ("plugins", "hotkeys", "aliases"):
            conversion.left_out.append(Omission(f"{file.name} of {file.parent.name}", file, reason))
        elif file.stem == "config" and _settings(file)[0].get("skin"):
            conversion.left_out.append(Omission(f"the skin of {file.parent.name}", file, reason))
