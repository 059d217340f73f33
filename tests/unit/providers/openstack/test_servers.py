"""Servers are created once, recovered, or replaced after a failure; two servers for one machine are refused."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest
from openstack import exceptions as sdk

from core.providers.openstack.client.errors import translate_error
from core.providers.openstack.compute.machines import to_cloud_machines
from core.providers.openstack.compute.servers import MAX_ATTEMPTS, Servers, current_server
from core.providers.openstack.objects.listing import server_row
from core.providers.openstack.objects.records import FloatingAddress, MachineResources, Port, Server
from core.support.errors import Refusal, Transient, Trouble
from tests.unit.providers.openstack.fakes import MARKS, FakeCalls, Report, sdk_server


class Compute:
    """Servers that change, at each listing, to the next status in `future`."""

    def __init__(self, *servers: SimpleNamespace, future: dict[str, list[str]] | None = None) -> None:
        self.there = {server.id: server for server in servers}
        self.future = future or {}
        self.orders: list[str] = []
        self.obeys = True
        self.detailed = 0

    def servers(self, *, details: bool, status: str | None = None, **_: object) -> list[SimpleNamespace]:
        self.detailed += details
        for id, statuses in self.future.items():
            if id in self.there and statuses:
                self.there[id].status = statuses.pop(0)
        return [server for server in self.there.values() if status in (None, server.status)]

    def get_server(self, id: str) -> SimpleNamespace:
        if id not in self.there:
            raise translate_error(sdk.NotFoundException("no such server", response=_response(404)), "c")
        return self.there[id]

    def delete_server(self, server: SimpleNamespace, **_: object) -> None:
        self.orders.append(f"delete {server.id}")
        self.there.pop(server.id, None)

    def start_server(self, server: SimpleNamespace) -> None:
        self.orders.append(f"start {server.id}")
        self.future[server.id] = ["ACTIVE"]

    def reboot_server(self, server: SimpleNamespace, kind: str) -> None:
        self.orders.append(f"reboot {server.id} {kind}")
        if self.obeys:
            self.future[server.id] = ["HARD_REBOOT", "ACTIVE"]


def _response(status: int) -> Any:
    return SimpleNamespace(status_code=status, headers={}, request=None, url="", reason="")


async def _at_once(seconds: float) -> None:
    """A pause that does not wait."""


class World:
    """A compute service and the servers created in it."""

    def __init__(self, compute: Compute, statuses: tuple[str, ...] = ("ACTIVE",), fault: str = "") -> None:
        self.compute = compute
        self.statuses = statuses
        self.fault = {"message": fault} if fault else None
        self.made: list[int] = []
        calls = FakeCalls(SimpleNamespace(compute=compute))
        self.servers = Servers(calls, MARKS, _at_once)
        self.report = Report()

    async def make(self, generation: int) -> Server:
        status = self.statuses[min(len(self.made), len(self.statuses) - 1)]
        server = sdk_server("kube-2", "BUILD", generation, fault=self.fault)
        self.compute.there[server.id] = server
        self.compute.future[server.id] = ["BUILD", status]
        self.made.append(generation)
        return server_row(server)

    async def run(self) -> Server:
        existing = [server_row(server) for server in self.compute.there.values()]
        return await self.servers.ensure_running("kube-2", existing, 1, self.make, self.report)


async def test_a_server_is_created_and_awaited() -> None:
    world = World(Compute())
    assert (await world.run()).status == "ACTIVE"
    assert world.made == [1]


async def test_an_existing_server_is_reused() -> None:
    world = World(Compute(sdk_server("kube-2", "BUILD"), future={"id-kube-2-1": ["BUILD", "ACTIVE"]}))
    assert (await world.run()).id == "id-kube-2-1"
    assert world.made == []


async def test_polling_a_building_server_requests_no_details() -> None:
    world = World(Compute(sdk_server("kube-2", "BUILD"), future={"id-kube-2-1": ["BUILD"] * 9 + ["ACTIVE"]}))
    await world.run()
    assert world.compute.detailed == 1


async def test_a_stopped_server_is_started() -> None:
    world = World(Compute(sdk_server("kube-2", "SHUTOFF")))
    assert (await world.run()).status == "ACTIVE"
    assert world.compute.orders == ["start id-kube-2-1"]


async def test_a_failed_new_server_is_replaced_and_its_fault_reported() -> None:
    world = World(Compute(), ("ERROR", "ACTIVE"), "no such luck")
    assert (await world.run()).generation == 2
    assert world.compute.orders == ["delete id-kube-2-1"]
    assert any("failed: no such luck" in line for line in world.report)


async def test_replacement_attempts_are_limited_and_leave_nothing() -> None:
    world = World(Compute(), ("ERROR",), "no such luck")
    with pytest.raises(Trouble, match=r"3 new servers failed in succession.*no such luck"):
        await world.run()
    assert world.made == list(range(1, MAX_ATTEMPTS + 1))
    assert world.compute.there == {}


async def test_lack_of_capacity_is_final_and_leaves_nothing() -> None:
    world = World(Compute(), ("ERROR",), "No valid host was found. There are not enough hosts available.")
    with pytest.raises(Refusal, match="the cloud has no capacity for it") as caught:
        await world.run()
    assert "smaller flavor" in caught.value.fix
    assert world.made == [1]
    assert world.compute.there == {}


async def test_an_older_generation_that_stayed_is_removed() -> None:
    world = World(Compute(sdk_server("kube-2", "ERROR", 1, launched_at=None), sdk_server("kube-2", "ACTIVE", 2)))
    assert (await world.run()).generation == 2
    assert world.compute.orders == ["delete id-kube-2-1"]


async def test_two_servers_of_one_generation_are_refused() -> None:
    twins = Compute(sdk_server("kube-2"), sdk_server("kube-2", id="id-twin"))
    with pytest.raises(Refusal, match="2 servers are marked as kube-2: id-kube-2-1, id-twin"):
        await World(twins).run()
    assert twins.orders == []


async def test_a_server_deleted_while_awaited_is_a_transient_error() -> None:
    world = World(Compute())
    deleted = server_row(sdk_server("kube-2", "BUILD"))
    with pytest.raises(Transient, match="was deleted in the meantime"):
        await world.servers.wait_until_settled(deleted)


def test_a_server_that_is_being_deleted_is_not_taken_for_a_running_one() -> None:
    assert server_row(sdk_server("kube-2", task_state="deleting")).status == "DELETING"
    assert current_server("kube-2", [server_row(sdk_server("kube-2", "DELETED"))]) is None


def _resources(*servers: SimpleNamespace, device: str = "id-kube-2-1", port: bool = True) -> MachineResources:
    ports = (Port("p", MARKS.port_name("kube-2"), "net", "10.76.0.9", device),) if port else ()
    floating = (FloatingAddress("f", "198.51.100.4", "p"), FloatingAddress("g", "198.51.100.5", "another"))
    return MachineResources(tuple(server_row(server) for server in servers), ports, floating)


def test_a_machine_is_its_server_with_its_ports_addresses() -> None:
    machine = to_cloud_machines(_resources(sdk_server("kube-2")), MARKS, "debian")["kube-2"]
    assert (machine.status, machine.address, machine.floating, machine.user) == (
        "running", "10.76.0.9", "198.51.100.4", "debian",
    )  # fmt: skip


@pytest.mark.parametrize(
    "resources", [_resources(sdk_server("kube-2"), port=False), _resources(sdk_server("kube-2"), device="")]
)
def test_a_machine_whose_port_is_gone_does_not_count_as_running(resources: MachineResources) -> None:
    machine = to_cloud_machines(resources, MARKS, "root")["kube-2"]
    assert (machine.status, machine.fault) == ("stopped", "its port was deleted or belongs to another server")


@pytest.mark.parametrize(
    ("status", "word"),
    [("ACTIVE", "running"), ("SHUTOFF", "stopped"), ("BUILD", "building"), ("REBUILD", "building")],
)
def test_nova_statuses_map_to_machine_statuses(status: str, word: str) -> None:
    assert to_cloud_machines(_resources(sdk_server("kube-2", status)), MARKS, "root")["kube-2"].status == word


@pytest.mark.parametrize("status", ["REBOOT", "RESIZE", "ERROR", "UNKNOWN"])
def test_a_server_that_has_run_never_counts_as_lost(status: str) -> None:
    """The etcd member of a lost machine is removed, so one that only reboots must not count as lost."""
    assert to_cloud_machines(_resources(sdk_server("kube-2", status)), MARKS, "root")["kube-2"].status == "stopped"
    fresh = sdk_server("kube-2", status, launched_at=None)
    assert to_cloud_machines(_resources(fresh), MARKS, "root")["kube-2"].status in ("building", "error")


async def test_a_failed_server_that_has_run_is_rebooted_not_replaced() -> None:
    world = World(Compute(sdk_server("kube-2", "ERROR", fault={"message": "host died"})))
    assert (await world.run()).status == "ACTIVE"
    assert world.compute.orders == ["reboot id-kube-2-1 HARD"]
    assert world.made == []


async def test_a_server_that_has_run_and_stays_failed_is_left_to_the_user() -> None:
    world = World(Compute(sdk_server("kube-2", "ERROR", fault={"message": "host died"})))
    world.compute.obeys = False
    with pytest.raises(Refusal, match="has run before and is now ERROR: host died") as caught:
        await world.run()
    assert "have it repaired, or its disk saved" in caught.value.fix
    assert list(world.compute.there) == ["id-kube-2-1"]
