"""Requests to the simulator's control socket. The tests share a world, and each one leaves it empty."""

from __future__ import annotations

import asyncio
import socket
from collections.abc import AsyncIterator, Iterator
from pathlib import Path

import pytest

from core.providers.simulated.provider import UNUSED_ADDRESS, SimulatedCloud, can_bind
from core.simulator.client import Client
from core.support.errors import Refusal, Transient
from tests.simulator.daemons import quiet, spec


@pytest.fixture(scope="module")
def home(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    """The home of the shared world."""
    home = tmp_path_factory.mktemp("supply")
    yield home
    asyncio.run(Client(home).stop())


@pytest.fixture
async def client(home: Path) -> AsyncIterator[Client]:
    """The client of the shared world."""
    client = Client(home)
    yield client
    await client.request("remove", type(None), environment="lab")


@pytest.fixture
def cloud(home: Path, client: Client) -> SimulatedCloud:
    """The provider of environment lab."""
    return SimulatedCloud("lab", home)


async def test_invalid_requests_are_refused(client: Client) -> None:
    with pytest.raises(Refusal, match="invalid request"):
        await client.request("flood", dict)
    with pytest.raises(Refusal, match="invalid request"):
        await client.request("clear", int, colour="red")
    with pytest.raises(Refusal, match="unknown fault flood"):
        await client.request("inject", dict, kind="flood", environment="lab")


async def test_a_machine_is_created_once_and_deleted_completely(cloud: SimulatedCloud, home: Path) -> None:
    created = await cloud.create(spec(home), quiet)
    assert created.status == "running"
    assert await cloud.create(spec(home), quiet) == created
    assert await cloud.machines() == {"kube-1": created}
    assert await SimulatedCloud("other", home).machines() == {}

    await cloud.delete("kube-1", quiet)
    await cloud.delete("kube-1", quiet)
    assert await cloud.machines() == {}


async def test_a_machine_in_error_is_listed_and_recreated(client: Client, cloud: SimulatedCloud, home: Path) -> None:
    await client.request("inject", dict, kind="create-error", environment="lab", parameters={"fault": "no valid host"})
    with pytest.raises(Transient, match="no valid host"):
        await cloud.create(spec(home), quiet)
    failed = (await cloud.machines())["kube-1"]
    assert (failed.status, failed.fault, failed.address) == ("error", "no valid host", None)
    assert (await cloud.create(spec(home), quiet)).status == "running"


async def test_an_exceeded_quota_is_reported_and_refuses_creation(
    client: Client, cloud: SimulatedCloud, home: Path
) -> None:
    await client.request("inject", dict, kind="quota-exceeded", environment="lab", parameters={"machines": 1})
    specs = [spec(home, "kube-1"), spec(home, "kube-2")]
    assert await cloud.preflight(specs[:1]) == []
    (obstacle,) = await cloud.preflight(specs)
    assert "the quota allows 1 machine:" in obstacle.what
    await cloud.create(specs[0], quiet)
    with pytest.raises(Refusal, match="already used 1 of 1"):
        await cloud.create(specs[1], quiet)


async def test_the_fault_machine_vanished_deletes_a_machine(client: Client, cloud: SimulatedCloud, home: Path) -> None:
    await cloud.create(spec(home), quiet)
    await client.request("inject", dict, kind="machine-vanished", environment="lab", machine="kube-1")
    assert await cloud.machines() == {}
    assert await client.request("faults", list) == []


async def test_removing_an_environment_deletes_its_machines_and_faults(
    client: Client, cloud: SimulatedCloud, home: Path
) -> None:
    await cloud.create(spec(home), quiet)
    await client.request("inject", dict, kind="disk-full", environment="lab")
    await cloud.remove_all(quiet)
    status = await client.start()
    assert (status.machines, status.faults) == ({}, 0)


def test_a_port_in_use_counts_as_permitted() -> None:
    with socket.socket() as used:
        used.bind((UNUSED_ADDRESS, 0))
        assert can_bind(used.getsockname()[1])
