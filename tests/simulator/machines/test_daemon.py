"""Each home has one daemon, which is started on demand and loses no state when it stops."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from pathlib import Path

import msgspec
import pytest

from core.providers.simulated.provider import SimulatedCloud
from core.simulator import client as client_module
from core.simulator.client import Client
from core.simulator.lock import is_held
from core.simulator.messages import SimulatorStatus
from core.support.errors import Trouble
from tests.simulator.daemons import client, cloud, quiet, spec

__all__ = ["client", "cloud"]


async def test_concurrent_starts_result_in_one_daemon(client: Client, tmp_path: Path) -> None:
    statuses = await asyncio.gather(*(Client(tmp_path).start() for _ in range(3)))
    assert len({status.process for status in statuses}) == 1


async def test_a_status_request_does_not_start_the_daemon(client: Client, tmp_path: Path) -> None:
    assert await client.status() is None
    assert not await client.stop()
    assert list(tmp_path.iterdir()) == []


async def test_an_unused_daemon_stops(tmp_path: Path) -> None:
    await Client(tmp_path, idle=0.05).start()
    async with asyncio.timeout(10):
        while is_held(tmp_path):
            await asyncio.sleep(0.02)
    assert await Client(tmp_path).status() is None


async def test_a_restarted_daemon_restores_all_state(client: Client, cloud: SimulatedCloud, tmp_path: Path) -> None:
    await cloud.create(spec(tmp_path), quiet)
    await client.request("inject", dict, kind="disk-full", environment="lab", machine="kube-1")
    await client.request("adjust", type(None), pace=3)
    before, status = await cloud.machines(), await client.start()
    await client.stop()

    assert await cloud.machines() == before
    again = await client.start()
    assert (again.network, again.faults, again.pace) == (status.network, 1, 3)
    assert again.process != status.process


async def test_two_clients_can_replace_an_old_daemon_at_once(
    client: Client, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    first = await client.start()
    monkeypatch.setattr(client_module, "edition", lambda: "another")
    monkeypatch.setattr(Client, "_launch_and_wait", _returning(first))
    assert await asyncio.gather(*(Client(tmp_path).start() for _ in range(4))) == [first] * 4


def _returning(status: SimulatorStatus) -> Callable[[Client], Awaitable[SimulatorStatus]]:
    async def launched(client: Client) -> SimulatorStatus:
        return status

    return launched


async def test_creating_a_machine_with_a_full_disk_fails_with_the_kernels_message(
    client: Client, cloud: SimulatedCloud, tmp_path: Path
) -> None:
    await client.request("inject", dict, kind="disk-full", environment="lab")
    with pytest.raises(Trouble, match="No space left on device") as caught:
        await cloud.create(spec(tmp_path), quiet)
    assert "internal error" not in str(caught.value)


async def test_a_daemon_of_another_edition_is_replaced(
    client: Client, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    first = await client.start()
    monkeypatch.setattr(client_module, "edition", lambda: "0.0.0")
    assert (await Client(tmp_path).start()).process != first.process


def test_the_status_of_a_daemon_of_another_edition_can_be_decoded() -> None:
    assert msgspec.convert({"edition": "0.0.0", "moons": 2}, SimulatorStatus) == SimulatorStatus("0.0.0")


async def test_a_failed_start_is_reported_with_its_cause_and_a_fix(client: Client, tmp_path: Path) -> None:
    await client.start()
    await client.stop()
    (tmp_path / "simulator" / "world.db").write_bytes(b"no database at all")
    with pytest.raises(Trouble, match="not a database") as caught:
        await Client(tmp_path).start()
    assert "abandon its environments" in caught.value.fix
