"""The user's settings for all environments: `config.toml` in the configuration directory.

mirrors = ["https://mirror.example/releases"]

host_paths = ["/srv"]

read_only = ["*prod*"]

[pins]
"flannel 0.28.11 amd64" = "<sha256>"

[[guardrails]]
actions = ["delete"]
confirm = "name"
"""

from __future__ import annotations

import os
from collections.abc import Mapping
from dataclasses import field
from pathlib import Path

import platformdirs

from core.model.parsing.toml import parse_toml
from core.model.schema.guardrails import READ_ONLY, Guardrail, parse_guardrails, parse_patterns
from core.store.home import expand_path
from core.support.errors import Refusal
from core.support.lazy_dataclasses import dataclass
from core.support.spelling import did_you_mean

VARIABLE = "GONDOLIER_CONFIG"
HOST_PATHS = ("/srv", "/var/lib/gondolier-data")
"""Default directories of machines that containers may mount."""

DEBUG_IMAGE = "busybox:1.37"
"""The default image of debug containers: a shell and the usual tools in 2 MB, for every architecture."""

_CONSOLE = {"theme", "keymap", "mouse", "keys", "groups", "aliases", "commands", "workspaces", "views"}
KEYS = {"mirrors", "pins", "host_paths", "read_only", "guardrails", "debug_image", "server", *_CONSOLE}
"""The allowed settings; the console and the server read their own."""


@dataclass(frozen=True, slots=True)
class Settings:
    """The settings. `mirrors` are tried in order before the publisher; `pins` map "ARTIFACT VERSION ARCH" to a sha256.

    `host_paths` are the directories of machines that may contain volumes. `read_only` are the patterns of kubeconfig
    contexts in which nothing may be changed, `guardrails` the rules for actions on live clusters.
    """

    mirrors: tuple[str, ...] = ()
    pins: Mapping[str, str] = field(default_factory=dict)
    host_paths: tuple[str, ...] = HOST_PATHS
    read_only: tuple[str, ...] = READ_ONLY
    guardrails: tuple[Guardrail, ...] = ()
    debug_image: str = DEBUG_IMAGE


def settings_file() -> Path:
    """The settings file: $GONDOLIER_CONFIG, or `config.toml` in the user's configuration directory."""
    configured_path = os.environ.get(VARIABLE)
    return (
        expand_path(configured_path)
        if configured_path
        else Path(platformdirs.user_config_dir("gondolier")) / "config.toml"
    )


def read_settings(path: Path | None = None) -> Settings:
    """Read the settings; without a file, return the defaults.

    Raises:
        Refusal: the file cannot be read, or contains an invalid setting.
    """
    file = path or settings_file()
    try:
        table = parse_toml(file.read_bytes())
    except FileNotFoundError:
        return Settings()
    except OSError as error:
        raise Refusal(f"the settings cannot be read: {error.strerror}", where=str(file)) from error
    except ValueError as error:
        raise Refusal(f"the settings cannot be read: {error}", where=str(file), fix="correct the file") from None
    return check_settings(table, file)


def check_settings(table: Mapping[str, object], file: Path) -> Settings:
    """The settings in a parsed file. Raises `Refusal` for an invalid one."""
    unknown = sorted(table.keys() - KEYS)
    if unknown:
        allowed = " – ".join(filter(None, (", ".join(sorted(KEYS)), did_you_mean(unknown[0], KEYS))))
        raise Refusal(f"unknown settings: {', '.join(unknown)}", where=str(file), fix=f"allowed: {allowed}")
    mirrors, pins, host_paths = (
        table.get("mirrors", []),
        table.get("pins", {}),
        table.get("host_paths", list(HOST_PATHS)),
    )
    if not isinstance(mirrors, list) or not all(_is_url(mirror) for mirror in mirrors):
        fix = 'write mirrors = ["https://…"]; http:// and file:// are also allowed'
        raise Refusal("mirrors must be a list of URLs", where=str(file), fix=fix)
    if not isinstance(host_paths, list) or not all(_is_absolute(path) for path in host_paths):
        raise Refusal("host_paths must be a list of absolute paths", where=str(file))
    if not isinstance(pins, dict) or not all(isinstance(sum_, str) for sum_ in pins.values()):
        raise Refusal('pins must map "ARTIFACT VERSION ARCH" to a sha256', where=str(file))
    image = table.get("debug_image", DEBUG_IMAGE)
    if not isinstance(image, str) or not image.strip():
        raise Refusal(f'debug_image must be the name of an image, such as "{DEBUG_IMAGE}"', where=str(file))
    try:
        read_only = parse_patterns(table.get("read_only", list(READ_ONLY)), "read_only")
        rules = parse_guardrails(table.get("guardrails", []))
    except ValueError as error:
        raise Refusal(str(error), where=str(file)) from None
    return Settings(tuple(mirrors), pins, tuple(host_paths), read_only, rules, image.strip())


def _is_url(mirror: object) -> bool:
    return isinstance(mirror, str) and mirror.lower().startswith(("https://", "http://", "file:/"))


def _is_absolute(path: object) -> bool:
    return isinstance(path, str) and path.startswith("/") and ".." not in path.split("/")
