"""Actions on the containers of a Docker host: stop, start, restart, recreate, logs, usage, description."""

from __future__ import annotations

from collections.abc import AsyncGenerator, Awaitable, Callable, Sequence
from contextlib import aclosing

from core.api.status import UsageStatus
from core.engine.step import Report
from core.environment.context import EnvironmentContext
from core.environment.docker_hosts.steps import docker_context
from core.kube.logs.lines import LogItem
from core.model.schema.container import Application
from core.support.errors import NotFound, Refusal, Trouble
from core.support.spelling import name_advice
from core.workloads.docker.actions import (
    container_usage,
    describe_containers,
    recreate_containers,
    restart_containers,
    start_containers,
    stop_containers,
)
from core.workloads.docker.context import DockerHostContext
from core.workloads.docker.logs import host_log

HostAction = Callable[[DockerHostContext, Sequence[Application], Report], Awaitable[None]]

HOST_ACTIONS: dict[str, HostAction] = {
    "restart-containers": restart_containers,
    "recreate-containers": recreate_containers,
    "stop-containers": stop_containers,
    "start-containers": start_containers,
}


async def act_on_host(context: EnvironmentContext, host: str, application: str, action: str, report: Report) -> None:
    """Run an action on one application of a host, or on all."""
    docker = await running_host(context, host)
    await HOST_ACTIONS[action](docker, _select_applications(docker, application), report)


async def log_of_host(
    context: EnvironmentContext,
    host: str,
    application: str,
    following: bool,
    *,
    since: int | None = None,
    tail: int | None = None,
) -> AsyncGenerator[Sequence[LogItem], None]:
    """The log of one application of a host, or of all; see `host_log`."""
    docker = await running_host(context, host)
    names = [candidate.name for candidate in _select_applications(docker, application)]
    async with aclosing(host_log(docker, names, following, since=since, tail=tail)) as batches:
        async for batch in batches:
            yield batch


async def usage_of_host(context: EnvironmentContext, host: str, application: str) -> list[UsageStatus]:
    """The resource usage of one application of a host, or of all."""
    docker = await running_host(context, host)
    return await container_usage(docker, _select_applications(docker, application))


async def description_of_host(context: EnvironmentContext, host: str, application: str) -> str:
    """The description of one application's container, or of all."""
    docker = await running_host(context, host)
    return await describe_containers(docker, _select_applications(docker, application))


async def running_host(context: EnvironmentContext, host: str) -> DockerHostContext:
    """The host of this name, whose machine answers."""
    if host not in (names := [declared.name for declared in context.environment.hosts()]):
        fix = name_advice(host, names, "its Docker hosts")
        raise NotFound(f"there is no Docker host {host} in environment {context.name}", fix=fix)
    await context.observe()
    docker = docker_context(context, context.hosts[host])
    if not docker.exists():
        machine_exists = context.hosts[host].node.name in context.machines
        if machine_exists:
            raise Trouble(f"machine {docker.host.machine} does not answer", where=host, fix="see `status`")
        raise Refusal("the host's machine does not exist", where=host, fix="deploy the environment first")
    return docker


def _select_applications(docker: DockerHostContext, application: str) -> list[Application]:
    """The application of this name, or all of the host.

    Raises:
        Refusal: there is none of this name.
    """
    selected = [candidate for candidate in docker.host.applications if application in ("", candidate.name)]
    if application and not selected:
        names = ", ".join(candidate.name for candidate in docker.host.applications) or "it has none"
        raise Refusal(
            f"there is no application {application}", where=docker.host.name, fix=f"its applications: {names}"
        )
    return selected
