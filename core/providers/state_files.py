"""Small JSON files in which providers keep their state."""

from __future__ import annotations

import json
import os
from pathlib import Path


def write_json(path: Path, value: object) -> None:
    """Replace a file atomically and durably."""
    fresh = path.with_name(f".{path.name}.new")
    with fresh.open("w", encoding="utf-8") as stream:
        json.dump(value, stream, indent=2, sort_keys=True)
        stream.flush()
        os.fsync(stream.fileno())
    fresh.replace(path)


def assignments_file(home: Path, environment: str) -> Path:
    """The file that maps an environment's machines to the hosts of an inventory."""
    return home.resolve() / "inventory" / f"{environment}.json"
