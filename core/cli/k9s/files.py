"""Finds and reads the files of k9s (derailed/k9s: internal/config/files.go and plugin.go)."""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from core.api.local.files import expand_path
from core.model.parsing.encoding import decode_text
from core.model.parsing.yaml_reader import UnreadableYaml, read

Entry = Mapping[str, Any]

_TRUTHS = dict.fromkeys(("true", "yes", "on", "y"), True) | dict.fromkeys(("false", "no", "off", "n"), False)
_MAC_DIRECTORY = "~/Library/Application Support"


class Unusable(ValueError):
    """A file or an entry cannot be converted; the message says why."""


@dataclass(frozen=True, slots=True)
class Folders:
    """The folders with k9s' configuration, with that of its contexts, and with further plug-ins."""

    config: Path
    contexts: Path
    plugins: Sequence[Path]

    @classmethod
    def within(cls, folder: Path) -> Folders:
        """Everything in one folder."""
        return cls(folder, folder / "clusters", [folder / "plugins"])

    @classmethod
    def usual(cls) -> Folders:
        """Where k9s looks on this computer."""
        config, data = _base("XDG_CONFIG_HOME", "~/.config"), _base("XDG_DATA_HOME", "~/.local/share")
        shared = (os.environ.get("XDG_DATA_DIRS") or "/usr/local/share:/usr/share").split(":")
        plugins = [Path(base) / "k9s/plugins" for base in filter(None, [*shared, str(data), str(config)])]
        if named := os.environ.get("K9S_CONFIG_DIR"):
            return cls(Path(named), Path(named) / "clusters", [*plugins, Path(named) / "plugins"])
        return cls(config / "k9s", data / "k9s/clusters", plugins)

    def plugin_files(self) -> Iterator[Path]:
        """The files with plug-ins; a later one replaces the plug-ins of the same name."""
        yield self.config / "plugins.yaml"
        for folder in dict.fromkeys(self.plugins):
            for parent, children, names in os.walk(folder, followlinks=True):
                children.sort()
                yield from (Path(parent, name) for name in sorted(names) if name.endswith((".yaml", ".yml")))


def _base(variable: str, default: str) -> Path:
    return expand_path(os.environ.get(variable) or (_MAC_DIRECTORY if sys.platform == "darwin" else default))


def read_file(file: Path) -> Entry:
    """The fields of a file with every value as it is written, such as "0644"; none if there is no such file."""
    try:
        tree = read(decode_text(file.read_bytes()), lambda text, path: text or None)
        mistakes = tree.mistakes
    except FileNotFoundError:
        return {}
    except OSError as error:
        raise Unusable(f"it cannot be read: {error.strerror}") from None
    except UnreadableYaml as error:
        mistakes = [error.mistake]
    except ValueError as error:
        raise Unusable(str(error)) from None
    if mistakes:
        raise Unusable(f"line {mistakes[0].line}: found {mistakes[0].found}; allowed: {mistakes[0].allowed}")
    for path, position in tree.positions.items():
        # To YAML, such a space is a letter, and the field would silently be one of another level.
        if space := re.match(r"[^\S\x00-\x7f]", str(path[-1]) if path else ""):
            raise Unusable(f"line {position.line} is indented with U+{ord(space[0]):04X}: use ordinary spaces")
    return as_fields(tree.data, "its content")


def as_fields(value: object, what: str) -> Entry:
    """A mapping; nothing counts as an empty one."""
    if value is not None and not isinstance(value, dict):
        raise Unusable(f"{what} is not a mapping of fields")
    return value or {}


def text_of(entry: Entry, name: str, *, required: bool = False) -> str:
    """The text of a field, "" if it is missing."""
    value = entry.get(name) or ""
    if not isinstance(value, str):
        raise Unusable(f"its field {name} is not text")
    if required and not value.strip():
        raise Unusable(f"it has no {name}")
    return value


def texts_of(entry: Entry, name: str) -> list[str]:
    """The texts of a field with a list, or with one text."""
    value = entry.get(name) or []
    values = value if isinstance(value, list) else [value]
    if not all(isinstance(text, str | None) for text in values):
        raise Unusable(f"its field {name} is not a list of texts; text with `: ` or braces needs quotes")
    return [text or "" for text in values]


def flag_of(entry: Entry, name: str, *, default: bool = False) -> bool:
    """The truth value of a field."""
    text = text_of(entry, name).lower()
    if text and text not in _TRUTHS:
        raise Unusable(f"its field {name} is neither true nor false")
    return _TRUTHS.get(text, default)
