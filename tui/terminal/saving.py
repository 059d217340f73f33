"""Saves text and data from the screen to files in Gondolier's home directory."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable
from datetime import datetime
from pathlib import Path

from core.support.cleaning import clean_text

_UNSAFE = re.compile(r"[^A-Za-z0-9._-]+")


def save(name: str, suffix: str, now: float, lines: Iterable[str]) -> Path:
    """Write cleaned lines to a new file in `$GONDOLIER_HOME/saved` that only its owner can read; returns its path.

    Raises:
        Trouble: the file cannot be written.
    """
    return _write(name, f".{suffix}", now, (f"{clean_text(line)}\n".encode() for line in lines))


def save_bytes(name: str, now: float, data: bytes) -> Path:
    """Write data as it is to such a file; it keeps the suffix of its name ("tls.crt").

    Raises:
        Trouble: the file cannot be written.
    """
    stem, dot, suffix = name.rpartition(".")
    return _write(stem or name, f"{dot}{suffix}" if stem else "", now, [data])


def _write(name: str, suffix: str, now: float, parts: Iterable[bytes]) -> Path:
    from core.api.local.files import home_directory, private_directory
    from core.support.errors import Trouble

    moment = datetime.fromtimestamp(now).strftime("%Y%m%d-%H%M%S")
    path = home_directory() / "saved" / f"{_UNSAFE.sub('-', name).strip('-')}-{moment}{suffix}"
    try:
        private_directory(path.parent)
        with open(path, "wb", opener=_open_private) as file:
            file.writelines(parts)
    except OSError as error:
        raise Trouble(f"the file cannot be saved: {error.strerror}", where=str(path)) from error
    return path


def _open_private(path: str, flags: int) -> int:
    return os.open(path, flags, 0o600)
