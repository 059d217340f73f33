"""The preflight checks for an external network only if one is needed, and for everything that the document names."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest

from core.model.schema.providers import OpenStack
from core.providers.openstack.client.errors import Conflict, Forbidden
from core.providers.openstack.networking.networks import PortLocation
from core.providers.openstack.networking.ports import Ports, PortSpec
from core.providers.openstack.objects.creation import Creator
from core.providers.openstack.objects.records import MachineResources
from core.providers.openstack.provider import OpenStackCloud
from core.support.errors import Refusal, Transient
from tests.unit.providers.openstack.fake_cloud import FakeCloud
from tests.unit.providers.openstack.fakes import MARKS, FakeCalls, Report, spec


def project() -> FakeCloud:
    """A project with a network, a router and two external networks."""
    fake = FakeCloud()
    for name in ("north", "south"):
        fake.add_network(id=name, name=name, is_router_external=True)
    fake.add_subnet(network_id=fake.add_network(name="lan").id, cidr="10.0.0.0/24")
    fake.add_router(name="edge")
    fake.add_image(name="debian-12")
    return fake


async def obstacles(cloud: FakeCloud, floating: str = "false", **provider: Any) -> str:
    """The obstacles for one machine."""
    openstack = OpenStackCloud(MARKS, OpenStack(cloud="c", **provider), FakeCalls(cloud))
    machine_spec = spec("kube-2", flavor="m1.small", image="debian-12", floating=floating)
    return "; ".join(f"{obstacle.what} – {obstacle.fix}" for obstacle in await openstack.preflight([machine_spec]))


@pytest.mark.parametrize(
    ("floating", "provider", "message"),
    [
        ("false", {"network": "lan"}, ""),
        ("false", {"router": "edge"}, ""),
        ("false", {}, "there are several external networks"),
        ("true", {"network": "lan"}, "there are several external networks"),
        ("true", {"network": "lan", "external_network": "north"}, ""),
        ("false", {"router": "ridge"}, "no routers are named ridge"),
    ],
)
async def test_networks_that_are_needed(floating: str, provider: dict[str, Any], message: str) -> None:
    assert (await obstacles(project(), floating, **provider)).partition(" – ")[0] == message


@pytest.mark.parametrize(
    ("answer", "address", "message"),
    [
        (Conflict("none"), None, "kube-2: 10.76.0.0/24 has no free address for it: none – remove unused ports"),
        (Conflict("none"), "10.76.0.9", "kube-2: its address is in use: none – free 10.76.0.9"),
        (Forbidden("not allowed"), None, "not allowed"),
        (
            Forbidden("not allowed"),
            "10.76.0.9",
            "kube-2: its port is missing, and only the owner of the network may create one with its address 10.76.0.9"
            " – ask the owner to run `openstack port create --network net --fixed-ip ip-address=10.76.0.9 --project p"
            f" --description '{MARKS.description}' {MARKS.port_name('kube-2')}`, then deploy again",
        ),
    ],
    ids=["full", "taken", "no right to ports", "no right to choose"],
)
async def test_why_a_port_has_no_address(answer: Exception, address: str | None, message: str) -> None:
    calls = FakeCalls(FakeCloud(), failures=[answer])
    port_spec = PortSpec("kube-2", PortLocation("net", "sub", "10.76.0.0/24"), (), address)
    with pytest.raises(Refusal) as refused:
        await Ports(calls, Creator(calls, MARKS), MARKS).ensure(port_spec, MachineResources(), Report())
    assert str(refused.value).startswith(message)


@pytest.mark.parametrize(
    ("cloud", "message"),
    [
        (
            {"newest": (2, 38)},
            "Nova accepts tags for new servers from microversion 2.52 on, but this one supports 2.38 – ask for",
        ),
        ({"newest": None}, "this one supports none"),
        ({"server_meta": 3}, "a server can have 3 metadata items, but its mark needs 5 – request a quota"),
        (
            {"extension_aliases": ["standard-attr-tag"]},
            "Neutron does not store descriptions – ask for its extension standard-attr-description",
        ),
        ({"extension_aliases": []}, "Neutron does not store descriptions or tags"),
    ],
    ids=["old nova", "nova without microversions", "little metadata", "no descriptions", "neither"],
)
async def test_a_cloud_that_cannot_keep_the_mark_is_refused_before_the_first_write(
    cloud: dict[str, Any], message: str
) -> None:
    fake = project()
    vars(fake).update(cloud)
    before = fake.snapshot()
    assert message in await obstacles(fake, network="lan")
    assert fake.snapshot() == before


async def test_an_octavia_that_is_down_is_no_obstacle_to_a_worker() -> None:
    def providers() -> None:
        raise Transient("it answers 503")

    cloud: Any = project()
    cloud.load_balancer = SimpleNamespace(providers=providers)
    openstack = OpenStackCloud(MARKS, OpenStack(cloud="c", external_network="north"), FakeCalls(cloud))
    assert not await openstack.preflight([spec("kube-2", flavor="m1.small", image="debian-12", node_ports="true")])
