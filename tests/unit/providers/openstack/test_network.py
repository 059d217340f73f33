"""Machines are attached to the environment's own network with a router, or to an existing network."""

from __future__ import annotations

from typing import Any

import pytest

from core.model.schema.providers import OpenStack
from core.providers.openstack.client.errors import Conflict
from core.providers.openstack.networking.networks import Networks, PortLocation
from core.providers.openstack.objects.creation import Creator
from core.providers.openstack.objects.records import Infrastructure, Network, RouterInterface, Subnet
from core.support.errors import Refusal
from tests.unit.providers.openstack.fake_cloud import FakeCloud
from tests.unit.providers.openstack.fakes import MARKS, FakeCalls, Report

NETWORK = Network("net", "lab-net")
SUBNET = Subnet("sub", "lab-subnet", "net", "10.76.0.0/24")


class Neutron(FakeCloud):
    """A project with a router and our subnet; `seen` are the subnet's tags when it was attached."""

    def __init__(self) -> None:
        super().__init__()
        self.seen: list[str] = []
        self.loses_replies = False
        self.add_router(id="r", name="edge")
        self.add_subnet(id="sub", network_id="net", description=MARKS.description, tags=["gondolier"])

    def add_interface_to_router(self, router: str, *, subnet: str) -> None:
        self.seen = self.rows["subnet"][subnet].tags
        super().add_interface_to_router(router, subnet=subnet)
        if self.loses_replies:
            super().add_interface_to_router(router, subnet=subnet)


def networks(neutron: FakeCloud, **provider: Any) -> Networks:
    calls = FakeCalls(neutron)
    return Networks(calls, Creator(calls, MARKS), MARKS, OpenStack(cloud="c", **provider))


async def test_a_subnet_is_tagged_with_the_router_before_it_is_attached() -> None:
    neutron = Neutron()
    await networks(neutron, router="edge").ensure(Infrastructure((NETWORK,), (SUBNET,)), Report())
    assert neutron.seen == ["gondolier", "gondolier-router=r"]


async def test_a_subnet_attached_despite_a_lost_reply_counts_as_attached() -> None:
    """Neutron responds to the second attempt with 400."""
    neutron, report = Neutron(), Report()
    neutron.loses_replies = True
    await networks(neutron, router="edge").ensure(Infrastructure((NETWORK,), (SUBNET,)), report)
    assert report == ["subnet lab-subnet attached to router edge"]


async def test_a_gateway_address_in_use_does_not_count_as_an_interface() -> None:
    neutron = Neutron()
    conflict = Conflict("IP address 10.76.0.1 already allocated in subnet sub")
    vars(neutron)["add_interface_to_router"] = lambda *_, **__: _raise(conflict)
    with pytest.raises(Refusal, match=r"subnet lab-subnet cannot be attached to router edge: IP address 10.76.0.1 al"):
        await networks(neutron, router="edge").ensure(Infrastructure((NETWORK,), (SUBNET,)), Report())


async def test_a_refused_interface_is_reported_with_its_own_fix() -> None:
    neutron = Neutron()
    full = Refusal("Quota exceeded for resources: ['port']", fix="have the quota raised")
    vars(neutron)["add_interface_to_router"] = lambda *_, **__: _raise(full)
    with pytest.raises(Refusal, match="have the quota raised"):
        await networks(neutron, router="edge").ensure(Infrastructure((NETWORK,), (SUBNET,)), Report())


def _raise(error: Exception) -> None:
    raise error


async def test_machines_are_put_on_a_network_and_the_subnet_that_is_in_it() -> None:
    infrastructure = Infrastructure(
        (Network("empty", "lab-net"), NETWORK), (SUBNET,), interfaces=(RouterInterface("r", "net", "p"),)
    )
    neutron = Neutron()
    neutron.add_network(name="public", is_router_external=True)
    manager = networks(neutron)
    assert await manager.changes(infrastructure) == []
    assert await manager.ensure(infrastructure, Report()) == PortLocation("net", "sub", "10.76.0.0/24")
