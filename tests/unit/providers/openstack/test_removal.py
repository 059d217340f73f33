"""Only the environment's own routers, networks and interfaces are removed."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any, cast

import pytest

from core.providers.openstack.client.calls import Calls
from core.providers.openstack.client.errors import Conflict
from core.providers.openstack.networking.removal import remove_infrastructure
from core.providers.openstack.objects.records import Infrastructure, Network, Router, RouterInterface, Subnet
from core.support.errors import Transient
from tests.unit.providers.openstack.fakes import MARKS, FakeCalls, Report

NETWORK = Network("net", "lab-net")
SUBNET = Subnet("sub", "lab-subnet", "net", "10.76.0.0/24")
ROUTER = Router("mine", "lab-router")


class Neutron:
    """Interfaces of routers as (router, port); connected networks cannot be deleted."""

    def __init__(self, interfaces: tuple[RouterInterface, ...]) -> None:
        self.interfaces = {way.port: way for way in interfaces}
        self.network = self
        self.deleted: list[str] = []

    def remove_interface_from_router(self, router: str, port: str) -> None:
        assert self.interfaces.pop(port).router == router

    def _get(self, id: str) -> Any:
        return SimpleNamespace(id=id, description=MARKS.description)

    get_router = get_subnet = get_network = _get

    def delete_router(self, one: Any, **_: object) -> None:
        self._delete(one, any(way.router == one.id for way in self.interfaces.values()))

    def delete_subnet(self, one: Any, **_: object) -> None:
        self._delete(one, any(way.network == "net" for way in self.interfaces.values()))

    def delete_network(self, one: Any, **_: object) -> None:
        self._delete(one, used=False)

    def _delete(self, one: Any, used: bool) -> None:
        if used:
            raise Conflict("it has ports", where="cloud c")
        self.deleted.append(one.id)


async def removed(infrastructure: Infrastructure) -> Neutron:
    neutron = Neutron(infrastructure.interfaces)
    calls = cast("Calls", FakeCalls(cast("Any", neutron)))
    try:
        await remove_infrastructure(calls, MARKS, infrastructure, Report())
    except Transient as refused:
        neutron.deleted.append(str(refused))
    return neutron


async def test_the_environments_own_way_out_goes_with_its_network() -> None:
    neutron = await removed(
        Infrastructure((NETWORK,), (SUBNET,), (ROUTER,), interfaces=(RouterInterface("mine", "net", "a"),))
    )
    assert neutron.deleted == ["mine", "sub", "net"]


async def test_of_a_router_that_exists_only_the_interface_in_our_network_goes() -> None:
    joined = Subnet("sub", "lab-subnet", "net", "10.76.0.0/24", router="edge")
    neutron = await removed(
        Infrastructure(
            (NETWORK,),
            (joined,),
            interfaces=(RouterInterface("edge", "net", "a"), RouterInterface("edge", "theirs", "b")),
        )
    )
    assert neutron.deleted == ["sub", "net"]
    assert list(neutron.interfaces) == ["b"]


@pytest.mark.parametrize(
    ("foreign", "said"),
    [
        (RouterInterface("mine", "theirs", "b"), "router lab-router is still in use by network theirs: it has ports"),
        (RouterInterface("theirs", "net", "b"), "subnet lab-subnet is still in use by router theirs: it has ports"),
    ],
    ids=["their network on our router", "their router in our network"],
)
async def test_somebody_elses_way_out_stays_and_is_named(foreign: RouterInterface, said: str) -> None:
    infrastructure = Infrastructure(
        (NETWORK,), (SUBNET,), (ROUTER,), interfaces=(RouterInterface("mine", "net", "a"), foreign)
    )
    neutron = await removed(infrastructure)
    assert list(neutron.interfaces) == ["b"]
    assert said in neutron.deleted[-1]
