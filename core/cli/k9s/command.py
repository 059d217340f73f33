"""`gondolier k9s`: prints the user's k9s aliases, hotkeys and plug-ins as settings."""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

import click

from core.cli.k9s.scripts import command_line
from core.cli.output import print_data, say
from core.cli.running import FAILED, stop

_OTHERS = re.compile(r"\$\{?(COL-|FILTER\b|USER\b|GROUPS\b|POD\b)")
_SHIFTED = dict(zip("1234567890", "!@#$%^&*()", strict=True))
"""What Shift and a digit type on a US keyboard, which is what k9s means by them."""

Entry = Mapping[str, Any]


@click.command("k9s")
@click.argument("directory", type=click.Path(exists=True, file_okay=False, path_type=Path), required=False)
def k9s(directory: Path | None) -> None:
    """Print your k9s aliases, hotkeys and plug-ins as settings for `config.toml`.

    DIRECTORY is that of k9s' configuration, by default $K9S_CONFIG_DIR or the usual one.
    """
    import tomlkit

    folder = directory or _directory()
    aliases = {name: _view(str(to)) for name, to in _section(folder / "aliases.yaml", "aliases").items()}
    commands = [
        *_hotkeys(_section(folder / "hotkeys.yaml", "hotKeys")),
        *_plugins(_section(folder / "plugins.yaml", "plugins")),
    ]
    if _section(folder / "config.yaml", "k9s").get("readOnly"):
        # Appended to a file, the setting would land in its last table, and nobody would see a comment.
        say('k9s is read-only: for the same here, put read_only = ["*"] in the first line of the settings', err=True)
    if not aliases and not commands:
        stop(FAILED, f"there are no aliases, hotkeys or plug-ins of k9s in {folder}")
    print_data(tomlkit.dumps({"aliases": aliases, "commands": commands}))


def _directory() -> Path:
    if named := os.environ.get("K9S_CONFIG_DIR"):
        return Path(named)
    if sys.platform == "darwin":
        return Path("~/Library/Application Support/k9s").expanduser()
    return Path(os.environ.get("XDG_CONFIG_HOME") or "~/.config").expanduser() / "k9s"


def _section(file: Path, name: str) -> Entry:
    import yaml

    try:
        content = yaml.safe_load(file.read_text(encoding="utf-8"))
    except FileNotFoundError:
        return {}
    except (OSError, ValueError, yaml.YAMLError) as error:
        stop(FAILED, f"{file} cannot be read: {error}")
    section = content.get(name) if isinstance(content, dict) else None
    return section if isinstance(section, dict) else {}


def _view(command: str) -> str:
    """A command of k9s as one of the console: "apps/v1/deployments shop" is "deployments.apps shop"."""
    kind, space, rest = command.partition(" ")
    group, _, resource = kind.rpartition("/")
    group = group.rpartition("/")[0]
    return f"{resource}.{group}{space}{rest}" if group else f"{resource}{space}{rest}"


def _hotkeys(hotkeys: Entry) -> Iterator[Entry]:
    for name, entry in hotkeys.items():
        title, command = str(entry.get("description") or name), str(entry.get("command") or "")
        if "$" in command:
            _skip(name, "its command has variables")
        else:
            yield {"key": _key(str(entry.get("shortCut"))), "title": title, "view": _view(command)}


def _plugins(plugins: Entry) -> Iterator[Entry]:
    for name, entry in plugins.items():
        words = [str(entry.get("command")), *map(str, entry.get("args") or ())]
        if unsupported := next(filter(None, map(_OTHERS.search, words)), None):
            _skip(name, f"it uses {unsupported[0]}, which commands do not get here")
            continue
        try:
            run = command_line(words)
        except ValueError as error:
            _skip(name, str(error))
            continue
        command = {"key": _key(str(entry.get("shortCut"))), "title": str(entry.get("description") or name)}
        scopes = [str(scope) for scope in entry.get("scopes") or () if scope != "all"]
        yield {**command, **({"kinds": scopes} if scopes else {}), "run": run, **_guards(entry)}


def _guards(plugin: Entry) -> Entry:
    """With inputs, a plug-in asks by default (derailed/k9s, internal/config/plugin.go, `ShouldConfirm`)."""
    flags = {"confirm": plugin.get("confirm", plugin.get("inputs")), "dangerous": plugin.get("dangerous")}
    return {name: True for name, value in flags.items() if value}


def _skip(name: str, reason: str) -> None:
    say(f"# {name} is left out: {reason}")


def _key(shortcut: str) -> str:
    *modifiers, letter = shortcut.split("-")
    names = [modifier.lower() for modifier in modifiers]
    if names == ["shift"]:
        return _SHIFTED.get(letter, letter.upper())
    return "+".join([*names, letter.lower()])
