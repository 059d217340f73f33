"""Operations on a Docker host's containers: restart them, or recreate them from their declaration."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Sequence

from core.api.status import UsageStatus
from core.engine.step import Report
from core.model.schema.container import Application
from core.support.errors import Refusal
from core.workloads.docker import labels
from core.workloads.docker.applications import ContainerStep
from core.workloads.docker.context import DockerHostContext
from core.workloads.docker.engine import Container, Engine
from core.workloads.docker.readiness import ReadyStep
from core.workloads.docker.usage import parse_usage

_TIMEOUT = 180.0

Operation = Callable[[DockerHostContext, Engine, Application, Container, Report], Awaitable[None]]


async def restart_containers(
    context: DockerHostContext, applications: Sequence[Application], report: Report, *, timeout: float = _TIMEOUT
) -> None:
    """Restart the applications' containers in parallel, and wait until all are ready.

    Raises:
        Refusal: an application has no container; none is restarted then. Trouble: one is not ready in time; the message
            has its last log lines.
    """
    await _run_on_containers(context, applications, report, _restart, timeout)


async def recreate_containers(
    context: DockerHostContext, applications: Sequence[Application], report: Report, *, timeout: float = _TIMEOUT
) -> None:
    """Remove and recreate the applications' containers; ports, addresses and named volumes are kept.

    Raises the same errors as `restart_containers`.
    """
    await _run_on_containers(context, applications, report, _recreate, timeout)


async def container_usage(context: DockerHostContext, applications: Sequence[Application]) -> list[UsageStatus]:
    """The current resource usage of the applications' containers; applications without a container are left out."""
    async with context.engine() as engine:
        containers = await _containers(engine, context)
        names = [application.name for application in applications if application.name in containers]
        stats = await asyncio.gather(*(engine.stats(containers[name].id, name) for name in names))
    return [parse_usage(context.host.name, name, sample) for name, sample in zip(names, stats, strict=True)]


async def _run_on_containers(
    context: DockerHostContext,
    applications: Sequence[Application],
    report: Report,
    operation: Operation,
    timeout: float,
) -> None:
    async with context.engine() as engine:
        containers = await _containers(engine, context)
        missing = [application.name for application in applications if application.name not in containers]
        if missing or not applications:
            what = f"no container found for {', '.join(missing) or 'any application'}"
            raise Refusal(what, where=context.host.name, fix="deploy the environment first")
        await asyncio.gather(
            *(
                operation(context, engine, application, containers[application.name], report)
                for application in applications
            )
        )
    await asyncio.gather(*(ReadyStep(context, application, timeout).apply((), report) for application in applications))


async def _restart(
    context: DockerHostContext, engine: Engine, application: Application, container: Container, report: Report
) -> None:
    await engine.restart(container.id, container.name)
    report(f"container {container.name} restarted")


async def _recreate(
    context: DockerHostContext, engine: Engine, application: Application, container: Container, report: Report
) -> None:
    await ContainerStep(context, application).recreate(report)


async def _containers(engine: Engine, context: DockerHostContext) -> dict[str, Container]:
    """The host's containers by application."""
    return {
        container.labels.get(labels.APPLICATION, ""): container for container in await engine.containers(context.owner)
    }
