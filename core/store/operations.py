"""The journal of operations: the users' actions on live objects. Its entries outlive their environments."""

from __future__ import annotations

import sqlite3
from collections.abc import Callable, Collection, Sequence
from typing import Literal

from core.store.database import Database
from core.support.lazy_dataclasses import dataclass

OperationResult = Literal["running", "succeeded", "failed", "cancelled", "interrupted"]

_INSERT = """
INSERT INTO operations
    (started, user, action, environment, cluster, subject, result, text, error, command, host, pid, process, simulated)
VALUES (?, ?, ?, ?, ?, ?, 'running', '', '', ?, ?, ?, ?, ?)
"""
_SET_ORIGIN = """
UPDATE operations SET origin = coalesce((SELECT id FROM environments WHERE name = operations.environment), '')
WHERE id = ? AND origin = ''
"""
_END = "UPDATE operations SET ended = ?, result = ?, text = ?, error = ? WHERE id = ?"
_INTERRUPT = "UPDATE operations SET result = 'interrupted', error = ? WHERE id = ? AND result = 'running'"
_EXACT = ("environment", "cluster", "action", "result")
_SEARCHED = ("user", "action", "environment", "cluster", "subject", "text", "error", "command")
_ANYWHERE = f"instr(lower({' || char(10) || '.join(_SEARCHED)}), lower(?)) > 0"


@dataclass(frozen=True, slots=True)
class OperationRecord:
    """An operation; times are in seconds since the epoch. `ended` is None if it is running or never reported its end.

    `host`, `pid` and `process` (the start time) identify the process that performs it; "", 0 and 0 if unknown.
    `origin` is the id of its environment, whose name may be used again; "" if there was none.
    """

    id: int
    started: float
    ended: float | None
    user: str
    action: str
    environment: str
    cluster: str
    subject: str
    result: OperationResult
    text: str
    error: str
    command: str
    host: str
    pid: int
    process: float
    simulated: bool
    origin: str


class Operations:
    """The table of operations."""

    def __init__(self, database: Database, clock: Callable[[], float]) -> None:
        self._database = database
        self._clock = clock

    def begin(
        self,
        user: str,
        action: str,
        *,
        environment: str = "",
        cluster: str = "",
        subject: str = "",
        command: str = "",
        host: str = "",
        pid: int = 0,
        process: float = 0.0,
        simulated: bool = False,
    ) -> int:
        """Record the start of an operation and return its id."""
        with self._database.transaction() as connection:
            row = (self._clock(), user, action, environment, cluster, subject, command, host, pid, process, simulated)
            number = int(connection.execute(_INSERT, row).lastrowid or 0)
            connection.execute(_SET_ORIGIN, (number,))
        return number

    def end(self, id: int, result: OperationResult, text: str, error: str) -> None:
        """Record the result of an operation, and the id of its environment if the operation has created it."""
        with self._database.transaction() as connection:
            connection.execute(_END, (self._clock(), result, text, error, id))
            connection.execute(_SET_ORIGIN, (id,))

    def interrupt(self, id: int, error: str) -> None:
        """Mark an operation as interrupted, because its process has ended; does nothing if it is not running."""
        with self._database.transaction() as connection:
            connection.execute(_INTERRUPT, (error, id))

    def environments(self) -> list[str]:
        """The environments and contexts that have entries."""
        return [row[0] for row in self._database.rows("SELECT DISTINCT environment FROM operations")]

    def origins_of(self, user: str, environment: str) -> set[str]:
        """The ids of the environments of this name in which a user has done something."""
        query = "SELECT DISTINCT origin FROM operations WHERE environment = ? AND user = ? AND origin != ''"
        return {row[0] for row in self._database.rows(query, (environment, user))}

    def last_of_any_origin(self, environment: str) -> OperationRecord | None:
        """The last operation on any environment, current or former, that had this name."""
        query = "SELECT * FROM operations WHERE environment = ? AND origin != '' ORDER BY started DESC LIMIT 1"
        row = self._database.row(query, (environment,))
        return _record(row) if row else None

    def find(
        self,
        *,
        text: str = "",
        since: float | None = None,
        limit: int = 1000,
        origins: Collection[str] | None = None,
        **exact: str,
    ) -> list[OperationRecord]:
        """Find operations, newest first, by exact environment, cluster, action and result, and by `text` in any column.

        Raises:
            ValueError: an exact column is unknown.
        """
        if unknown := exact.keys() - set(_EXACT):
            raise ValueError(f"unknown columns: {', '.join(unknown)}")
        conditions, values = _conditions(text, since, exact)
        if origins is not None:
            conditions, values = [*conditions, f"origin IN ({', '.join('?' * len(origins))})"], [*values, *origins]
        query = f"SELECT * FROM operations WHERE {' AND '.join(conditions)} ORDER BY id DESC LIMIT ?"
        return [_record(row) for row in self._database.rows(query, [*values, limit])]


def _conditions(text: str, since: float | None, exact: dict[str, str]) -> tuple[Sequence[str], list[object]]:
    conditions, values = ["1"], list[object]()
    for column, value in exact.items():
        if value:
            conditions.append(f"{column} = ?")
            values.append(value)
    if since is not None:
        conditions.append("started >= ?")
        values.append(since)
    if text:
        conditions.append(_ANYWHERE)
        values.append(text)
    return conditions, values


def _record(row: sqlite3.Row) -> OperationRecord:
    return OperationRecord(**dict(row) | {"simulated": bool(row["simulated"])})
