"""Objects that a killed run left without tags get them in the next run."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

from core.providers.openstack.objects.creation import Creator
from core.providers.openstack.objects.records import (
    FloatingAddress,
    Infrastructure,
    MachineResources,
    Network,
    Port,
    SecurityGroup,
)
from core.providers.openstack.objects.untagged import Untagged, untagged
from tests.unit.providers.openstack.fakes import MARKS, FakeCalls


def test_only_untagged_objects_are_listed_with_their_machines() -> None:
    name = MARKS.port_name("kube-2")
    ports = (Port("p", name, "n", "10.0.0.5", "", tagged=False), Port("q", MARKS.port_name("kube-3"), "n", None, ""))
    floating = (
        FloatingAddress("f", "203.0.113.5", "p", tagged=False),
        FloatingAddress("g", "203.0.113.6", "q", "kube-3"),
    )
    infrastructure = Infrastructure(
        networks=(Network("n", "net"),), groups=(SecurityGroup("s", "members", tagged=False),)
    )
    assert list(untagged(MachineResources((), ports, floating), infrastructure, MARKS)) == [
        Untagged("port", "p", name, "kube-2"),
        Untagged("ip", "f", "203.0.113.5", "kube-2"),
        Untagged("security_group", "s", "members"),
    ]


async def test_tags_are_completed_and_none_is_lost() -> None:
    tag_calls: list[list[str]] = []

    def set_tags(resource: Any, tags: list[str]) -> None:
        tag_calls.append(tags)

    network = SimpleNamespace(
        get_port=lambda id: SimpleNamespace(id=id, description=MARKS.description, tags=["somebody's"]),
        set_tags=set_tags,
    )
    creator = Creator(FakeCalls(SimpleNamespace(network=network)), MARKS)
    await creator.add_tags(Untagged("port", "p", "port", "kube-2"))
    assert tag_calls == [sorted([*MARKS.tags, "gondolier-machine=kube-2", "somebody's"])]
