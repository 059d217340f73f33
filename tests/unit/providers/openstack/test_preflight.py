"""Everything that the cloud lacks is reported before anything is created, with numbers and a fix."""

from __future__ import annotations

from dataclasses import replace

from core.api.home.choices import Flavor, Image, Quota
from core.providers.openstack.objects.listing import server_row
from core.providers.openstack.objects.records import FloatingAddress, MachineResources, Port
from core.providers.openstack.preflight.checks import CloudCapacity, demand, obstacles
from core.providers.openstack.preflight.quotas import GROUP_MEMBERS
from core.providers.openstack.preflight.reusable import ReusableResources, find_reusable
from tests.unit.providers.openstack.fakes import MARKS, sdk_server, spec

SMALL = Flavor("1", "m1.small", 1, 2048, 20)
TINY = Flavor("0", "m1.tiny", 1, 512, 1)
DEBIAN = Image("d", "debian-12", min_disk=2)
OFFERS = CloudCapacity([TINY, SMALL], [DEBIAN], ["mine"], ["nova"], [])
GOOD = {"flavor": "m1.small", "image": "debian-12", "floating": "true"}

NOTHING = ReusableResources()


def obstacle_messages(
    offers: CloudCapacity = OFFERS,
    count: int = 1,
    volume: int | None = None,
    reusable: ReusableResources = NOTHING,
    **options: str,
) -> list[str]:
    specs = [spec(f"kube-{number}", **(GOOD | options)) for number in range(count)]
    needed = demand(specs, offers.flavors, reusable=reusable, infrastructure={}, volume=volume)
    problems = obstacles(specs, offers, needed, volume=volume, grouped=True)
    return [f"{obstacle.what} – {obstacle.fix}" for obstacle in problems]


def limited(name: str, used: int, limit: int | None) -> CloudCapacity:
    return replace(OFFERS, quotas=[Quota(name, used, limit)])


def test_feasible_machines_have_no_obstacles() -> None:
    assert obstacle_messages(count=3, key_pair="mine", availability_zone="nova") == []


def test_an_exceeded_quota_is_reported_with_its_numbers() -> None:
    assert obstacle_messages(limited("servers", 8, 10), count=3) == [
        "quota of servers: 3 more needed, 2 of 10 left – request 11, declare less, or remove something"
    ]
    assert obstacle_messages(limited("MiB of memory", 0, 4096), count=2) == []
    assert obstacle_messages(limited("floating addresses", 0, 1), count=2)[0].startswith(
        "quota of floating addresses: 2 more"
    )
    assert obstacle_messages(limited("floating addresses", 0, 1), count=2, floating="false") == []
    assert obstacle_messages(limited("servers", 900, None), count=300) == []


def test_existing_ports_need_no_quota() -> None:
    specs = [spec("kube-1", **GOOD), spec("kube-2", **GOOD)]
    assert (
        demand(specs, [SMALL], reusable=ReusableResources(ports=1), infrastructure={"ports": 2}, volume=None).amounts[
            "ports"
        ]
        == 3
    )


def test_a_machine_that_lost_its_server_is_made_again_at_full_quotas() -> None:
    ports = tuple(Port(f"p{n}", MARKS.port_name(f"kube-{n}"), "net", f"10.0.0.{n}", "") for n in (0, 1))
    addresses = (FloatingAddress("f0", "192.0.2.10", port="p0"), FloatingAddress("f1", "192.0.2.11", machine="kube-1"))
    resources = MachineResources((server_row(sdk_server("kube-2")),), ports, addresses)
    lost = [spec("kube-0", **GOOD), spec("kube-1", **GOOD)]
    reusable = find_reusable(lost, resources, MARKS)
    assert reusable == ReusableResources(ports=2, addresses=2, servers={"alpha": 1})
    assert obstacle_messages(limited("floating addresses", 2, 2), count=2, reusable=reusable) == []
    assert obstacle_messages(limited("floating addresses", 2, 2), count=3, reusable=reusable)[0].startswith(
        "quota of floating addresses: 1"
    )


def test_a_flavor_that_is_not_there_or_too_small() -> None:
    assert obstacle_messages(flavor="m1.huge") == ["flavor m1.huge does not exist – choose a flavor: m1.small"]
    assert obstacle_messages(flavor="m1.tiny", image="other") == [
        "flavor m1.tiny is too small for a machine: 512 MiB of memory of 1024, 1 GiB of disk of 10"
        " – choose a larger flavor",
        "image other does not exist – choose an image: debian-12",
    ]


def test_a_boot_volume_replaces_the_flavors_disk() -> None:
    no_disk = replace(OFFERS, flavors=[Flavor("v", "v1", 2, 4096, 0)])
    assert obstacle_messages(no_disk, flavor="v1") == [
        "flavor v1 is too small for a machine: 0 GiB of disk of 10 – set provider.boot_volume to 10 or more"
    ]
    assert obstacle_messages(no_disk, flavor="v1", volume=20) == []


def test_an_image_that_needs_more_than_the_flavor_has() -> None:
    big = replace(OFFERS, images=[Image("d", "debian-12", min_disk=40, min_ram=4096)])
    assert [line.split(" – ")[0] for line in obstacle_messages(big)] == [
        "image debian-12 needs 40 GiB of disk, but has 20",
        "image debian-12 needs 4096 MiB of memory, flavor m1.small has 2048",
    ]


def test_unknown_names_are_reported_with_the_available_ones() -> None:
    assert obstacle_messages(key_pair="yours", availability_zone="mars") == [
        "key pair yours does not exist – available: mine",
        "availability zone mars does not exist – available: nova",
    ]


def test_a_server_group_that_is_too_small_for_a_component() -> None:
    roles = [spec("kube-1", "control-plane", **GOOD), spec("kube-2", **GOOD), spec("gateway-1", "gateway", **GOOD)]
    assert demand(roles, [SMALL], reusable=NOTHING, infrastructure={}, volume=None).largest_group == 3
    assert obstacle_messages(limited(GROUP_MEMBERS, 0, 2), reusable=ReusableResources(servers={"alpha": 2}))[
        0
    ].startswith("quota of servers in a server group: 3 needed, 2 allowed")
    assert obstacle_messages(limited(GROUP_MEMBERS, 0, 2), count=3) == [
        "quota of servers in a server group: 3 needed, 2 allowed – request 3, or set anti_affinity to none"
    ]
