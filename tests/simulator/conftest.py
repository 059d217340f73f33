"""Fixtures with a separate simulated world for each test, and the product's real connections to its machines."""

from __future__ import annotations

from collections.abc import AsyncIterator, Awaitable, Callable
from pathlib import Path

import asyncssh
import pytest

from core.machines.artifacts import Artifacts
from core.machines.ssh.connection import Connection
from core.machines.ssh.connections import Connections
from core.simulator.machine.machine import Machine
from core.simulator.world import World
from tests.simulator.keys import Keys
from tests.unit.machines.programs import table

Maker = Callable[..., Awaitable[Machine]]


@pytest.fixture(scope="session")
def keys(tmp_path_factory: pytest.TempPathFactory) -> Keys:
    """The keys of all machines in a test session."""
    return Keys.make(tmp_path_factory.mktemp("keys"))


@pytest.fixture
def home(tmp_path: Path) -> Path:
    """The home directory of a test's world."""
    return tmp_path / "home"


@pytest.fixture
async def world(home: Path) -> AsyncIterator[World]:
    """An open world without machines."""
    opened = await World.open(home)
    yield opened
    await opened.close()


@pytest.fixture
def make(world: World, keys: Keys) -> Maker:
    """A function that creates a running machine with a name."""

    async def made(name: str, **fields: str) -> Machine:
        machine = await world.create(keys.spec(name, **fields))
        # SSH answers while its unit is still activating; this waits for the end of the boot.
        assert await machine.units.start("ssh") == []
        return machine

    return made


@pytest.fixture
async def machine(make: Maker) -> Machine:
    """A running machine."""
    return await make("m1")


@pytest.fixture
async def connections(world: World, keys: Keys) -> AsyncIterator[Connections]:
    """The product's connections to the machines of environment "env"."""

    pool = Connections(lambda name: keys.access(world.machines["env", name]))
    yield pool
    await pool.close()


@pytest.fixture
async def link(machine: Machine, connections: Connections) -> Connection:
    """The product's connection to `machine`."""
    return await connections.get(machine.name)


@pytest.fixture
def other_key() -> str:
    """A public key that no machine has."""
    return asyncssh.generate_private_key("ssh-ed25519").export_public_key().decode()


@pytest.fixture
def artifacts(tmp_path: Path) -> Artifacts:
    """Artifacts that are neither in the cache nor available for download."""
    return Artifacts(tmp_path / "cache", [], table())
