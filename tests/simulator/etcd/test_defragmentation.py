"""Defragmentation reclaims unused space in etcd, and clears its NOSPACE alarm."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest

from core.cluster.daemons.etcd import etcdctl
from core.cluster.etcd.maintenance import Database, defragment_etcd, describe_alarm, list_alarms
from core.support.errors import Trouble
from tests.simulator.etcd.lab import World

FULL, CORRUPT = 1, 2


class Asked(World):
    """Three members; `context` is the product's, with nothing but a voter."""

    def __init__(self) -> None:
        super().__init__()
        self.cluster = self.bootstrapped("a", "b", "c")
        self.context = SimpleNamespace(voter=self.voter)

    async def voter(self) -> Any:
        return self.machine("a")


async def test_only_databases_with_much_unused_space_are_rewritten() -> None:
    world = Asked()
    assert await defragment_etcd(world.context) == "etcd's databases: 20 kB, nothing to reclaim"
    next(iter(world.cluster.members.values())).unused = 300_000_000
    assert await defragment_etcd(world.context) == "etcd's databases: 20 kB; 1 rewritten, 300 MB reclaimed"
    assert Database("", 200 << 20, 150 << 20, leader=False).is_fragmented is False


async def test_no_member_pauses_while_another_one_is_down() -> None:
    world = Asked()
    for member in world.cluster.members.values():
        member.unused = 300_000_000
    world.machine("c").powered = False
    with pytest.raises(Trouble, match="while members are down: c"):
        await defragment_etcd(world.context)


async def test_a_full_etcd_accepts_changes_again() -> None:
    world = Asked()
    world.cluster.alarms.add((next(iter(world.cluster.members)), FULL))
    machine = world.machine("a")
    with pytest.raises(Trouble, match="database space exceeded"):
        await etcdctl(machine, "put /x y")
    [alarm] = await list_alarms(machine)
    assert describe_alarm(alarm, "a", "lab").endswith("delete what is not needed, then `gondolier maintain lab`")
    assert "3 rewritten" in await defragment_etcd(world.context)
    await etcdctl(machine, "put /x y")


async def test_a_member_with_other_data_keeps_its_alarm_until_it_is_gone() -> None:
    world = Asked()
    damaged = next(member.id for member in world.cluster.members.values() if member.name == "c")
    world.cluster.alarms.add((damaged, CORRUPT))
    await defragment_etcd(world.context)
    assert world.cluster.alarms
    del world.cluster.members[damaged]
    await defragment_etcd(world.context)
    assert not world.cluster.alarms
