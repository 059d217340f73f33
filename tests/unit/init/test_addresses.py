"""Addresses between machines, and ranges beside their networks; nothing is contacted."""

from __future__ import annotations

from ipaddress import IPv4Network

import pytest

from core.backend.init.addresses import free_ranges, node_addresses
from core.backend.init.survey import parse_survey
from core.support.errors import Refusal

OUTPUT = """\
2: eth0    inet 192.168.1.7/24 brd 192.168.1.255 scope global dynamic eth0\\       valid_lft 8sec preferred_lft 8sec
3: ens10    inet 10.32.0.2/32 scope global ens10\\       valid_lft forever preferred_lft forever
4: docker0    inet 172.17.0.1/16 scope global docker0\\       valid_lft forever preferred_lft forever
0.0.0.0/1 dev tun0
default via 192.168.1.1 dev eth0
10.32.0.0/16 via 10.32.0.1 dev ens10
192.168.1.0/24 dev eth0 proto kernel scope link src 192.168.1.7
udp UNCONN 0      0      127.0.0.53%lo:53 0.0.0.0:*
tcp LISTEN 0      511             [::]:80    [::]:* users:(("nginx",pid=9,fd=7),("nginx",pid=8,fd=7))
"""


def test_ranges_avoid_what_a_machine_routes() -> None:
    survey = parse_survey(OUTPUT)
    assert survey.interfaces == {"192.168.1.7": "eth0", "10.32.0.2": "ens10"}
    assert survey.listeners == {"53/udp": "unknown", "80/tcp": "nginx"}
    expected = {"pod_cidr": "10.244.0.0/16", "service_cidr": "10.96.0.0/16"}
    assert free_ranges(survey.networks, (), docker=False) == expected
    assert free_ranges(survey.networks, expected, docker=False) == free_ranges(survey.networks, (), docker=True) == {}
    assert free_ranges([IPv4Network("10.200.0.0/24")], (), docker=False, pod_cidr="10.200.0.0/16").keys() == {
        "pod_cidr"
    }
    with pytest.raises(Refusal, match="--set pod_cidr"):
        free_ranges([IPv4Network("0.0.0.0/0")], (), docker=False)


@pytest.mark.parametrize(
    ("own", "silent", "expected"),
    [
        (["11.0.0.1 10.0.0.1"], "", "11.0.0.1"),
        (["11.0.0.1 10.0.0.1", "11.0.0.2 10.0.0.2"], "", "10.0.0.1 10.0.0.2"),
        (["11.0.0.1 10.0.0.1", "11.0.0.2"], "", "11.0.0.1 11.0.0.2"),
        (["11.0.0.1 10.9.0.1 10.0.0.1", "11.0.0.2 10.9.0.2 10.0.0.2"], "10.9.0.1 10.9.0.2", "10.0.0.1 10.0.0.2"),
        (["10.0.2.15 10.0.0.1", "10.0.2.15 10.0.0.2"], "", "10.0.0.1 10.0.0.2"),
        (["11.0.0.1", "10.0.0.2"], "10.0.0.2", "11.0.0.1 10.0.0.2"),
    ],
)
async def test_private_addresses_are_used_if_all_are_reached(own: list[str], silent: str, expected: str) -> None:
    async def reaches(name: str, address: str) -> bool:
        return address not in silent.split()

    chosen = await node_addresses({addresses: addresses.split() for addresses in own}, reaches)
    assert [(node.address, node.is_reached) for node in chosen.values()] == [
        (address, address not in silent.split()) for address in expected.split()
    ]
