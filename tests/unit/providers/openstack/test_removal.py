"""Only the environment's own routers, networks and interfaces are removed."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest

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
        self.interfaces = {interface.port: interface for interface in interfaces}
        self.network = self
        self.deleted: list[str] = []

    def remove_interface_from_router(self, router: str, port: str) -> None:
        assert self.interfaces.pop(port).router == router

    def _get(self, id: str) -> Any:
        return SimpleNamespace(id=id, description=MARKS.description)

    get_router = get_subnet = get_network = _get

    def delete_router(self, resource: Any, **_: object) -> None:
        self._delete(resource, any(interface.router == resource.id for interface in self.interfaces.values()))

    def delete_subnet(self, resource: Any, **_: object) -> None:
        self._delete(resource, any(interface.network == "net" for interface in self.interfaces.values()))

    def delete_network(self, resource: Any, **_: object) -> None:
        self._delete(resource, used=False)

    def _delete(self, resource: Any, used: bool) -> None:
        if used:
            raise Conflict("it has ports", where="cloud c")
        self.deleted.append(resource.id)


async def removed(infrastructure: Infrastructure) -> Neutron:
    neutron = Neutron(infrastructure.interfaces)
    calls = FakeCalls(neutron)
    try:
        await remove_infrastructure(calls, MARKS, infrastructure, Report())
    except Transient as refused:
        neutron.deleted.append(str(refused))
    return neutron


async def test_the_environments_own_router_is_removed_with_its_network() -> None:
    neutron = await removed(
        Infrastructure((NETWORK,), (SUBNET,), (ROUTER,), interfaces=(RouterInterface("mine", "net", "a"),))
    )
    assert neutron.deleted == ["mine", "sub", "net"]


async def test_only_our_interface_is_removed_from_an_existing_router() -> None:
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
    ("foreign", "message"),
    [
        (RouterInterface("mine", "theirs", "b"), "router lab-router is still in use by network theirs: it has ports"),
        (RouterInterface("theirs", "net", "b"), "subnet lab-subnet is still in use by router theirs: it has ports"),
    ],
    ids=["their network on our router", "their router in our network"],
)
async def test_a_foreign_router_interface_is_kept_and_reported(foreign: RouterInterface, message: str) -> None:
    infrastructure = Infrastructure(
        (NETWORK,), (SUBNET,), (ROUTER,), interfaces=(RouterInterface("mine", "net", "a"), foreign)
    )
    neutron = await removed(infrastructure)
    assert list(neutron.interfaces) == ["b"]
    assert message in neutron.deleted[-1]
