"""The history of changes: shared by consoles, bounded, and replaced if it cannot be read."""

from __future__ import annotations

import sqlite3
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from core.store import change_history
from core.store.change_history import FILE, ChangeHistory, StoredSpec

NOW = 100 * 86400.0


@pytest.fixture
def history(tmp_path: Path) -> Iterator[ChangeHistory]:
    opened = ChangeHistory(tmp_path, lambda: NOW)
    yield opened
    opened.close()


def test_two_consoles_keep_what_both_saw_once(history: ChangeHistory, tmp_path: Path) -> None:
    other = ChangeHistory(tmp_path, lambda: NOW)
    history.add("alpha", [("a", NOW - 5, b"rollout"), ("b", NOW - 3, b"restart")])
    other.add("alpha", [("b", NOW - 3, b"restart"), ("c", NOW - 1, b"edit")])
    assert history.changes("alpha", NOW - 4) == [b"restart", b"edit"]
    assert other.changes("beta", 0) == []
    assert (tmp_path / FILE).stat().st_mode & 0o077 == 0
    other.close()


def test_old_changes_and_those_beyond_the_limit_are_evicted(
    history: ChangeHistory, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(change_history, "_MAX_ROWS", 3)
    history.add("alpha", [("old", NOW - 8 * 86400, b"old")])
    assert history.changes("alpha", 0) == []
    history.add("alpha", [(str(number), NOW - number, str(number).encode()) for number in range(9)])
    assert history.changes("alpha", 0) == [b"2", b"1", b"0"]


def test_the_last_version_of_each_object_is_found(history: ChangeHistory) -> None:
    specs = [StoredSpec("u", "Deployment shop/web", number, NOW, b"x") for number in range(1, 14)]
    history.add("alpha", [], specs)
    assert [spec.generation for spec in history.newest_specs("alpha")] == [13]
    assert len(history.specs("alpha", "u")) == 10
    history.add("alpha", [], deleted=["u"])
    assert history.newest_specs("alpha") == []


def test_a_damaged_file_and_another_format_are_replaced(tmp_path: Path) -> None:
    (tmp_path / FILE).write_bytes(b"no database" * 1000)
    first = ChangeHistory(tmp_path)
    assert first.changes("alpha", 0) == []
    first.add("alpha", [], [StoredSpec("u", "Deployment shop/web", 1, time.time(), b"x")])
    assert len(first.newest_specs("alpha")) == 1
    first.close()
    with sqlite3.connect(tmp_path / FILE) as connection:
        connection.execute("PRAGMA user_version = 99")
    connection.close()
    assert ChangeHistory(tmp_path).newest_specs("alpha") == []
