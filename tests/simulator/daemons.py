"""Fixtures with a separate simulator, whose daemon is stopped after the test."""

from __future__ import annotations

from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from core.engine.step import Level
from core.environment.access.ssh_keys import host_key, login_key
from core.providers.base import MachineSpec
from core.providers.simulated.provider import SimulatedCloud
from core.simulator.client import Client


@pytest.fixture
async def client(tmp_path: Path) -> AsyncIterator[Client]:
    """The client of the simulator in `tmp_path`."""
    client = Client(tmp_path)
    yield client
    await client.stop()


@pytest.fixture
def cloud(tmp_path: Path, client: Client) -> SimulatedCloud:
    """The provider of environment lab."""
    return SimulatedCloud("lab", tmp_path)


def spec(home: Path, name: str = "kube-1") -> MachineSpec:
    """The specification of a machine in environment lab, with new keys."""
    keys = home / "keys"
    host_key(keys, name)
    return MachineSpec("lab", "alpha", "worker", name, keys / "hosts" / name, login_key(keys))


def quiet(text: str, level: Level = "info") -> None:
    """Discard a reported line."""
