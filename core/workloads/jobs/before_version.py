"""The step that runs jobs before a new version, and stops that version if one fails."""

from __future__ import annotations

import shlex
from collections.abc import Sequence
from dataclasses import dataclass, field

from core.engine.step import Change, Report
from core.model.schema.container import Application, Job
from core.support.cleaning import clean_line
from core.support.deadlines import awaiting_turn
from core.support.errors import Transient, Trouble, Unknown
from core.support.redact.objects import hide_arguments
from core.workloads.jobs.runs import (
    VERSION,
    AlreadyRunning,
    Launch,
    Run,
    Runner,
    Versions,
    is_due,
)

_LOG_LINES = 20

_FOR_A_LIVE_VERSION = "before the new version"
_FOR_THE_FIRST = "before the first version"


def version_jobs(applications: Sequence[Application]) -> list[tuple[Application, Job]]:
    return [(application, job) for application in applications for job in application.jobs if job.before_version]


def precedes_creation(changes: Sequence[Change]) -> bool:
    """Whether these jobs are of an application that does not run yet."""
    return all(change.subject.endswith(_FOR_THE_FIRST) for change in changes)


@dataclass(slots=True)
class BeforeVersion:
    """Probe and apply of the jobs of a pod's applications, or of one on a Docker host, in the document's order.

    The runs outlive a killed deployment: the next one waits for them, and does not repeat a success for the same
    version.
    """

    runner: Runner
    applications: Sequence[Application]
    where: str
    _succeeded: set[tuple[str, str]] = field(default_factory=set)

    async def probe(self) -> Sequence[Change]:
        runs = await self.runner.runs()
        changes = [Change("wait", f"job {run.job} of {run.application}", after=run.name) for run in self._left(runs)]
        for application, job in self._remaining():
            versions = await self._known_versions(application)
            if is_due(Launch.of_job(application, job, VERSION, versions.digest), runs, versions):
                changes.append(_change(application, job, versions))
        return changes

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        with awaiting_turn():
            for run in self._left(await self.runner.runs()):
                report(f"job {run.job} of {run.application} is still running as {run.name}; waiting for its end")
                report(f"job {run.job} of {run.application} {(await self.runner.wait(run.name)).outcome}")
            for application, job in self._remaining():
                await self._run_if_due(application, job, report)

    async def _run_if_due(self, application: Application, job: Job, report: Report) -> None:
        versions = await self.runner.versions(application, generate=True)
        launch = Launch.of_job(application, job, VERSION, versions.digest)
        if is_due(launch, await self.runner.runs(), versions):
            await self._conclude(application, await self._run(application, launch, report), versions, report)
        self._succeeded.add((application.name, job.name))

    def _left(self, runs: Sequence[Run]) -> list[Run]:
        """The runs that somebody else has started. No version starts beside them, not even the previous one."""
        jobs = {(application.name, job.name) for application, job in version_jobs(self.applications)}
        return [run for run in runs if run.state == "running" and (run.application, run.job) in jobs]

    def _remaining(self) -> list[tuple[Application, Job]]:
        """An old version that keeps crashing is a new instance each time, which must not repeat a job."""
        jobs = version_jobs(self.applications)
        return [(application, job) for application, job in jobs if (application.name, job.name) not in self._succeeded]

    async def _known_versions(self, application: Application) -> Versions:
        try:
            return await self.runner.versions(application, generate=False)
        except Unknown as unknown:
            return Versions(unknown.details)

    async def _run(self, application: Application, launch: Launch, report: Report) -> Run:
        try:
            name = await self.runner.start_declared(application, launch)
        except AlreadyRunning as running:
            raise Transient(running.what, where=self.where) from None
        report(f"job {launch.job} of {application.name} started as {name}")
        return await self.runner.wait(name)

    async def _conclude(self, application: Application, run: Run, versions: Versions, report: Report) -> None:
        log = self.runner.masked(application, await self.runner.log(run.name, _LOG_LINES))
        lines = [clean_line(line) for line in log.splitlines() if line.strip()]
        if run.has_failed:
            raise _failure(run, lines, versions, self.where)
        for line in lines:
            report(f"{run.job}: {line}")
        report(f"job {run.job} of {run.application} succeeded")


def _change(application: Application, job: Job, versions: Versions) -> Change:
    variables = {name: text for name, text in application.env.items() if isinstance(text, str)}
    words = hide_arguments((*(job.entrypoint or application.entrypoint), *job.command), variables)
    moment = _FOR_A_LIVE_VERSION if versions.live else _FOR_THE_FIRST
    subject = f"job {job.name} of {application.name}" + f" {moment}" * versions.differ
    return Change("run", subject, after=shlex.join(words))


def _failure(run: Run, lines: Sequence[str], versions: Versions, where: str) -> Trouble:
    effect = "; the old version goes on" if versions.live and versions.differ else ""
    log = "".join(f"\n{line}" for line in lines)
    ending = f"; its last lines:{log}" if lines else ""
    return Trouble(f"job {run.job} of {run.application} {run.outcome}{effect}{ending}", where=where)
