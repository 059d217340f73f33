"""A fake backend with data that tests control."""

from __future__ import annotations

import asyncio
import builtins
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass, field

from core.actions import Selection, action
from core.api.home.applications import ApplicationProfile, Profile
from core.api.jobs import JobRequest, JobRun
from core.api.logs import LogRecord
from core.api.status import EndpointStatus, EnvironmentStatus, UsageStatus
from core.catalogue import entries
from core.model.catalogue.composition import AdditionRequest
from core.model.catalogue.entry import Entry
from core.support.errors import NotFound, Refusal, Trouble
from tests.tui.fakes.backups import FakeBackups, FakeFiles, FakeKubeconfigs, FakeOrders, FakeTrash
from tests.tui.fakes.changes import FakeChanges
from tests.tui.fakes.comparison import FakeComparison, FakeSearch
from tests.tui.fakes.contexts import FakeContexts
from tests.tui.fakes.debugging import FakeDebugging, FakeIncidents
from tests.tui.fakes.diagnosis import FakeDiagnosis
from tests.tui.fakes.documents import FakeDocuments
from tests.tui.fakes.environments import FakeEnvironments
from tests.tui.fakes.init import FakeProposals
from tests.tui.fakes.live import FakeGuards, FakeJournal, FakeLive, FakeTerminal
from tests.tui.fakes.releases import FakeReleases
from tests.tui.fakes.runs import FakeRuns
from tests.tui.fakes.team import FakeTeam
from tests.tui.fakes.versions import FakeVersions
from tests.tui.fakes.writing import FakeApply, FakeUndo

Call = tuple[object, ...]


@dataclass
class FakeBackend:
    """Implements `ConsoleApi`: records calls and streams items from queues.

    `failures` maps method names to the errors that they raise; `changed` feeds the streams of statuses, which raise
    exceptions from it. Small parts of the interface are implemented by the object itself.
    """

    live: FakeLive = field(default_factory=FakeLive)
    contexts: FakeContexts = field(default_factory=FakeContexts)
    documents: FakeDocuments = field(default_factory=FakeDocuments)
    init: FakeProposals = field(default_factory=FakeProposals)
    runs: FakeRuns = field(default_factory=FakeRuns)
    search: FakeSearch = field(default_factory=FakeSearch)
    comparison: FakeComparison = field(default_factory=FakeComparison)
    releases: FakeReleases = field(default_factory=FakeReleases)
    debugging: FakeDebugging = field(default_factory=FakeDebugging)
    incidents: FakeIncidents = field(default_factory=FakeIncidents)
    changes: FakeChanges = field(default_factory=FakeChanges)
    diagnosis: FakeDiagnosis = field(default_factory=FakeDiagnosis)
    statuses: dict[str, EnvironmentStatus] = field(default_factory=dict)
    endpoint_list: dict[str, builtins.list[EndpointStatus]] = field(default_factory=dict)
    profiles: dict[str, Profile] = field(default_factory=dict)
    catalogue_trouble_list: builtins.list[str] = field(default_factory=builtins.list)
    records: builtins.list[LogRecord] = field(default_factory=builtins.list)
    coming: asyncio.Queue[Sequence[LogRecord]] = field(default_factory=asyncio.Queue)
    additions: builtins.list[AdditionRequest] = field(default_factory=builtins.list)
    failures: dict[str, Trouble] = field(default_factory=dict)
    calls: builtins.list[Call] = field(default_factory=builtins.list)
    changed: dict[str, asyncio.Queue[EnvironmentStatus | Trouble]] = field(default_factory=dict)

    def __post_init__(self) -> None:
        self.runs.calls, self.runs.failures = self.calls, self.failures
        self.documents.calls, self.documents.failures = self.calls, self.failures
        self.diagnosis.calls = self.calls
        self.runs.guard, self.runs.require, self.runs.read_only = self._guard, self.require, self.live.read_only_list
        self.journal = FakeJournal(self.live)
        self.guards = FakeGuards(self.live)
        self.versions = FakeVersions()
        self.undo, self.apply = FakeUndo(), FakeApply()
        self.backups = FakeBackups(self.require)
        self.transfer = self.restores = FakeFiles(self._call, self.backups)
        self.orders = FakeOrders(self._call, self.require)
        self.trash = FakeTrash()
        self.kubeconfigs = FakeKubeconfigs(self._call)
        self.team = FakeTeam(self._call)

    @property
    def environments(self) -> FakeEnvironments:
        return FakeEnvironments(self)

    @property
    def applications(self) -> FakeBackend:
        return self

    @property
    def catalogue(self) -> FakeBackend:
        return self

    @property
    def tables(self) -> FakeLive:
        return self.live

    @property
    def machines(self) -> FakeLive:
        return self.live

    async def finish_opening(self) -> None:
        self._call("finish_opening")

    async def close(self) -> None:
        await self.live.close()

    async def connect(self) -> FakeBackend:
        self._call("connect")
        return self

    async def list(self) -> builtins.list[EnvironmentStatus]:
        self._call("environments")
        return [*self.statuses.values()]

    async def status(self, environment: str) -> EnvironmentStatus:
        self._call("status", environment)
        return self.require(environment)

    async def endpoints(self, environment: str) -> builtins.list[EndpointStatus]:
        self._call("endpoints", environment)
        self.require(environment)
        return self.endpoint_list.get(environment, [])

    async def host_logs(
        self, environment: str, host: str, application: str, *, since: float | None = None, tail: int | None = None
    ) -> AsyncIterator[Sequence[LogRecord]]:
        self._call("host_logs", environment, host, application, str(since))
        yield self.records
        while True:
            yield await self.coming.get()

    async def usage(self, environment: str, place: str) -> Sequence[UsageStatus]:
        self._call("usage", environment, place)
        return [UsageStatus(place, "cache", 0.25, 64 << 20, 256 << 20, 2048, 4096, 3)]

    async def describe(self, environment: str, place: str) -> str:
        self._call("describe", environment, place)
        return "cache:\n  Image:           redis:8\n"

    async def passwords(self, environment: str, place: str) -> dict[str, str]:
        self._call("passwords", environment, place)
        return {"site/PASSWORD": "sesame"}

    @asynccontextmanager
    async def shell(self, environment: str, place: str) -> AsyncIterator[FakeTerminal]:
        self._call("container_shell", environment, place)
        self.require(environment)
        yield FakeTerminal()

    async def profile(self, environment: str, place: str) -> Profile:
        self._call("profile", environment, place)
        self.require(environment)
        return self.profiles.get(place) or Profile((ApplicationProfile("site", "site:1"),))

    async def job_runs(self, environment: str, place: str) -> Sequence[JobRun]:
        self._call("job_runs", environment, place)
        return [
            JobRun("site.migrate.1", "site", "migrate", "version", "site:1", "succeeded", 1e9, 1e9 + 4, 0),
            JobRun("site.mail.7", "site", "mail", "schedule", "site:1", "failed", 1e9 + 60, 1e9 + 62, 2),
        ]

    async def job_log(self, environment: str, place: str, run: str) -> str:
        self._call("job_log", environment, place, run)
        return f"the log of {run}\n"

    @asynccontextmanager
    async def run(self, environment: str, place: str, request: JobRequest) -> AsyncIterator[FakeTerminal]:
        self._call("run", environment, place, request.job or " ".join(request.command))
        self.require(environment)
        yield FakeTerminal()

    def entries(
        self, category: str | None = None, tag: str | None = None, text: str | None = None
    ) -> builtins.list[Entry]:
        self._call("catalogue")
        return entries(category, tag, text)

    def entry(self, name: str) -> Entry:
        for entry in entries():
            if entry.id == name:
                return entry
        raise Refusal(f"the catalogue has no entry {name}")

    def troubles(self) -> builtins.list[str]:
        return self.catalogue_trouble_list

    async def add(self, environment: str, request: AdditionRequest) -> str:
        self._call("add", environment)
        self.require(environment)
        self.additions.append(request)
        return f"{environment}: {request.name} is in the draft"

    async def follow(self, environment: str) -> AsyncIterator[EnvironmentStatus]:
        self._call("changes", environment)
        yield self.require(environment)
        queue = self.queue(environment)
        while True:
            change = await queue.get()
            if isinstance(change, Trouble):
                raise change
            self.statuses[environment] = change
            yield change

    def refresh(self) -> None:
        self._call("refresh")

    def require(self, environment: str) -> EnvironmentStatus:
        """The status of an environment that must exist."""
        if environment not in self.statuses:
            raise NotFound(f"there is no environment {environment}")
        return self.statuses[environment]

    def queue(self, environment: str) -> asyncio.Queue[EnvironmentStatus | Trouble]:
        """The queue with the next results of `follow` for this environment."""
        return self.changed.setdefault(environment, asyncio.Queue())

    def called(self, name: str) -> builtins.list[Call]:
        """All calls of this method, in order."""
        return [call for call in self.calls if call[0] == name]

    def _call(self, *call: str) -> None:
        self.calls.append(call)
        if call[0] in self.failures:
            raise self.failures[call[0]]

    def _guard(self, environment: str, component: str, name: str) -> None:
        status = self.require(environment)
        selected = next((part for part in status.components if part.name == component.partition("/")[0]), None)
        if selected is None:
            raise NotFound(f"there is no component {component} in environment {environment}")
        if reason := action(name).guard(Selection(status, selected)):
            raise Refusal(reason)
