"""The jobs of deployed applications: their history and logs, and runs by hand."""

from __future__ import annotations

import shlex
from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import asynccontextmanager

from core.api.jobs import JobRequest, JobRun
from core.api.terminal import Terminal
from core.backend.records import Records
from core.environment.applications.workload_contexts import workload_contexts
from core.environment.checks.deployed import requiring_deployment
from core.environment.context import EnvironmentContext
from core.environment.docker_hosts.actions import running_host
from core.model.ports.connections import ApplicationHost
from core.model.schema.container import MAX_JOB_TIMEOUT, Application
from core.model.schema.pod import KubernetesPod
from core.support.errors import NotFound, Refusal
from core.support.redact.objects import hide_arguments
from core.support.spelling import name_advice
from core.workloads.docker.jobs.runner import HostJobs
from core.workloads.jobs.runs import HAND, Launch, Runner
from core.workloads.pods.jobs.runner import PodJobs


class Jobs:
    """The part of `ApplicationsApi` that is about jobs."""

    def __init__(self, records: Records, hosted: Callable[[Terminal], Terminal]) -> None:
        """`hosted` makes a terminal usable from the caller's event loop."""
        self._hosted = hosted
        self._records = records

    async def job_runs(self, environment: str, place: str) -> Sequence[JobRun]:
        async with self._records.context(self._records.deployed(environment)) as context:
            host, application = self._records.application_host(context.environment, place)
            runs = await (await _runner(context, host)).runs()
        return [run.without_mark() for run in runs if application in ("", run.application)]

    async def job_log(self, environment: str, place: str, run: str) -> str:
        async with self._records.context(self._records.deployed(environment)) as context:
            host, _ = self._records.application_host(context.environment, place)
            runner = await _runner(context, host)
            if run not in (names := [each.name for each in await runner.runs()]):
                raise NotFound(f"there is no run {run} in {host.name}", fix=name_advice(run, names, "its runs"))
            return await runner.log(run)

    @asynccontextmanager
    async def run(self, environment: str, place: str, request: JobRequest) -> AsyncIterator[Terminal]:
        async with self._records.context(self._records.deployed(environment)) as context:
            host, name = self._records.application_host(context.environment, place)
            application = _only_application(host, name, request.job)
            launch = _launch(application, request)
            self._records.require_writable(environment)
            self._records.refuse_guarded("run", environment, place)
            words = shlex.join(hide_arguments((*launch.entrypoint, *launch.command), {}))
            subject = f"{environment}/{host.name}/{application.name}: {request.job or words}"
            with self._records.journal.entry("run", environment=environment, subject=subject) as entry:
                async with (await _runner(context, host)).attach(application, launch) as terminal:
                    yield self._hosted(terminal)
                    if terminal.status:
                        entry.errors.append(f"exit code {terminal.status}")


async def _runner(context: EnvironmentContext, host: ApplicationHost) -> Runner:
    if not isinstance(host, KubernetesPod):
        return HostJobs(await running_host(context, host.name))
    await context.observe()
    with requiring_deployment(host.cluster):
        await context.api(host.cluster)()
    return PodJobs(next(each for each in workload_contexts(context) if each.cluster_name == host.cluster), host)


def _only_application(host: ApplicationHost, name: str, job: str) -> Application:
    """The named application, or the only one that can be meant."""
    chosen = [application for application in host.applications if name in ("", application.name)]
    having = [each for each in chosen if not job or any(declared.name == job for declared in each.jobs)]
    if job and not having:
        names = [declared.name for application in chosen for declared in application.jobs]
        raise NotFound(f"there is no job {job} in {name or host.name}", fix=name_advice(job, names, "its jobs"))
    if len(having) != 1:
        places = ", ".join(f"{host.name}/{application.name}" for application in having) or "it has none"
        raise Refusal("it is not clear which application is meant", where=host.name, fix=f"name one: {places}")
    return having[0]


def _launch(application: Application, request: JobRequest) -> Launch:
    words = (*request.entrypoint, *request.command)
    if bool(request.job) == bool(words):
        raise Refusal("name either a job or a command")
    if request.job:
        return Launch.of_job(application, next(job for job in application.jobs if job.name == request.job), HAND)
    if request.timeout is not None and not 1 <= request.timeout <= MAX_JOB_TIMEOUT:
        raise Refusal(f"the timeout must be from 1 to {MAX_JOB_TIMEOUT} seconds")
    if any("\0" in word for word in words):
        raise Refusal("a command cannot contain the character NUL")
    return Launch.of_command(application, request)
