"""The steps of a Docker host's applications."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from core.catalogue.reports import application_lines
from core.engine.step import Change, Report, Step
from core.model.phases import Phase
from core.model.ports.endpoint import Endpoint
from core.model.schema.container import Application
from core.workloads.docker.applications import ContainerStep, find_placements
from core.workloads.docker.context import DockerHostContext
from core.workloads.docker.endpoints import application_endpoints
from core.workloads.docker.host import StandaloneHost
from core.workloads.docker.images import ImageStep
from core.workloads.docker.jobs.step import JobsStep
from core.workloads.docker.leftovers import ContainerRemoval
from core.workloads.docker.network import NetworkStep
from core.workloads.docker.readiness import ReadyStep
from core.workloads.docker.renames import own_containers
from core.workloads.docker.replacing import with_replacement
from core.workloads.endpoints import endpoint_lines, widened_ports
from core.workloads.hooks import find_hooks, finish_step, start_step
from core.workloads.reconciler import Reconciler

_TIMEOUT = 180.0


def host_steps(context: DockerHostContext, *, timeout: float = _TIMEOUT) -> list[Step]:
    """The steps for a host's applications; `timeout` is the time in which one has to become ready, in seconds."""
    removal = ContainerRemoval(context)
    return [
        _step(context, Phase.REMOVE_CONTAINERS, "remove applications that are no longer declared", removal, 120.0),
        _step(context, Phase.DOCKER_NETWORK, "the containers' network", NetworkStep(context), 60.0),
        *(step for each in context.host.applications for step in _application_steps(context, each, timeout)),
    ]


def _application_steps(context: DockerHostContext, application: Application, timeout: float) -> list[Step]:
    """The steps of one application. `StandaloneHost` applies them in this order, without a graph."""
    name, machine, container = application.name, context.host.machine, ContainerStep(context, application)
    hooks = find_hooks(context.sources, context.host, application, standalone_host(context, timeout=timeout), container)
    step = partial(_step, context, application=name)
    endpoints = step(Phase.ENDPOINTS, f"endpoints of {name}", EndpointsStep(context, application), 60.0)
    jobs = step(Phase.VERSION_JOBS, f"jobs of {name}", JobsStep(context, application), 300.0)
    return [
        step(Phase.CONTAINER_IMAGE, f"image of {name}", ImageStep(context, application), 1800.0),
        *([start_step(hooks, machine)] if hooks else []),
        *([with_replacement(context, application, jobs, timeout)] if application.jobs else []),
        with_replacement(context, application, step(Phase.CONTAINER, f"container {name}", container, 180.0), timeout),
        step(Phase.APPLICATION_READY, f"{name} is ready", ReadyStep(context, application, timeout), timeout + 30.0),
        endpoints,
        *([finish_step(hooks, machine)] if hooks else []),
    ]


def standalone_host(context: DockerHostContext, *, timeout: float = _TIMEOUT) -> StandaloneHost:
    """The Docker host as a host of applications."""
    return StandaloneHost(context, partial(_application_steps, timeout=timeout))


def _step(
    context: DockerHostContext,
    phase: Phase,
    title: str,
    reconciler: Reconciler,
    deadline: float,
    *,
    application: str = "",
) -> Step:
    host = context.host
    step_id = "/".join(segment for segment in (host.name, application, phase.key) if segment)
    return Step(step_id, host.name, host.machine, phase, title, reconciler.probe, reconciler.apply, deadline=deadline)


class EndpointsStep:
    """Probe and apply of one application's recorded endpoints; those of other declared ones are not changed."""

    def __init__(self, context: DockerHostContext, application: Application) -> None:
        self._context = context
        self._application = application

    async def probe(self) -> Sequence[Change]:
        recorded = [endpoint for endpoint in self._context.recorded() if endpoint.application == self._application.name]
        subject = f"endpoints of {self._application.name}"
        if not self._context.exists():
            return [Change("create", subject, after="when its machine exists")]
        before, after = endpoint_lines(recorded), endpoint_lines(await self._current())
        opens = widened_ports(self._context.audience, [self._application], recorded)
        return [] if before == after else [Change("update", subject, before=before, after=after, opens=opens)]

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        endpoints = await self._current()
        others = {application.name for application in self._context.host.applications} - {self._application.name}
        other_endpoints = [endpoint for endpoint in self._context.recorded() if endpoint.application in others]
        self._context.record(self._context.host.name, [*other_endpoints, *endpoints])
        for endpoint in endpoints:
            report(endpoint.summary)
        for line in application_lines(self._application, endpoints):
            report(line)

    async def _current(self) -> list[Endpoint]:
        async with self._context.engine() as engine:
            containers = await own_containers(self._context, engine)
        placement = find_placements(self._context, containers)[self._application.name]
        return application_endpoints(self._context.host.name, self._application, placement, self._context.machine())
