"""Saves the chosen theme in `config.toml`, without changing other lines."""

from __future__ import annotations

from pathlib import Path

import tomlkit

from core.api.local.files import expand_path
from core.api.local.settings import replace_text
from core.model.parsing.encoding import decode_text
from core.support.errors import Trouble


def save_theme(path: Path, name: str) -> None:
    """Write the theme's name to the file, which is created if missing.

    Raises:
        Trouble: the file cannot be read or written.
    """
    path = expand_path(str(path))
    try:
        data = path.read_bytes() if path.exists() else b""
        document = tomlkit.parse(decode_text(data))
        document["theme"] = name
        replace_text(path, tomlkit.dumps(document))
    except (OSError, ValueError) as error:
        raise Trouble(f"the theme cannot be saved: {error}", where=str(path)) from error
