"""Stored plans, by the id of their environment."""

from __future__ import annotations

import sqlite3
import time
from dataclasses import dataclass, replace

import msgspec

from core.api.home.orders import Order
from core.api.home.runs import PlanStep
from core.api.team.tasks import StoredPlan
from core.store.database import Database
from core.support.decodable import decodable

KEPT, KEPT_SECONDS = 200, 30 * 86400
"""How many plans of an environment are kept, and for how long."""

_WITHOUT_STEPS = "SELECT id, basis, summary, '[]' AS steps, approved_by, task FROM plans"


class Basis(msgspec.Struct, frozen=True):
    """The inputs of a plan; its order has no terms.

    `source` is the digest of the document as it was sent, and `secrets` is the revision of the secrets that it names.
    """

    order: Order = msgspec.field(name="work")
    source: str
    secrets: str


@dataclass(frozen=True, slots=True)
class PlanRecord:
    """A plan; `task` is the one that has deployed it, or found it stale."""

    plan: StoredPlan
    basis: Basis
    task: int | None = None


class Plans:
    """The table of plans."""

    def __init__(self, database: Database) -> None:
        self._database = database

    def add(self, environment: str, plan: StoredPlan, basis: Basis) -> PlanRecord:
        texts = (msgspec.json.encode(part).decode() for part in (basis, replace(plan, steps=()), plan.steps))
        statement = "INSERT INTO plans (environment, created, basis, summary, steps) VALUES (?, ?, ?, ?, ?)"
        with self._database.transaction() as connection:
            number = connection.execute(statement, (environment, plan.created, *texts)).lastrowid
        return PlanRecord(replace(plan, id=number or 0), basis)

    def get(self, environment: str, number: int) -> PlanRecord | None:
        row = self._database.row("SELECT * FROM plans WHERE environment = ? AND id = ?", (environment, number))
        return _record(row) if row else None

    def list(self, environment: str) -> list[PlanRecord]:
        """The plans without their steps, newest first."""
        query = f"{_WITHOUT_STEPS} WHERE environment = ? ORDER BY id DESC"
        return [_record(row) for row in self._database.rows(query, (environment,))]

    def approve(self, number: int, name: str) -> None:
        with self._database.transaction() as connection:
            connection.execute("UPDATE plans SET approved_by = ? WHERE id = ?", (name, number))

    def withdraw_approvals(self, name: str) -> None:
        """Withdraw the approvals that this name has given and that no task has used yet."""
        with self._database.transaction() as connection:
            connection.execute("UPDATE plans SET approved_by = '' WHERE approved_by = ? AND task IS NULL", (name,))

    def use(self, number: int, task: int) -> None:
        with self._database.transaction() as connection:
            connection.execute("UPDATE plans SET task = ? WHERE id = ?", (task, number))

    def prune(self, environment: str) -> set[str]:
        """Delete the old plans; returns the documents that no plan has any more."""
        records, oldest = self.list(environment), time.time() - KEPT_SECONDS
        kept = [record for record in records[:KEPT] if record.plan.created > oldest]
        with self._database.transaction() as connection:
            first = kept[-1].plan.id if kept else records[0].plan.id + 1 if records else 0
            connection.execute("DELETE FROM plans WHERE environment = ? AND id < ?", (environment, first))
        return _documents(records) - _documents(kept)

    def prune_others(self, environments: set[str]) -> None:
        """Delete the plans of all other environments."""
        with self._database.transaction() as connection:
            present = {row[0] for row in connection.execute("SELECT DISTINCT environment FROM plans")}
            connection.executemany("DELETE FROM plans WHERE environment = ?", zip(present - environments))


def _documents(records: list[PlanRecord]) -> set[str]:
    return {record.basis.order.document for record in records if record.basis.order.document}


def _record(row: sqlite3.Row) -> PlanRecord:
    steps = msgspec.json.decode(row["steps"], type=decodable(tuple[PlanStep, ...]))
    summary = msgspec.json.decode(row["summary"], type=decodable(StoredPlan))
    plan = replace(summary, id=row["id"], steps=steps, approved_by=row["approved_by"])
    return PlanRecord(plan, msgspec.json.decode(row["basis"], type=decodable(Basis)), row["task"])
