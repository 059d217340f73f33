"""Removes the containers of applications and jobs that are no longer declared; foreign containers are not touched."""

from __future__ import annotations

from collections.abc import Sequence

from core.engine.step import Change, Report
from core.model.schema.container import COMMANDS
from core.workloads.docker import labels
from core.workloads.docker.context import DockerHostContext
from core.workloads.docker.engine import Container
from core.workloads.docker.images import ImageStep
from core.workloads.docker.renames import former_name, own_containers
from core.workloads.versions.records import VersionRecord
from core.workloads.versions.renames import has_image_of


class ContainerRemoval:
    """Probe and apply of the removal. A renamed application's container stays, and passes on its record of versions."""

    def __init__(self, context: DockerHostContext) -> None:
        self._context = context
        self._declared = {application.name: application for application in context.host.applications}

    async def probe(self) -> Sequence[Change]:
        containers = await self._containers() if self._context.exists() else ()
        return [
            *(
                Change("update", f"application {old.unit[1]}", after=f"is renamed to {new.unit[1]}")
                for old, new in self._heirs(containers)
            ),
            *(Change("delete", f"container {container.name}") for container in filter(self._reason, containers)),
        ]

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        containers = await self._containers()
        for old, new in self._heirs(containers):
            new.inherit(old)
        await self._pull_first(containers, report)
        async with self._context.engine() as engine:
            for container in filter(self._reason, containers):
                await engine.remove(container.id, container.name)
                report(f"container {container.name} removed, because {self._reason(container)}")
        staying = {*self._declared, *map(former_name, containers)}
        remaining = [endpoint for endpoint in self._context.recorded() if endpoint.application in staying]
        self._context.record(self._context.host.name, remaining)

    async def _containers(self) -> list[Container]:
        async with self._context.engine() as engine:
            return [*await own_containers(self._context, engine), *await engine.job_containers(self._context.owner)]

    def _heirs(self, containers: Sequence[Container]) -> list[tuple[VersionRecord, VersionRecord]]:
        """The records of renamed applications that have not been passed on yet, each with that of the new name."""
        if (rollouts := self._context.rollouts) is None:
            return []
        names = ((former_name(each), each.labels.get(labels.APPLICATION, "")) for each in containers if not each.aside)
        host = self._context.host.name
        records = ((rollouts.record((host, old)), rollouts.record((host, new))) for old, new in names if old)
        return [(old, new) for old, new in records if not new.has_inherited(old)]

    async def _pull_first(self, containers: Sequence[Container], report: Report) -> None:
        """A new application with the image of a leaving one may be its successor, which must not fail for its image."""
        leaving = [each.image for each in containers if self._reason(each) and not each.job]
        present = {each.labels.get(labels.APPLICATION) for each in containers}
        for application in self._declared.values():
            if application.name not in present and has_image_of([application], leaving):
                image = ImageStep(self._context, application)
                if changes := await image.probe():
                    await image.apply(changes, report)

    def _is_declared_job(self, name: str) -> bool:
        application, _, job = name.partition(".")
        declared = self._declared.get(application)
        return declared is not None and job in (COMMANDS, *(each.name for each in declared.jobs))

    def _reason(self, container: Container) -> str:
        """Why a container must be removed before others start (two must not write to one volume), or ""."""
        if container.job:
            return "" if self._is_declared_job(container.job) else "its job is no longer declared"
        declared = self._declared.get(container.labels.get(labels.APPLICATION, ""))
        if declared is None:
            return "its application is no longer declared"
        exclusive = {claim for application in self._declared.values() for claim in application.exclusive_claims}
        return "its volume moves to another application" if (container.volumes - declared.claims) & exclusive else ""
