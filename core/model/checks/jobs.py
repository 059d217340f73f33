"""Checks the jobs of applications for contradictions."""

from __future__ import annotations

from collections.abc import Iterator

from core.agent.common.cron import parse_schedule
from core.model.base import Path
from core.model.contradiction import Contradiction, repeated
from core.model.schema.container import COMMANDS, Application, Job
from core.model.schema.declaration import Declaration
from core.model.schema.env_values import ConnectionValue
from core.model.schema.pod import KubernetesPod


def job_contradictions(declaration: Declaration) -> Iterator[Contradiction]:
    """Find all contradictions of jobs, in the document's order."""
    for path, component, application in declaration.applications():
        jobs = [((*path, "jobs", index), job) for index, job in enumerate(application.jobs)]
        yield from repeated((((*at, "name"), job.name) for at, job in jobs), "job name in an application")
        for at, job in jobs:
            yield from _check_job(job, at)
        if jobs and isinstance(component, KubernetesPod):
            yield from _check_connections(component, application, path)


def _check_job(job: Job, path: Path) -> Iterator[Contradiction]:
    if job.name == COMMANDS:
        yield Contradiction((*path, "name"), f'"{job.name}"', "another name: `gondolier run` has this one")
    if not (job.command or job.entrypoint):
        yield Contradiction((*path, "command"), "nothing", "a command, such as [python, manage.py, migrate]")
    if job.schedule and job.before_version:
        allowed = "either `schedule` or `before_version`"
        yield Contradiction((*path, "schedule"), f'"{job.schedule}"', allowed, ((*path, "before_version"),))
    if job.schedule and parse_schedule(job.schedule).needs_both_days:
        allowed = "`*` as the day or as the weekday: beside a `*/STEP`, versions of cron differ in their meaning"
        yield Contradiction((*path, "schedule"), f'"{job.schedule}"', allowed)


def _check_connections(pod: KubernetesPod, application: Application, path: Path) -> Iterator[Contradiction]:
    """Within a pod, a connection leads to the loopback address, where a job's own pod has nothing."""
    for name, value in application.env.items():
        is_local = isinstance(value, ConnectionValue) and value.component in (None, pod.name)
        if is_local and isinstance(value, ConnectionValue) and value.application != application.name:
            actual = f"a connection to {value.application} in the same pod, which the jobs of {application.name} lack"
            allowed = f"{value.application} in a component of its own, because a job runs in a pod of its own"
            yield Contradiction((*path, "env", name), actual, allowed, ((*path, "jobs"),))
