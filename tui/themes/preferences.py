"""The console's part of `config.toml`, keys and theme, and the user's own themes.

theme = "daylight"
keymap = "k9s"

[keys]
"app.command" = "semicolon"
"action.delete" = "ctrl+x"

[groups]
production = ["*prod*"]

[aliases]
pp = "pods -n payments"

[[commands]]
key = "f9"
title = "Stern"
kinds = ["pods"]
run = "stern -n $NAMESPACE $NAME"
"""

from __future__ import annotations

import os
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from core.model.parsing.toml import parse_toml
from tui.themes.view_settings import ViewSettings, parse_views

VARIABLE = "GONDOLIER_CONFIG"
"""Names the file if it is not in the user's configuration directory; also used by `core.store.settings`."""


@dataclass(frozen=True, slots=True)
class UserCommand:
    """A user-defined command on a key, for objects of these kinds or of all, or a `:` command (`view`).

    `run` is a line for the shell; with `page`, its output is shown on a page instead of in the terminal. `confirm`
    asks before it runs; a `dangerous` one counts as a deletion for read-only mode and guardrails.
    """

    key: str
    title: str
    run: str = ""
    view: str = ""
    kinds: tuple[str, ...] = ()
    page: bool = False
    confirm: bool = False
    dangerous: bool = False


@dataclass(frozen=True, slots=True)
class Preferences:
    """Preferences; `keys` maps binding IDs to comma-separated keys, `groups` names to patterns of contexts.

    `error` says why the file could not be used.
    """

    theme: str = ""
    keys: Mapping[str, str] = field(default_factory=dict)
    error: str = ""
    groups: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    commands: tuple[UserCommand, ...] = ()
    aliases: Mapping[str, str] = field(default_factory=dict)
    workspaces: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    views: tuple[ViewSettings, ...] = ()
    keymap: str = "default"


def config_file(environ: Mapping[str, str] = os.environ) -> Path:
    """The path of the configuration file."""
    if named := environ.get(VARIABLE):
        # Without a home directory, `~` is not expanded and the file is not found.
        with suppress(RuntimeError):
            return Path(named).expanduser()
        return Path(named)
    import platformdirs

    return Path(platformdirs.user_config_dir("gondolier")) / "config.toml"


def themes_directory(environ: Mapping[str, str] = os.environ) -> Path:
    """The directory of the user's own themes, next to the configuration file."""
    return config_file(environ).parent / "themes"


def read_preferences(path: Path) -> Preferences:
    """Read the preferences; a missing file is ignored, and an invalid one is reported but never fatal."""
    try:
        settings = parse_toml(path.read_bytes())
    except FileNotFoundError:
        return Preferences()
    except OSError as error:
        return Preferences(error=f"{path}: the preferences cannot be read: {error.strerror}")
    except ValueError as error:
        return Preferences(error=f"{path}: the preferences cannot be read: {error}")
    preferences = replace(_parse(settings, path), keymap=str(settings.get("keymap", "default")))
    try:
        return replace(preferences, views=parse_views(settings.get("views", {})))
    except ValueError as error:
        return replace(preferences, error="; ".join(filter(None, (preferences.error, f"{path}: {error}"))))


def _parse(settings: Mapping[str, Any], path: Path) -> Preferences:
    theme, keys = settings.get("theme", ""), settings.get("keys", {})
    if not isinstance(theme, str):
        return Preferences(error=f"{path}: theme must be the name of a theme")
    if not isinstance(keys, dict) or not all(isinstance(key, str) for key in keys.values()):
        return Preferences(theme, error=f'{path}: keys must map an id to keys, such as "app.command" = "semicolon"')
    groups = settings.get("groups", {})
    if not isinstance(groups, dict) or not all(_is_list_of_text(patterns) for patterns in groups.values()):
        return Preferences(theme, keys, f'{path}: groups must map a name to patterns of contexts, such as ["*prod*"]')
    named = {name: tuple(patterns) for name, patterns in groups.items()}
    spaces = settings.get("workspaces", {})
    if not isinstance(spaces, dict) or not all(_is_list_of_text(views) and views for views in spaces.values()):
        text = f'{path}: workspaces must map a name to commands, such as ["pods shop", "tree deployments shop"]'
        return Preferences(theme, keys, text, named)
    views = {name: tuple(commands) for name, commands in spaces.items()}
    try:
        aliases = {name: str(command) for name, command in dict(settings.get("aliases", {})).items()}
        return Preferences(theme, keys, "", named, _commands(settings.get("commands", [])), aliases, views)
    except (TypeError, ValueError):
        text = (
            f'{path}: each of commands needs key, title and run or view, all of them text, such as run = "stern $NAME"'
            "; confirm and dangerous are true or false"
        )
        return Preferences(theme, keys, text, named)


def _commands(entries: object) -> tuple[UserCommand, ...]:
    if not isinstance(entries, list):
        raise ValueError("not a list")
    commands = tuple(UserCommand(**{**entry, "kinds": tuple(entry.get("kinds", ()))}) for entry in entries)
    texts = [text for command in commands for text in (command.key, command.title, *command.kinds)]
    texts += [command.run or command.view for command in commands]
    if not all(isinstance(text, str) and text for text in texts):
        raise ValueError("not text")
    if not all(isinstance(flag, bool) for command in commands for flag in (command.confirm, command.dangerous)):
        raise ValueError("not true or false")
    return commands


def _is_list_of_text(setting: object) -> bool:
    return isinstance(setting, list) and all(isinstance(entry, str) for entry in setting)
