"""What a server keeps beside an environment's records: plans, tasks and the names of secrets."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal

from core.api.home.backups import BackupLabel
from core.api.home.runs import PlanStep
from core.api.team.errors import Failure
from core.engine.downtime import Downtime
from core.engine.step import Loss

TaskState = Literal["queued", "running", "succeeded", "failed", "cancelled", "refused", "interrupted"]
ACTIVE: tuple[TaskState, ...] = ("queued", "running")


@dataclass(frozen=True, slots=True)
class Task:
    """A server's record of an order in an environment's queue; times are in seconds since the epoch.

    `run` is the number of its run in the history, once that has begun. A task is `refused` if it could not begin when
    its turn came, and then has changed nothing. `failure` is the error, if it ended with one instead of an outcome.
    """

    id: int
    environment: str
    action: str
    target: str
    owner: str
    state: TaskState
    created: float
    started: float | None = None
    ended: float | None = None
    run: int | None = None
    message: str = ""
    simulated: bool = False
    failure: Failure | None = None
    costs: tuple[Downtime, ...] = ()


@dataclass(frozen=True, slots=True)
class StoredPlan:
    """A plan of a deployment, or of an `action` on a `target`, for `version` of the deployed document.

    `stale` says why it can no longer be deployed, as far as that is known without asking machines. `person` is who
    started the CI job that made it. A `blind` plan has rendered charts without secrets and without `lookup`.
    """

    id: int
    environment: str
    action: str
    target: str
    author: str
    created: float
    version: int
    steps: tuple[PlanStep, ...]
    losses: tuple[Loss, ...]
    simulated: bool
    warnings: tuple[str, ...] = ()
    needs_approval: bool = False
    approved_by: str = ""
    stale: str = ""
    person: str = ""
    blind: bool = False

    @property
    def made_by(self) -> str:
        return f"{self.author} for {self.person}" if self.person else self.author


@dataclass(frozen=True, slots=True)
class StoredSecret:
    """A file ("file:PATH") or a variable ("env:NAME") whose content the server has, and never returns."""

    name: str
    sender: str
    sent: float


@dataclass(frozen=True, slots=True)
class StoredBackup:
    """A file in the server's backup directory, or a `scheduled` backup; `problem` is empty if there is none."""

    name: str
    size: int
    format: int | None = None
    label: BackupLabel | None = None
    problem: str = ""
    scheduled: bool = False


@dataclass(frozen=True, slots=True)
class Message:
    """What was done, in words."""

    message: str


@dataclass(frozen=True, slots=True)
class Saved:
    message: str
    warnings: tuple[str, ...]

    def __str__(self) -> str:
        return "\n".join([self.message, *(f"warning: {warning}" for warning in self.warnings)])


@dataclass(frozen=True, slots=True)
class MissingLayers:
    layers: list[str]
