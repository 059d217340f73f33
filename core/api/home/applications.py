"""The interface for the profiles, logs, resource usage, passwords and shells of deployed applications."""

from __future__ import annotations

from collections.abc import AsyncGenerator, AsyncIterator, Mapping, Sequence
from contextlib import AbstractAsyncContextManager
from dataclasses import dataclass
from typing import Protocol

from core.api.home.runs import DeployedVersion
from core.api.jobs import JobRequest, JobRun
from core.api.logs import LogRecord
from core.api.status import UsageStatus
from core.api.terminal import Terminal


@dataclass(frozen=True, slots=True)
class PortProfile:
    """A container's port, and the `sources` that reach it from outside its cluster or Docker host, as in plans.

    With `login`, the ingress controller asks them for one.
    """

    port: int
    protocol: str
    scope: str
    sources: tuple[str, ...] = ()
    login: bool = False


@dataclass(frozen=True, slots=True)
class JobProfile:
    """A declared job; one without `schedule` and `before_version` runs only by hand."""

    name: str
    schedule: str = ""
    before_version: bool = False


@dataclass(frozen=True, slots=True)
class ApplicationProfile:
    """An application as the deployed document declares it, with what the catalogue adds."""

    name: str
    image: str
    ports: tuple[PortProfile, ...] = ()
    jobs: tuple[JobProfile, ...] = ()
    claims: tuple[str, ...] = ()
    host_paths: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class WayBack:
    """The `number` of the version that a roll-back leads to; `application` is empty for a pod."""

    application: str
    number: int
    takes_data: bool


@dataclass(frozen=True, slots=True)
class Profile:
    """The applications of a place, their versions, newest first, and where a roll-back leads, or its `refusal`."""

    applications: tuple[ApplicationProfile, ...]
    versions: tuple[DeployedVersion, ...] = ()
    ways_back: tuple[WayBack, ...] = ()
    refusal: str = ""


class ConsoleApplicationsApi(Protocol):
    """Applications by their names in the document; `place` is "COMPONENT" or "COMPONENT/APPLICATION"."""

    async def profile(self, environment: str, place: str) -> Profile:
        """What is declared and recorded of it; no machine is asked."""
        ...

    def host_logs(
        self, environment: str, host: str, application: str, *, since: float | None = None, tail: int | None = None
    ) -> AsyncIterator[Sequence[LogRecord]]:
        """The log of an application of a Docker host ("" for all), in batches ordered by time; then follows new lines.

        `since` and `tail` are as in `LogQuery`. In the records, the host takes the place of the cluster and the
        application that of the pod.
        """
        ...

    async def usage(self, environment: str, place: str) -> Sequence[UsageStatus]:
        """The resource usage of a Docker host's containers."""
        ...

    async def describe(self, environment: str, place: str) -> str:
        """The description of a Docker host's containers, without secrets."""
        ...

    async def passwords(self, environment: str, place: str) -> Mapping[str, str]:
        """The generated credentials that exist, by "APPLICATION/VARIABLE"; the journal records who read them."""
        ...

    def shell(self, environment: str, place: str) -> AbstractAsyncContextManager[Terminal]:
        """A shell in the container of "HOST/APPLICATION"."""
        ...

    async def job_runs(self, environment: str, place: str) -> Sequence[JobRun]:
        """The last runs of jobs and commands, oldest first."""
        ...

    async def job_log(self, environment: str, place: str, run: str) -> str:
        """What a run has printed so far."""
        ...

    def run(self, environment: str, place: str, request: JobRequest) -> AbstractAsyncContextManager[Terminal]:
        """Run a job or a command with an application's live version.

        Writing no bytes ends the input. Leaving the block stops a command; a job goes on.
        """
        ...


class ApplicationsApi(ConsoleApplicationsApi, Protocol):
    """The console's interface for applications, plus their logs as the command line prints them."""

    def logs(
        self, environment: str, place: str, follow: bool = True, *, since: float | None = None, tail: int | None = None
    ) -> AsyncGenerator[LogRecord, None]:
        """The log of a pod's replicas or of a Docker host's containers, oldest first.

        `since` and `tail` are as in `LogQuery`, but `tail` may be 0.
        """
        ...
