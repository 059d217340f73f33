"""Small text files of the machine."""

from __future__ import annotations

import math
import os
import time
from pathlib import Path


def read_file(path: str | Path) -> str:
    """A file's text; empty if there is none."""
    try:
        return Path(path).read_text(encoding="utf-8", errors="replace")
    except FileNotFoundError:
        return ""


def write_file(path: Path, text: str, mode: int = 0o644) -> None:
    """Replace a file: after a crash it is the old one or the new one, whole."""
    draft = path.with_name(f".{path.name}.new")
    with draft.open("w", encoding="utf-8") as file:
        os.fchmod(file.fileno(), mode)
        file.write(text)
        file.flush()
        os.fsync(file.fileno())
    draft.replace(path)


def age_of(path: str | Path) -> float:
    """The seconds since a file was touched; infinite if there is none."""
    try:
        return time.time() - Path(path).stat().st_mtime
    except FileNotFoundError:
        return math.inf
