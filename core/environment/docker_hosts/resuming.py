"""Waits until a Docker host serves as it did before its packages were upgraded or it was rebooted."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace

from core.cluster.waiting import wait_until_done
from core.engine.step import Change, Report, Step
from core.environment.context import EnvironmentContext
from core.environment.docker_hosts.steps import docker_context
from core.environment.host_context import HostContext
from core.model.phases import Phase
from core.support.errors import Trouble
from core.workloads.docker.labels import APPLICATION
from core.workloads.docker.readiness import ReadyStep

_SECONDS = 600.0


def resuming_step(context: EnvironmentContext, host: HostContext) -> tuple[Callable[[Step], Step], Step]:
    """A wrapper that makes a step note the running applications before it applies, and the step that waits for them."""
    docker, running = docker_context(context, host), set[str]()

    async def applications() -> set[str]:
        async with docker.engine() as engine:
            containers = await engine.containers(docker.owner)
        return {container.labels.get(APPLICATION, "") for container in containers if container.running}

    def noting(step: Step) -> Step:
        async def apply(changes: Sequence[Change], report: Report) -> None:
            try:
                running.update(await applications())
            except Trouble as trouble:
                report(f"it is unknown which applications run: {trouble.what}", "warning")
            await step.apply(changes, report)

        return replace(step, apply=apply)

    async def probe() -> Sequence[Change]:
        expected = [application for application in docker.host.applications if application.name in running]
        try:
            await applications()
            return [change for entry in expected for change in await ReadyStep(docker, entry, _SECONDS).probe()]
        except Trouble as trouble:
            return [Change("wait", "the Docker engine", after=trouble.what)]

    async def wait(_: Sequence[Change], report: Report) -> None:
        await wait_until_done(probe, report)
        report(f"{host.component} serves again")

    title = f"wait for the applications on {host.node.name}"
    return noting, host.step(Phase.HOST_READY, title, probe, wait, node=host.node, deadline=_SECONDS)
