"""Exports an environment's rows to a separate database, and imports them into another home.

The exported database has the format of the exporting version; a later version migrates it like its own database.
"""

from __future__ import annotations

import sqlite3
from collections.abc import Mapping, Sequence
from typing import Any

from core.store.database import Database
from core.store.environments import Environments
from core.store.migrations import migrate
from core.support.errors import Refusal

_RUNS = "deployment IN (SELECT id FROM deployments WHERE environment = :id)"
_ROWS: Mapping[str, str] = {
    "environments": "id = :id",
    "drafts": "environment = :id",
    "attachments": "environment = :id",
    "deployments": "environment = :id",
    "lines": _RUNS,
    "journal": _RUNS,
    "machines": "environment = :id",
    "endpoints": "environment = :id",
    "values": "environment = :id",
    "operations": "environment = :name AND origin = :id AND result != 'running'",
}
"""The condition that selects an environment's rows in each table, sorted so that referenced tables come first."""

_SET_ORIGIN = """
UPDATE operations SET origin = :origin WHERE origin = '' AND environment = :environment AND started = :started
"""

Row = dict[str, Any]


def export_rows(database: Database, environments: Environments, name: str) -> bytes:
    """Export all rows of an environment as a SQLite database.

    Raises:
        NotFound: the environment does not exist.
    """
    with database.transaction() as connection:
        parameters = {"id": environments.require(name).id, "name": name}
        tables = {
            table: [dict(row) for row in connection.execute(f'SELECT * FROM "{table}" WHERE {where}', parameters)]
            for table, where in _ROWS.items()
        }
    exported = sqlite3.connect(":memory:")
    try:
        migrate(exported, name)
        for table, rows in tables.items():
            _insert(exported, table, rows)
        exported.commit()
        return exported.serialize()
    finally:
        exported.close()


def import_rows(database: Database, environments: Environments, content: bytes) -> None:
    """Import an exported environment in one transaction.

    Raises:
        Refusal: the name or id is already in use, or the rows come from a later version.
    """
    tables = read_rows(content)
    (environment,) = tables["environments"]
    with database.transaction() as connection:
        if environments.get(environment["name"]):
            raise Refusal(f"an environment named {environment['name']} already exists")
        for table in ("environments", "machines", "values", "attachments"):
            _insert(connection, table, tables[table])
        for table in ("drafts", "endpoints"):
            _insert(connection, table, _without_ids(tables[table]))
        numbers = {row["id"]: _insert(connection, "deployments", _without_ids([row])) for row in tables["deployments"]}
        for row in (*tables["lines"], *tables["journal"]):
            row["deployment"] = numbers[row["deployment"]]
        _insert(connection, "lines", tables["lines"])
        _insert(connection, "journal", _without_ids(tables["journal"]))
        _insert(connection, "operations", _new_operations(connection, tables["operations"]))


def read_rows(content: bytes) -> dict[str, list[Row]]:
    """Read exported rows by table, in the current format. Raises `Refusal` if they come from a later version."""
    exported = sqlite3.connect(":memory:")
    try:
        exported.deserialize(content)
        exported.row_factory = sqlite3.Row
        migrate(exported, "the imported environment")
        return {table: [dict(row) for row in exported.execute(f'SELECT * FROM "{table}"')] for table in _ROWS}
    finally:
        exported.close()


def _new_operations(connection: sqlite3.Connection, operations: Sequence[Row]) -> list[Row]:
    """The operations that do not exist yet; some may, because operations outlive their environment."""
    # Set the origins first: a migration cannot tell them for operations whose environment is in the trash.
    connection.executemany(_SET_ORIGIN, operations)
    existing = _without_ids([dict(row) for row in connection.execute("SELECT * FROM operations")])
    return [row for row in _without_ids(operations) if row not in existing]


def _without_ids(rows: Sequence[Row]) -> list[Row]:
    """Rows without their ids, which are only valid in their own home; they get new ones when they are inserted."""
    return [{name: value for name, value in row.items() if name != "id"} for row in rows]


def _insert(connection: sqlite3.Connection, table: str, rows: Sequence[Row]) -> int:
    """Insert rows and return the id of the last one."""
    if not rows:
        return 0
    names = ", ".join(f'"{name}"' for name in rows[0])
    statement = f'INSERT INTO "{table}" ({names}) VALUES ({", ".join("?" * len(rows[0]))})'
    connection.executemany(statement, [[*row.values()] for row in rows])
    return int(connection.execute("SELECT last_insert_rowid()").fetchone()[0])
