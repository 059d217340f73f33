"""A Docker host of environment "lab" on a simulated machine, with the product's steps and operations."""

from __future__ import annotations

from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from pathlib import Path
from typing import Any

import pytest

from core.engine.step import Level
from core.machines.ssh.connection import Connection
from core.machines.ssh.connections import Connections
from core.model.ports.endpoint import Endpoint, GatewayAddress
from core.model.schema.declaration import Declaration
from core.simulator.docker.engine import Engine
from core.simulator.machine.machine import Machine
from core.simulator.programs.docker import engine_of
from core.store.vault import Vault
from core.workloads.docker.context import DockerHostContext
from core.workloads.docker.steps import host_steps
from core.workloads.variables import ValueSources
from tests.ordering import in_order


class Box:
    """The host `box`: its recorded endpoints, reported lines and simulated engine."""

    def __init__(self, machine: Machine, connect: Callable[[], Awaitable[Connection]], secrets: Path) -> None:
        self.machine = machine
        self.engine: Engine = engine_of(machine)
        self.book: dict[str, Sequence[Endpoint]] = {}
        self.lines: list[str] = []
        self._connect = connect
        self._secrets = secrets

    def site(self, *applications: dict[str, Any], **fields: Any) -> DockerHostContext:
        """The host with these applications declared."""
        host = {"kind": "DockerStandaloneHost", "name": "box", "applications": list(applications)} | fields
        document = {"environment": "lab", "provider": {"kind": "simulated"}, "components": [host]}
        declaration = Declaration.model_validate(document)
        return DockerHostContext(
            sources=ValueSources(declaration, lambda name: self.book.get(name, ()), Vault(self._secrets)),
            host=declaration.hosts()[0],
            connect=self._connect,
            exists=lambda: True,
            machine=lambda: GatewayAddress(self.machine.address),
            record=self.book.__setitem__,
        )

    async def deploy(self, site: DockerHostContext) -> list[str]:
        """Apply all steps with changes, check that none are left, and return their ids."""
        done = []
        for step in in_order(host_steps(site, timeout=20), site.sources.declaration).steps:
            if changes := await step.probe():
                await step.apply(changes, self.report)
                done.append(step.id)
                assert not await step.probe(), f"{step.id} does not hold after it was applied"
        return done

    def report(self, text: str, level: Level = "info") -> None:
        """Store a reported line."""
        self.lines.append(text)


@pytest.fixture
async def box(host: Machine, connections: Connections, tmp_path: Path) -> AsyncIterator[Box]:
    """The Docker host, without applications."""
    yield Box(host, lambda: connections.get(host.name), tmp_path / "secrets")
