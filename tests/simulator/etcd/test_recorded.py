"""Simulated etcd members give the same answers to etcdctl as recorded real ones."""

from __future__ import annotations

import json

from core.simulator.etcd.cluster import EtcdCluster
from core.support.programs import Completed
from tests.simulator.etcd.lab import World
from tests.simulator.etcd.record import RECORDED
from tests.simulator.etcd.recorded_commands import FOUNDERS, STEPS, Asked, played


class SimulatedMembers:
    """The founding members, after they have been up for a while."""

    def __init__(self) -> None:
        self._world = World()
        self._etcd_cluster: EtcdCluster = self._world.bootstrapped(*FOUNDERS)

    async def run(self, command: str) -> Completed:
        return await self._world.machine("a").run(command)

    async def start(self, name: str) -> None:
        peer = self._world.peer(name)
        member = next(member for member in self._etcd_cluster.members.values() if peer in member.peers)
        self._world.start(self._etcd_cluster, member, name)
        self._world.clock.now += 6

    async def stop(self, name: str) -> None:
        peer = self._world.peer(name)
        for member in self._etcd_cluster.members.values():
            if peer in member.peers:
                self._etcd_cluster.stop_process(member)


async def test_every_command_gives_the_recorded_answer() -> None:
    recorded = json.loads(RECORDED.read_text())
    assert [record["asked"] for record in recorded] == [step.command for step in STEPS if isinstance(step, Asked)]
    for real, simulated in zip(recorded, await played(SimulatedMembers()), strict=True):
        assert simulated == real
