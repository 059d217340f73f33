"""The database's version and its migrations."""

from __future__ import annotations

import sqlite3
from pathlib import Path

import pytest

from core.store import Store
from core.store.migrations import MIGRATIONS, migrate
from core.support.errors import Refusal


def version(connection: sqlite3.Connection) -> int:
    return int(connection.execute("PRAGMA user_version").fetchone()[0])


def names(connection: sqlite3.Connection) -> set[str]:
    return {row[0] for row in connection.execute("SELECT name FROM sqlite_master WHERE type = 'table'")}


def test_a_new_database_has_the_newest_version(store: Store) -> None:
    with sqlite3.connect(store.home / "gondolier.db") as connection:
        assert version(connection) == len(MIGRATIONS)


def test_only_the_scripts_that_are_missing_are_applied() -> None:
    connection = sqlite3.connect(":memory:")
    migrate(connection, "test", ["CREATE TABLE one (x)"])
    migrate(connection, "test", ["CREATE TABLE one (x)", "CREATE TABLE two (x)", "INSERT INTO two VALUES (7)"])
    assert version(connection) == 3
    assert connection.execute("SELECT x FROM two").fetchall() == [(7,)]


def test_a_script_that_fails_leaves_the_version_before_it() -> None:
    connection = sqlite3.connect(":memory:")
    with pytest.raises(sqlite3.OperationalError):
        migrate(connection, "test", ["CREATE TABLE one (x)", "CREATE TABLE two (x); CREATE TABLE two (x)"])
    assert (version(connection), names(connection)) == (1, {"one"})


def test_a_newer_database_is_refused_with_both_versions(tmp_path: Path) -> None:
    Store(tmp_path).close()
    with sqlite3.connect(tmp_path / "gondolier.db") as connection:
        connection.execute("PRAGMA user_version = 99")
    with pytest.raises(Refusal, match=f"version 99.*up to {len(MIGRATIONS)}"):
        Store(tmp_path)


def test_a_reopened_store_has_its_data(tmp_path: Path) -> None:
    with Store(tmp_path) as store:
        store.environments.create("lab")
    with Store(tmp_path) as store:
        assert [environment.name for environment in store.environments.list()] == ["lab"]


def test_the_database_uses_full_syncs_a_write_ahead_log_and_foreign_keys(store: Store) -> None:
    settings = [
        store._database.rows(f"PRAGMA {name}")[0][0] for name in ("synchronous", "journal_mode", "foreign_keys")
    ]
    assert settings == [2, "wal", 1]


def test_operations_keep_their_numbers_when_they_get_owners() -> None:
    connection = sqlite3.connect(":memory:")
    migrate(connection, "test", MIGRATIONS[:3])
    row = "(started, user, action, environment, cluster, subject, result, text, error, command)"
    for result in ("failed", "running"):
        connection.execute(
            f"INSERT INTO operations {row} VALUES (1, 'me', 'scale', '', '', '', '{result}', '', '', '')"
        )
    connection.execute("DELETE FROM operations WHERE result = 'failed'")
    connection.commit()
    migrate(connection, "test", MIGRATIONS[:4])
    assert connection.execute("SELECT id, result, host, pid FROM operations").fetchall() == [(2, "running", "", 0)]
    connection.execute(f"INSERT INTO operations {row} VALUES (1, 'me', 'drain', '', '', '', 'interrupted', '', '', '')")
    assert connection.execute("SELECT id FROM operations ORDER BY id").fetchall() == [(2,), (3,)]
    assert connection.execute("SELECT name FROM sqlite_master WHERE name = 'operations_environment'").fetchall()
