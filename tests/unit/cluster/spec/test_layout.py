"""Assigned addresses are stable, unique, and inside the subnet."""

from __future__ import annotations

import ipaddress

from hypothesis import given
from hypothesis import strategies as st

from core.cluster.spec.layout import assign_addresses

names = st.lists(st.integers(1, 60).map(lambda n: f"kube-{n}"), unique=True, max_size=40)


def test_the_first_machine_gets_the_eleventh_address() -> None:
    addresses = assign_addresses(["kube-1", "kube-2"], {}, "10.77.0.0/24")
    assert addresses == {"kube-1": "10.77.0.11", "kube-2": "10.77.0.12"}


def test_gaps_are_filled_and_known_addresses_are_kept() -> None:
    assigned = {"kube-1": "10.77.0.11", "kube-3": "10.77.0.13"}
    assert assign_addresses(["kube-1", "kube-3", "kube-4"], assigned, "10.77.0.0/24") == assigned | {
        "kube-4": "10.77.0.12"
    }


@given(names, names)
def test_addresses_are_unique_stable_and_inside_the_subnet(first: list[str], second: list[str]) -> None:
    assigned = assign_addresses(first, {}, "10.77.0.0/24")
    extended = assign_addresses([*first, *(name for name in second if name not in first)], assigned, "10.77.0.0/24")
    assert len(set(extended.values())) == len(extended)
    assert {name: extended[name] for name in first} == assigned
    assert all(ipaddress.ip_address(address) in ipaddress.ip_network("10.77.0.0/24") for address in extended.values())
