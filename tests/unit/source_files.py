"""The product's source files, for tests that read all of them."""

from __future__ import annotations

from pathlib import Path

ROOT = Path(__file__).parents[2]


def sources() -> list[Path]:
    return sorted(file for top in ("core", "tui") for file in (ROOT / top).rglob("*.py"))
