"""Compares the containers of a Docker host's applications with the declaration, and updates them."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from core.engine.step import Change, Report
from core.model.ports.allocation import NoFreePort, PortKey
from core.model.ports.opening import Opening
from core.model.schema.container import Application
from core.model.schema.scope import Scope
from core.support.errors import Refusal, Unknown
from core.workloads.docker import labels
from core.workloads.docker.configuration import (
    Configuration,
    Placement,
    beside,
    container_configuration,
    container_name,
)
from core.workloads.docker.context import DockerHostContext
from core.workloads.docker.engine import Container, Engine
from core.workloads.docker.image_volumes import NestedMounts
from core.workloads.docker.placement import allocated_ports, place_applications
from core.workloads.docker.plan_summary import as_requested, changed_values, summarise_container
from core.workloads.docker.renames import former_name, own_containers
from core.workloads.docker.volumes import missing_volumes
from core.workloads.endpoints import port_opening


class ContainerStep:
    """Probe and apply of one application's container: it exists, runs, and matches the current declaration.

    A container left by an interrupted run is kept if it matches, otherwise it is recreated with the same ports and
    address.

    Raises (both):
        Refusal: a foreign container or volume has this name, or no port is free.
    """

    def __init__(self, context: DockerHostContext, application: Application) -> None:
        self._context = context
        self._application = application
        self._name = container_name(application.name)

    async def probe(self) -> Sequence[Change]:
        if not self._context.exists():
            return [replace(self._creation(""), opens=self._opens(()))]
        async with self._context.engine() as engine:
            containers = await own_containers(self._context, engine)
            await self._check_owner(engine)
            await missing_volumes(engine, self._context, self._application, containers)
            changes = await self._changes(engine, containers)
        return [replace(change, opens=self._opens(containers)) for change in changes]

    async def _changes(self, engine: Engine, containers: Sequence[Container]) -> list[Change]:
        live = self._live(containers)
        try:
            body = self._body(containers, generate=False)
        except Unknown as unknown:
            return [self._creation(unknown.details)]
        if live is None:
            return [self._creation(summarise_container(body))]
        if live.labels.get(labels.DIGEST) != body["Labels"][labels.DIGEST]:
            return [await self._difference(engine, live, body)]
        return [] if live.running else [Change("start", f"container {self._name}", before=live.state, after="running")]

    async def _difference(self, engine: Engine, live: Container, body: Configuration) -> Change:
        subject, after = f"container {live.name}", summarise_container(body)
        if (details := await engine.find_container(live.name)) is None:
            return Change("update", subject, after=after)
        former = as_requested(details, await engine.image(details["Image"]) or {}, body)
        return Change("update", subject, before=summarise_container(former), after=after + changed_values(former, body))

    def _opens(self, containers: Sequence[Container]) -> tuple[Opening, ...]:
        """The ports that the application's present container does not publish."""
        host, name, live = self._context.host.name, self._application.name, self._live(containers)
        published = allocated_ports(host, [live.labels] if live else [])
        return tuple(
            port_opening(self._context.audience, host, name, port, number)
            for port, number in find_placements(self._context, containers)[name].ports.items()
            if published.get(PortKey(host, name, port.port, port.protocol)) != number
        )

    async def apply(self, _: Sequence[Change], report: Report) -> None:
        await self._update(report, "")

    async def recreate(self, report: Report) -> None:
        """Recreate the container, even if it matches the declaration."""
        await self._update(report, "requested")

    async def _update(self, report: Report, reason: str) -> None:
        async with self._context.engine() as engine:
            await self._check_owner(engine)
            containers = await own_containers(self._context, engine)
            missing = await missing_volumes(engine, self._context, self._application, containers)
            live, body = self._live(containers), self._body(containers, generate=True)
            if live is not None and live.labels.get(labels.DIGEST) != body["Labels"][labels.DIGEST]:
                reason = "its declaration has changed"
            if live is not None and reason:
                await engine.remove(live.id, live.name)
                report(f"recreating container {self._name}: {reason}")
                live = None
            for volume in missing:
                await engine.create_volume(volume, self._context.owner)
            await self._start(engine, self._name, body, live)
            report(f"container {self._name} is running {self._application.image}")

    async def _start(self, engine: Engine, name: str, body: Configuration, existing: Container | None = None) -> None:
        nested = await NestedMounts.find(self._context, engine, self._application)
        container = existing.id if existing else await engine.create(name, nested.added_to(body))
        await nested.prepare()
        if files := nested.files():
            await engine.put_files(container, name, files)
        await engine.start(container, name)

    async def is_new_version(self) -> bool:
        """Whether the application has no container, or one of another declaration."""
        return not self._context.exists() or bool(await self._actions() - {"start"})

    async def would_be_replaced(self) -> bool:
        """Whether the application has a container of another declaration."""
        return "update" in await self._actions()

    async def _actions(self) -> set[str]:
        async with self._context.engine() as engine:
            return {
                change.action for change in await self._changes(engine, await own_containers(self._context, engine))
            }

    async def configuration(self, *, generate: bool = True) -> Configuration:
        """The request body of the declared container."""
        async with self._context.engine() as engine:
            return self._body(await own_containers(self._context, engine), generate=generate)

    async def start_beside(self, name: str, address: str) -> None:
        """Start the declared container under another name, where no client finds it."""
        async with self._context.engine() as engine:
            containers = await own_containers(self._context, engine)
            for volume in await missing_volumes(engine, self._context, self._application, containers):
                await engine.create_volume(volume, self._context.owner)
            await self._start(engine, name, beside(await self.configuration(), address))

    def _live(self, containers: Sequence[Container]) -> Container | None:
        own = (each for each in containers if each.labels.get(labels.APPLICATION) == self._application.name)
        return next((container for container in own if not container.aside), None)

    def _body(self, containers: Sequence[Container], *, generate: bool) -> Configuration:
        values = self._context.values(self._application, generate=generate)
        placement = find_placements(self._context, containers)[self._application.name]
        return container_configuration(
            self._context.owner, self._application, values, placement, cgroup_parent=self._context.cgroup_parent()
        )

    def _creation(self, after: str) -> Change:
        return Change("create", f"container {self._name}", after=after or f"image {self._application.image}")

    async def _check_owner(self, engine: Engine) -> None:
        existing = await engine.find_container(self._name)
        if existing is not None and not self._context.owns(existing["Config"].get("Labels"), self._application.name):
            raise Refusal(
                f"container {self._name} already exists and was not created by Gondolier for {self._context.host.name}",
                where=engine.where,
                fix="give it another name with `docker rename`, or give the application one",
            )


def find_placements(context: DockerHostContext, containers: Sequence[Container]) -> dict[str, Placement]:
    """The address and ports of each application of the host; those in containers and recorded endpoints are kept.

    Raises:
        Refusal: no port of the host is free.
    """
    recorded = context.recorded()
    # An application's own endpoints are recorded while its container stands aside, but not under a new name.
    containers = sorted(
        (each for each in containers if former_name(each) or not each.aside), key=former_name, reverse=True
    )
    allocated = {
        PortKey(context.host.name, endpoint.application, endpoint.container_port, endpoint.protocol): endpoint.port
        for endpoint in recorded
        if endpoint.scope is Scope.CLOUD
    }
    allocated |= allocated_ports(context.host.name, [container.labels for container in containers])
    addresses = {endpoint.application: endpoint.address for endpoint in recorded if endpoint.scope is Scope.HOST}
    addresses |= {
        container.labels[labels.APPLICATION]: container.address for container in containers if container.address
    }
    try:
        return place_applications(context.host, allocated, addresses, context.ports)
    except NoFreePort as error:
        raise Refusal(str(error), where=context.host.name) from None
