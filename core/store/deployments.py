"""Deployments: the runs of an environment and their results."""

from __future__ import annotations

import sqlite3
from collections.abc import Callable
from typing import Literal

from core.store.database import Database
from core.store.drafts import Draft, Drafts
from core.store.environments import EnvironmentRecord, Environments
from core.support.errors import NotFound, Refusal
from core.support.lazy_dataclasses import dataclass

DeploymentState = Literal["running", "succeeded", "failed", "cancelled", "interrupted"]
FinalState = Literal["succeeded", "failed", "cancelled", "interrupted"]

_SELECT = """
SELECT deployments.id, environments.name AS environment, number, action, deployments.document, state,
       started, ended, owner
FROM deployments JOIN environments ON environments.id = deployments.environment
"""
_INSERT = """
INSERT INTO deployments (environment, number, action, document, state, started, owner)
SELECT ?, COALESCE(MAX(number), 0) + 1, ?, ?, 'running', ?, ? FROM deployments WHERE environment = ?
"""
_BEGIN = """
UPDATE environments SET version = version + (document IS NOT ?), document = ?, status = ?, updated = ? WHERE id = ?
"""
_RESET = "UPDATE environments SET status = 'new', document = NULL, updated = ? WHERE id = ?"
_SET_STATUS = "UPDATE environments SET status = ?, updated = ? WHERE id = ?"

_MAINTENANCE_ACTIONS = (
    "renew-certificates",
    "rotate-authorities",
    "rotate-encryption-key",
    "update-system",
    "reboot",
    "restore-volume",
)


@dataclass(frozen=True, slots=True)
class Deployment:
    """A run; `number` is unique in its environment, `id` in the database. `document` is the deployed text."""

    id: int
    environment: str
    number: int
    action: str
    document: str
    state: DeploymentState
    started: float
    ended: float | None
    owner: str


class Deployments:
    """The table of deployments; it also updates the environment's status."""

    def __init__(
        self, database: Database, environments: Environments, drafts: Drafts, clock: Callable[[], float]
    ) -> None:
        self._database = database
        self._environments = environments
        self._drafts = drafts
        self._clock = clock

    def begin(
        self,
        environment: str,
        action: str,
        document: str,
        owner: str,
        *,
        base: int | None = None,
        draft: Draft | None = None,
        deleting: bool = False,
    ) -> Deployment:
        """Start a deployment: its document becomes that of the environment, and a used draft is deleted.

        `base` is the version that the document is based on, or None to skip the check; a draft has its own. `deleting`
        marks a run that destroys the environment.

        Raises:
            Refusal: the document is based on an older version, or the draft no longer exists.
        """
        with self._database.transaction() as connection:
            record = self._environments.require(environment)
            self._check(record, base, draft)
            self._delete_used(draft)
            now = self._clock()
            status = "deleting" if deleting else "deploying"
            connection.execute(_BEGIN, (document, document, status, now, record.id))
            connection.execute(_INSERT, (record.id, action, document, now, owner, record.id))
            return self.list(environment)[0]

    def _check(self, record: EnvironmentRecord, base: int | None, draft: Draft | None) -> None:
        base_version = draft.base if draft else base
        if base_version is None or base_version == record.version:
            return
        if draft is None:
            raise Refusal("another document was deployed in the meantime", where=record.name, fix="try again")
        raise Refusal(
            f"the draft is based on version {base_version}, but the environment is now at version {record.version}",
            where=record.name,
            fix="check what has been deployed since, then apply your document again",
        )

    def _delete_used(self, draft: Draft | None) -> None:
        if draft is not None and draft.id:
            self._drafts.require(draft.id)
            self._drafts.discard(draft.id)

    def end(self, deployment: int, state: FinalState) -> None:
        """End a running deployment and update its environment's status; one that has already ended is not changed.

        After a successful deletion the environment's status is "new", without a document.
        """
        now = self._clock()
        with self._database.transaction() as connection:
            statement = "UPDATE deployments SET state = ?, ended = ? WHERE id = ? AND state = 'running'"
            if connection.execute(statement, (state, now, deployment)).rowcount:
                self._update_status(connection, self.require(deployment).environment, state, now)

    def _update_status(self, connection: sqlite3.Connection, name: str, state: FinalState, now: float) -> None:
        record = self._environments.require(name)
        deleting = record.status == "deleting"
        if deleting and state == "succeeded":
            connection.execute(_RESET, (now, record.id))
            return
        failure = "delete failure" if deleting else "deploy failure"
        succeeded = state == "succeeded" and not self._left_unfinished(name)
        connection.execute(_SET_STATUS, ("ready" if succeeded else failure, now, record.id))

    def _left_unfinished(self, name: str) -> bool:
        """Whether only maintenance has run since a failed deployment, which maintenance does not complete."""
        relevant = (deployment for deployment in self.list(name) if deployment.action not in _MAINTENANCE_ACTIONS)
        return next((deployment.state != "succeeded" for deployment in relevant), False)

    def interrupt(self, environment: str) -> list[Deployment]:
        """Mark deployments of a dead process as interrupted, and return them. Only the lock's holder may call this."""
        with self._database.transaction():
            running = [deployment for deployment in self.list(environment) if deployment.state == "running"]
            for deployment in running:
                self.end(deployment.id, "interrupted")
            return running

    def list(self, environment: str) -> list[Deployment]:
        """All deployments of an environment, newest first."""
        query = f"{_SELECT} WHERE environments.name = ? ORDER BY number DESC"
        return [_record(row) for row in self._database.rows(query, (environment,))]

    def latest(self, environment: str) -> Deployment | None:
        """The newest deployment of an environment, or None."""
        row = self._database.row(f"{_SELECT} WHERE environments.name = ? ORDER BY number DESC LIMIT 1", (environment,))
        return _record(row) if row else None

    def numbered(self, environment: str, number: int) -> Deployment:
        """The deployment with this number.

        Raises:
            NotFound: it does not exist.
        """
        row = self._database.row(f"{_SELECT} WHERE environments.name = ? AND number = ?", (environment, number))
        if row is None:
            fix = f"`gondolier history {environment}` lists them"
            raise NotFound(f"there is no deployment {number} in environment {environment}", fix=fix)
        return _record(row)

    def require(self, deployment: int) -> Deployment:
        """The deployment with this id.

        Raises:
            Refusal: it was deleted together with its environment.
        """
        row = self._database.row(f"{_SELECT} WHERE deployments.id = ?", (deployment,))
        if row is None:
            raise Refusal("this deployment no longer exists: its environment was removed in the meantime")
        return _record(row)


def _record(row: sqlite3.Row) -> Deployment:
    return Deployment(**dict(row))
