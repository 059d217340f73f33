"""Objects that a killed run left without tags get them in the next run."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any, cast

from core.providers.openstack.client.calls import Calls
from core.providers.openstack.objects.creation import Creator
from core.providers.openstack.objects.records import Floating, Group, Infrastructure, Machines, Network, Port
from core.providers.openstack.objects.untagged import Untagged, untagged
from tests.unit.providers.openstack.fakes import MARKS, FakeCalls


def test_only_what_has_no_tags_is_named_with_its_machine() -> None:
    name = MARKS.port_name("kube-2")
    ports = (Port("p", name, "n", "10.0.0.5", "", tagged=False), Port("q", MARKS.port_name("kube-3"), "n", None, ""))
    floating = (Floating("f", "203.0.113.5", "p", tagged=False), Floating("g", "203.0.113.6", "q", "kube-3"))
    infrastructure = Infrastructure(networks=(Network("n", "net"),), groups=(Group("s", "members", tagged=False),))
    assert list(untagged(Machines((), ports, floating), infrastructure, MARKS)) == [
        Untagged("port", "p", name, "kube-2"),
        Untagged("ip", "f", "203.0.113.5", "kube-2"),
        Untagged("security_group", "s", "members"),
    ]


async def test_tags_are_completed_and_none_is_lost() -> None:
    given: list[list[str]] = []

    def set_tags(found: Any, tags: list[str]) -> None:
        given.append(tags)

    network = SimpleNamespace(
        get_port=lambda id: SimpleNamespace(id=id, description=MARKS.description, tags=["somebody's"]),
        set_tags=set_tags,
    )
    creator = Creator(cast("Calls", FakeCalls(SimpleNamespace(network=network))), MARKS)
    await creator.add_tags(Untagged("port", "p", "port", "kube-2"))
    assert given == [sorted([*MARKS.tags, "gondolier-machine=kube-2", "somebody's"])]
