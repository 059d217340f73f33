"""Tasks, which may outlive their environment."""

from __future__ import annotations

import builtins
import sqlite3
import time
from collections.abc import Callable
from dataclasses import dataclass, replace

import msgspec

from core.api.home.orders import TERMS, Order
from core.api.team.tasks import Task
from core.store.database import Database
from core.store.environments import EnvironmentRecord
from core.support.decodable import decodable
from core.support.processes import Process

KEPT_SECONDS = 90 * 86400


@dataclass(frozen=True, slots=True)
class TaskRecord:
    """A task with its order and the fields that only the server needs.

    `token` is the id of the owner's token, or None for the server's own tasks. `origin` is the id of the environment,
    and `request` the digest of a request with an idempotency key. `runs_before` is the number of the environment's
    last run when the task's latest process began, and `attempts` counts the task's processes.
    """

    task: Task
    order: Order
    token: int | None = None
    origin: str = ""
    request: str = ""
    process: Process | None = None
    runs_before: int = 0
    attempts: int = 0


class Tasks:
    """The table of tasks."""

    def __init__(self, database: Database) -> None:
        self._database = database

    def add(self, record: TaskRecord, key: str | None = None) -> TaskRecord:
        task = record.task
        row = (task.environment, task.state, task.created, task.owner, key, _encode(record))
        with self._database.transaction() as connection:
            number = connection.execute("INSERT INTO tasks VALUES (NULL, ?, ?, ?, ?, ?, ?)", row).lastrowid
        return replace(record, task=replace(task, id=number or 0))

    def change(self, number: int, changed: Callable[[TaskRecord], TaskRecord]) -> TaskRecord:
        """Read, change and write a task in one transaction; the server and the task's process both do that."""
        with self._database.transaction() as connection:
            record = changed(self._select("id = ?", number)[0])
            row = (record.task.state, _encode(record), number)
            connection.execute("UPDATE tasks SET state = ?, record = ? WHERE id = ?", row)
        return record

    def get(self, number: int) -> TaskRecord | None:
        return next(iter(self._select("id = ?", number)), None)

    def with_key(self, owner: str, key: str) -> TaskRecord | None:
        return next(iter(self._select("owner = ? AND key = ?", owner, key)), None)

    def list(self, environment: EnvironmentRecord, most: int = 200) -> builtins.list[TaskRecord]:
        """The newest tasks of an environment, newest first, without those of an earlier one of the same name."""
        condition = "environment = ? AND json_extract(record, '$.origin') = ? ORDER BY id DESC LIMIT ?"
        return self._select(condition, environment.name, environment.id, most)

    def active(self) -> builtins.list[TaskRecord]:
        """The tasks that wait or run, oldest first."""
        return self._select("state IN ('queued', 'running') ORDER BY id")

    def prune(self) -> builtins.list[int]:
        """Delete old tasks; returns their ids."""
        old = self._select("created < ? AND state NOT IN ('queued', 'running')", time.time() - KEPT_SECONDS)
        numbers = [record.task.id for record in old]
        with self._database.transaction() as connection:
            connection.executemany("DELETE FROM tasks WHERE id = ?", zip(numbers))
        return numbers

    def _select(self, condition: str, *values: object) -> builtins.list[TaskRecord]:
        return [_record(row) for row in self._database.rows(f"SELECT id, record FROM tasks WHERE {condition}", values)]


def _encode(record: TaskRecord) -> str:
    """The database's format nests an order's action and arguments under "work", beside its terms."""
    stored = msgspec.to_builtins(record)
    terms = {name: stored["order"].pop(name) for name in TERMS}
    stored["order"] = {"work": stored["order"], **terms}
    return msgspec.json.encode(stored).decode()


def _record(row: sqlite3.Row) -> TaskRecord:
    stored = msgspec.json.decode(row["record"])
    stored["order"].update(stored["order"].pop("work"))
    stored["task"]["id"] = row["id"]
    return msgspec.convert(stored, decodable(TaskRecord))
