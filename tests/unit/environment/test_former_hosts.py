"""Which machines of an inventory are still nodes although the document has others instead."""

from __future__ import annotations

from dataclasses import replace

import pytest

from core.cluster.nodes.replacement import replacement_member_changes
from core.cluster.spec.layout import Node
from core.cluster.spec.membership import Member, first_unsafe_change
from core.environment.access.former_hosts import former_hosts
from core.providers.base import CloudMachine
from core.store.machines import MachineRecord

RECORD = MachineRecord("site", "alpha", "kube-2", "worker", 1, address="10.0.0.2", cloud_id="two", host_key="A")
SAME = CloudMachine("kube-2", "two", "running", "10.0.0.2")


@pytest.mark.parametrize(
    ("now", "key", "former"),
    [
        (SAME, "A", False),
        (None, "", True),
        (replace(SAME, address="10.0.0.9"), "A", False),
        (SAME, "B", False),
        (replace(SAME, address="10.0.0.9"), "B", True),
    ],
    ids=["unchanged", "not in the document", "moved", "another host key", "another host of the same name"],
)
def test_a_host_is_another_one_if_its_address_and_its_key_differ(
    now: CloudMachine | None, key: str, former: bool
) -> None:
    hosts = former_hosts([RECORD], {"kube-2": now} if now else {}, lambda machine: key)
    assert {name: machine.address for name, machine in hosts.items()} == ({"kube-2": "10.0.0.2"} if former else {})


def test_a_record_without_a_host_was_never_finished() -> None:
    assert former_hosts([replace(RECORD, cloud_id=None)], {}, lambda machine: "") == {}


def test_a_healthy_voter_is_not_replaced_while_another_is_down() -> None:
    members = [Member(name, name, "", healthy=name != "kube-3") for name in ("kube-1", "kube-2", "kube-3")]
    healthy, down = (replacement_member_changes([Node(name, "worker", 1)], members) for name in ("kube-2", "kube-3"))
    assert [(move.name, move.voters_after) for move in healthy] == [("kube-2", 2)]
    assert "only 1 are healthy (down: kube-3)" in (first_unsafe_change(members, healthy) or "")
    assert first_unsafe_change(members, down) is None
