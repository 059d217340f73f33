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
from core.workloads.docker.context import HostSite
from core.workloads.docker.engine import Container, Engine
from core.workloads.docker.readiness import ReadyStep
from core.workloads.docker.usage import parse_usage

_PATIENCE = 180.0

Work = Callable[[HostSite, Engine, Application, Container, Report], Awaitable[None]]


async def restart_containers(
    site: HostSite, applications: Sequence[Application], report: Report, *, patience: float = _PATIENCE
) -> None:
    """Restart the applications' containers in parallel, and wait until all are ready.

    Raises:
        Refusal: an application has no container; none is restarted then. Trouble: one is not ready in time; the message
            has its last log lines.
    """
    await _run_on_containers(site, applications, report, _restart, patience)


async def recreate_containers(
    site: HostSite, applications: Sequence[Application], report: Report, *, patience: float = _PATIENCE
) -> None:
    """Remove and recreate the applications' containers; ports, addresses and named volumes are kept.

    Raises the same errors as `restart_containers`.
    """
    await _run_on_containers(site, applications, report, _recreate, patience)


async def container_usage(site: HostSite, applications: Sequence[Application]) -> list[UsageStatus]:
    """The current resource usage of the applications' containers; applications without a container are left out."""
    async with site.engine() as engine:
        found = await _containers(engine, site)
        names = [application.name for application in applications if application.name in found]
        stats = await asyncio.gather(*(engine.stats(found[name].id, name) for name in names))
    return [parse_usage(site.host.name, name, figures) for name, figures in zip(names, stats, strict=True)]


async def _run_on_containers(
    site: HostSite, applications: Sequence[Application], report: Report, work: Work, patience: float
) -> None:
    async with site.engine() as engine:
        found = await _containers(engine, site)
        missing = [application.name for application in applications if application.name not in found]
        if missing or not applications:
            what = f"no container found for {', '.join(missing) or 'any application'}"
            raise Refusal(what, where=site.host.name, fix="deploy the environment first")
        await asyncio.gather(
            *(work(site, engine, application, found[application.name], report) for application in applications)
        )
    await asyncio.gather(*(ReadyStep(site, application, patience).apply((), report) for application in applications))


async def _restart(site: HostSite, engine: Engine, application: Application, found: Container, report: Report) -> None:
    await engine.restart(found.id, found.name)
    report(f"container {found.name} restarted")


async def _recreate(site: HostSite, engine: Engine, application: Application, found: Container, report: Report) -> None:
    await ContainerStep(site, application).recreate(report)


async def _containers(engine: Engine, site: HostSite) -> dict[str, Container]:
    """The host's containers by application."""
    return {
        container.labels.get(labels.APPLICATION, ""): container for container in await engine.containers(site.owner)
    }
