"""The steps that give a Docker host the service for its jobs, and their schedules."""

from __future__ import annotations

import json
from dataclasses import asdict, replace

from core.cluster.spec.blueprint import unit_file
from core.engine.step import Step
from core.environment.docker_hosts.services import installation, removal
from core.environment.host_context import HostContext
from core.machines.agent import service
from core.machines.state import DesiredState, Directory, File, Unit, stopped_units
from core.model.phases import Phase
from core.model.schema.container import Application, Job
from core.model.schema.docker_host import DockerStandaloneHost
from core.workloads.jobs.runs import Launch

UNIT = "gondolier-jobs.service"
_FORMER_MODULES, _SETTINGS = "/usr/local/lib/gondolier-jobs", "/etc/gondolier/jobs"
_WITHOUT = replace(stopped_units(UNIT), absent=(_FORMER_MODULES, _SETTINGS))


def has_jobs(host: DockerStandaloneHost) -> bool:
    return any(application.jobs for application in host.applications)


def job_steps(host: HostContext) -> list[Step]:
    """No step for a host that never had jobs."""
    if has_jobs(host.host):
        scheduled = (each for each in host.host.applications if any(job.schedule for job in each.jobs))
        installing = installation(host, Phase.JOBS_AGENT, "service for jobs", lambda: service_state(host.host))
        return [installing, *(_schedules(host, application) for application in scheduled)]
    return removal(host, Phase.JOBS_AGENT, "service for jobs", _WITHOUT)


def service_state(host: DockerStandaloneHost) -> DesiredState:
    """The service, and the names of the schedules that count; each has a file once its version is ready."""
    unit = unit_file(UNIT, **service("jobs"))
    names = [f"{each.name}.{job.name}" for each in host.applications for job in each.jobs if job.schedule]
    return DesiredState(
        directories=(Directory(_SETTINGS, 0o700),),
        files=(unit, File(f"{_SETTINGS}/scheduled", f"{json.dumps(names)}\n".encode())),
        absent=(_FORMER_MODULES,),
        units=(Unit(UNIT, reads=(unit.path,)),),
    )


def _schedule_file(application: Application, job: Job) -> File:
    """A command may have a password in it, so no plan shows the file."""
    settings = asdict(Launch.of_schedule(application, job))
    settings |= {"schedule": job.schedule, "files": sorted(application.files)}
    return File(f"{_SETTINGS}/{application.name}.{job.name}.json", json.dumps(settings).encode(), 0o600, secret=True)


def _schedules(host: HostContext, application: Application) -> Step:
    state = DesiredState(files=tuple(_schedule_file(application, job) for job in application.jobs if job.schedule))
    step = host.state_step(Phase.SCHEDULES, f"schedules of {application.name}", host.node, lambda: state)
    return replace(step, id=f"{host.component}/{application.name}/{Phase.SCHEDULES.key}")
