"""The option `--tier`, which keeps only the default tests that `tiers.toml` puts into one tier."""

from __future__ import annotations

import tomllib
from pathlib import Path

import pytest

TABLE: dict[str, list[str]] = tomllib.loads(Path(__file__).with_suffix(".toml").read_text(encoding="utf-8"))
TIERS = {entry: tier for tier, entries in TABLE.items() for entry in entries}


def tier_of(test: str) -> str | None:
    """The tier of a test's id, or of a path."""
    name = test.partition("[")[0]
    file = name.partition("::")[0]
    return next((TIERS[entry] for entry in (name, file, *map(str, Path(file).parents)) if entry in TIERS), None)


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--tier", choices=("quick", "gate"), help="run only the tests of this tier")


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Files without a test of the tier are not even imported."""
    tier = config.getoption("--tier")
    if tier is None or not collection_path.match("test_*.py"):
        return None
    file = collection_path.relative_to(config.rootpath).as_posix()
    has_tests = tier_of(file) == tier or any(entry.startswith(f"{file}::") for entry in TABLE[tier])
    return None if has_tests else True


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    if tier := config.getoption("--tier"):
        config.hook.pytest_deselected(items=[item for item in items if tier_of(item.nodeid) != tier])
        items[:] = [item for item in items if tier_of(item.nodeid) == tier]
