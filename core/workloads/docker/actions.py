"""Operations on a Docker host's containers: describe, stop, start, restart or recreate them."""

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
from core.workloads.docker.description import describe_container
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
    await _run_on_containers(context, applications, report, _restart)
    await _wait_until_ready(context, applications, report, timeout)


async def recreate_containers(
    context: DockerHostContext, applications: Sequence[Application], report: Report, *, timeout: float = _TIMEOUT
) -> None:
    """Remove and recreate the applications' containers; ports, addresses and named volumes are kept.

    Raises the same errors as `restart_containers`, and a `Refusal` if that would start another version.
    """
    for application in applications:
        if await ContainerStep(context, application).would_be_replaced():
            what = f"a new container of {application.name} would be another version, as after a change of a secret"
            raise Refusal(what, where=context.host.name, fix="deploy the environment, or use `restart-containers`")
    await _run_on_containers(context, applications, report, _recreate)
    await _wait_until_ready(context, applications, report, timeout)


async def stop_containers(context: DockerHostContext, applications: Sequence[Application], report: Report) -> None:
    """Stop the applications' containers, each within its grace period. A reboot does not start them again.

    Source: docs.docker.com/engine/containers/start-containers-automatically, the policy `unless-stopped`.
    """
    await _run_on_containers(context, applications, report, _stop)


async def start_containers(
    context: DockerHostContext, applications: Sequence[Application], report: Report, *, timeout: float = _TIMEOUT
) -> None:
    """Start those of the applications' containers that do not run. Raises the same errors as `restart_containers`."""
    await _run_on_containers(context, applications, report, _start)
    await _wait_until_ready(context, applications, report, timeout)


async def describe_containers(context: DockerHostContext, applications: Sequence[Application]) -> str:
    """The description of each application's container, without secrets."""
    async with context.engine() as engine:
        containers = await _containers(engine, context)
        sections = [await _describe(engine, each, containers.get(each.name)) for each in applications]
    return "\n\n".join("\n".join(lines) for lines in sections) + "\n"


async def _describe(engine: Engine, application: Application, container: Container | None) -> list[str]:
    details = await engine.find_container(container.name) if container else None
    if details is None:
        return [f"{application.name}: it has no container"]
    # A value is known to be no secret only if the document or the image has it in plain text.
    image = await engine.image(details["Image"]) or {}
    declared = (f"{name}={value}" for name, value in application.env.items() if isinstance(value, str))
    return describe_container(details, {*declared, *((image.get("Config") or {}).get("Env") or ())})


async def container_usage(context: DockerHostContext, applications: Sequence[Application]) -> list[UsageStatus]:
    """The current resource usage of the applications' containers; applications without a container are left out."""
    async with context.engine() as engine:
        containers = await _containers(engine, context)
        names = [application.name for application in applications if application.name in containers]
        stats = await asyncio.gather(*(engine.stats(containers[name].id, name) for name in names))
    return [parse_usage(context.host.name, name, sample) for name, sample in zip(names, stats, strict=True)]


async def _run_on_containers(
    context: DockerHostContext, applications: Sequence[Application], report: Report, operation: Operation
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


async def _wait_until_ready(
    context: DockerHostContext, applications: Sequence[Application], report: Report, timeout: float
) -> None:
    await asyncio.gather(*(ReadyStep(context, application, timeout).apply((), report) for application in applications))


async def _restart(
    context: DockerHostContext, engine: Engine, application: Application, container: Container, report: Report
) -> None:
    await engine.restart(container.id, container.name)
    report(f"container {container.name} restarted")


async def _stop(
    context: DockerHostContext, engine: Engine, application: Application, container: Container, report: Report
) -> None:
    await engine.stop(container.id, container.name)
    report(f"container {container.name} is stopped")


async def _start(
    context: DockerHostContext, engine: Engine, application: Application, container: Container, report: Report
) -> None:
    if not container.running:
        await engine.start(container.id, container.name)
        report(f"container {container.name} started")


async def _recreate(
    context: DockerHostContext, engine: Engine, application: Application, container: Container, report: Report
) -> None:
    await ContainerStep(context, application).recreate(report)


async def _containers(engine: Engine, context: DockerHostContext) -> dict[str, Container]:
    """The host's containers by application."""
    return {
        container.labels.get(labels.APPLICATION, ""): container for container in await engine.containers(context.owner)
    }
