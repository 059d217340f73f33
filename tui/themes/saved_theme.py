"""Saves the chosen theme in `config.toml`, without changing other lines."""

from __future__ import annotations

import tempfile
from pathlib import Path

import tomlkit

from core.api.local.files import expand_path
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
        _write(path.resolve(), tomlkit.dumps(document), "\r\n" if b"\r\n" in data else "\n")
    except (OSError, ValueError) as error:
        raise Trouble(f"the theme cannot be saved: {error}", where=str(path)) from error


def _write(path: Path, text: str, end: str) -> None:
    """Replace the file atomically, with its existing mode and line endings."""
    path.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.NamedTemporaryFile(dir=path.parent, prefix=".config-", delete=False) as file:
        file.write(text.replace("\n", end).encode())
    fresh = Path(file.name)
    try:
        fresh.chmod(path.stat().st_mode & 0o777 if path.exists() else 0o644)
        fresh.replace(path)
    except OSError:
        fresh.unlink()
        raise
