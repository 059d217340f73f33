"""The context of the steps of a Docker host's applications: access to its engine, and the recorded endpoints."""

from __future__ import annotations

from collections.abc import AsyncIterator, Awaitable, Callable, Mapping, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass

from core.machines.bundle.archive import Bundle
from core.machines.ssh.connection import Connection
from core.model.audience import Audience, audience_of
from core.model.images.facts import ImageFacts
from core.model.ports.allocation import ALL_PORTS, AvailablePorts
from core.model.ports.connections import Unit
from core.model.ports.endpoint import Endpoint, GatewayAddress
from core.model.schema.container import Application
from core.model.schema.docker_host import DockerStandaloneHost
from core.workloads.docker.engine import Engine, open_engine
from core.workloads.docker.labels import APPLICATION, Owner
from core.workloads.variables import Resolver, Value, ValueSources
from core.workloads.versions.pins import Pins
from core.workloads.versions.rollouts import Rollouts


@dataclass(frozen=True, slots=True)
class DockerHostContext:
    """A declared Docker host.

    `exists` is False while the machine does not exist; it must not be connected then. `machine` returns its current
    addresses, `cgroup_parent` the cgroup in which containers must stay if the machine shares its hierarchy, and `mtu`
    the MTU of the containers' network, 0 for Docker's default. With a `bundle`, images come from there.
    Without `rollouts`, a new version is not watched. Only a run that `ships` the document's versions refuses one for
    what its image declares; `own_facts` knows that of an own image before the host has it.
    """

    sources: ValueSources
    host: DockerStandaloneHost
    connect: Callable[[], Awaitable[Connection]]
    exists: Callable[[], bool]
    machine: Callable[[], GatewayAddress]
    record: Callable[[str, Sequence[Endpoint]], None]
    cgroup_parent: Callable[[], str] = lambda: ""
    mtu: Callable[[], int] = lambda: 0
    ports: AvailablePorts = ALL_PORTS
    bundle: Bundle | None = None
    rollouts: Rollouts | None = None
    pins: Callable[[Unit], Pins] = lambda _: Pins()
    ships: bool = True
    own_facts: Callable[[str], ImageFacts | None] = lambda _: None

    @asynccontextmanager
    async def engine(self) -> AsyncIterator[Engine]:
        """A connection to the host's Docker engine.

        Raises:
            Unreachable: the machine or its engine does not answer.
        """
        async with open_engine(await self.connect()) as engine:
            yield engine

    @property
    def owner(self) -> Owner:
        """The owner in the labels of the host's containers, network and volumes."""
        return Owner(self.sources.declaration.environment, self.host.name)

    @property
    def audience(self) -> Audience:
        """Who reaches the host's ports."""
        return audience_of(self.sources.declaration, self.host.name)

    def owns(self, labels: Mapping[str, str] | None, application: str) -> bool:
        """Whether a container with these labels belongs to this application."""
        return self.owner.owns(labels) and (labels or {}).get(APPLICATION) == application

    def values(self, application: Application, *, generate: bool) -> dict[str, Value]:
        """The values of an application's variables; raises the same errors as `Resolver`."""
        return Resolver(self.sources, self.host, generate=generate).of(application)

    def pins_of(self, application: Application) -> Pins:
        return self.pins((self.host.name, application.name))

    def recorded(self) -> Sequence[Endpoint]:
        """The host's last recorded endpoints."""
        return self.sources.recorded(self.host.name)
