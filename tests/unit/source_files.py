"""The product's source files, for tests that read all of them."""

from __future__ import annotations

from pathlib import Path

ROOT = Path(__file__).parents[2]

_SHIPPED = ("core/cluster/agent/", "core/workloads/docker/agent/")
"""These are copied to machines, where any change restarts a daemon."""


def sources() -> list[Path]:
    files = (file for top in ("core", "tui") for file in (ROOT / top).rglob("*.py"))
    return sorted(file for file in files if not file.relative_to(ROOT).as_posix().startswith(_SHIPPED))
