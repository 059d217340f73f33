"""The runs of jobs: what starts one, what it records of itself, and what the records say; no I/O."""

from __future__ import annotations

import hashlib
from collections.abc import Iterable, Sequence
from contextlib import AbstractAsyncContextManager
from dataclasses import dataclass, fields
from typing import NamedTuple, Protocol

import msgspec

from core.api.health import JOBS_SUCCEED
from core.api.jobs import JobRequest, JobRun, RunState
from core.api.status import ConditionStatus
from core.api.terminal import Terminal
from core.model.schema.container import COMMANDS, JOB_TIMEOUT, Application, Job
from core.support.errors import Refusal

VERSION, SCHEDULE, HAND = "version", "schedule", "hand"

KEPT = 5
"""How many successful runs of a job are kept, and how many failed ones."""

LATEST_START = 3600
"""For how many seconds a scheduled run that was missed, or had to wait for the last one, is still started."""


class Origin(NamedTuple):
    """The digests of a run's job, of its application, and of the replacement that it came before."""

    job: str = ""
    application: str = ""
    replacement: str = ""

    @classmethod
    def of(cls, run: Run | Launch) -> Origin:
        """Labels and annotations have it as a `mark`, with dots between the digests."""
        return cls(*run.mark.split(".")[:3])

    def has_application_of(self, other: Origin) -> bool:
        return (self.job, self.application) == (other.job, other.application)


@dataclass(frozen=True, slots=True)
class Launch:
    """A run to start. A command of `gondolier run` has input, and no references to variables in its words."""

    application: str
    job: str
    entrypoint: tuple[str, ...]
    command: tuple[str, ...]
    timeout: int
    cause: str
    mark: str = ""
    tty: bool = False

    @classmethod
    def of_job(cls, application: Application, job: Job, cause: str, replacement: str = "") -> Launch:
        mark = ".".join((_job_digest(job), _digest(application.model_dump(mode="json")), replacement))
        return cls(application.name, job.name, job.entrypoint, job.command, job.timeout, cause, mark.rstrip("."))

    @classmethod
    def of_schedule(cls, application: Application, job: Job) -> Launch:
        return cls(application.name, job.name, job.entrypoint, job.command, job.timeout, SCHEDULE)

    @classmethod
    def of_command(cls, application: Application, request: JobRequest) -> Launch:
        words = (request.entrypoint, request.command)
        return cls(application.name, COMMANDS, *words, request.timeout or JOB_TIMEOUT, HAND, tty=request.tty)

    @property
    def is_command(self) -> bool:
        return self.job == COMMANDS


@dataclass(frozen=True, slots=True)
class Run(JobRun):
    """A run with its `Origin` as a `mark`."""

    mark: str = ""

    def without_mark(self) -> JobRun:
        return JobRun(*(getattr(self, field.name) for field in fields(JobRun)))


@dataclass(frozen=True, slots=True)
class Versions:
    """The digests of the declared version and of the live one; `instance` changes whenever that is started anew."""

    declared: str
    live: str = ""
    instance: str = ""

    @property
    def differ(self) -> bool:
        return self.declared != self.live

    @property
    def digest(self) -> str:
        return _digest((self.declared, self.instance))


class AlreadyRunning(Refusal):
    """A job has a run that has not ended."""

    def __init__(self, launch: Launch, where: str) -> None:
        fix = "wait for its end; `gondolier job-runs` shows it"
        super().__init__(f"job {launch.job} of {launch.application} is running", where=where, fix=fix)


class Runner(Protocol):
    """The jobs of one pod or Docker host."""

    async def runs(self) -> Sequence[Run]:
        """The runs that are kept, oldest first."""
        ...

    async def versions(self, application: Application, *, generate: bool) -> Versions:
        """Raises `Unknown` while the application's variables are."""
        ...

    async def start_declared(self, application: Application, launch: Launch) -> str:
        """Start a run with the declared version, and return its name. Raises `AlreadyRunning`."""
        ...

    def attach(self, application: Application, launch: Launch) -> AbstractAsyncContextManager[Terminal]:
        """Start a run with the live version; leaving stops a command, but no job. Raises `AlreadyRunning`."""
        ...

    async def wait(self, name: str) -> Run:
        """The run once it has ended, at the latest by its timeout."""
        ...

    async def log(self, name: str, tail: int | None = None) -> str: ...

    def masked(self, application: Application, text: str) -> str:
        """The text without the application's secrets."""
        ...


def ended_state(exit_code: int | None, seconds: float, timeout: float) -> RunState:
    """A program may exit with 0 when it is told to stop, so its time counts first."""
    return "timed out" if seconds >= timeout else "succeeded" if exit_code == 0 else "failed"


def runs_of(launch: Launch, runs: Iterable[Run]) -> list[Run]:
    return [run for run in runs if (run.application, run.job) == (launch.application, launch.job)]


def is_due(launch: Launch, runs: Iterable[Run], versions: Versions) -> bool:
    """Whether a job that comes before each version has to run, or to be awaited.

    Without a new version it runs only if it is new itself, or has failed for the application as it is declared.
    """
    own = runs_of(launch, runs)
    if versions.differ:
        return not (own and own[-1].state == "succeeded" and Origin.of(own[-1]) == Origin.of(launch))
    is_proven = any(run.state == "succeeded" and Origin.of(run).job == Origin.of(launch).job for run in own)
    return not is_proven or (own[-1].has_failed and Origin.of(own[-1]).has_application_of(Origin.of(launch)))


def job_conditions(place: str, applications: Iterable[Application], runs: Sequence[Run]) -> tuple[ConditionStatus, ...]:
    """The condition while the last finished run of a job has failed; `place` is "ENVIRONMENT/COMPONENT"."""
    failures = [
        f"job {run.job} of {run.application} {run.outcome}; see `gondolier job-runs {place} --log {run.name}`"
        for application in applications
        for job in application.jobs
        if (run := _last_failure(Launch.of_job(application, job, HAND), runs))
    ]
    return (ConditionStatus(JOBS_SUCCEED, "False", "JobFailed", "; ".join(failures)),) if failures else ()


def _last_failure(launch: Launch, runs: Sequence[Run]) -> Run | None:
    """A version that was stopped by its job no longer counts once the document has another."""
    finished = [run for run in runs_of(launch, runs) if run.state != "running"]
    if not (finished and finished[-1].has_failed):
        return None
    last = finished[-1]
    return last if last.cause != VERSION or Origin.of(last).has_application_of(Origin.of(launch)) else None


def _job_digest(job: Job) -> str:
    return _digest((job.entrypoint, job.command))


def _digest(content: object) -> str:
    return hashlib.sha256(msgspec.json.encode(content, order="sorted")).hexdigest()[:16]
