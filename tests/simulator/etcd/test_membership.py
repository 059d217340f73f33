"""etcd's membership rules, for random sequences of events."""

from __future__ import annotations

import pytest
from hypothesis import settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, initialize, invariant, rule

from core.simulator.etcd import errors
from core.simulator.etcd.cluster import EtcdCluster, quorum
from core.simulator.etcd.errors import EtcdError, TimedOut
from core.simulator.etcd.member import Member, Process, member_id
from core.simulator.etcd.storage import dump, load
from tests.simulator.etcd.lab import Clock, World

CHOICE = st.integers(0, 20)


class Reconfigurations(RuleBasedStateMachine):
    """Members start, stop, and are added, promoted and removed at random."""

    def __init__(self) -> None:
        super().__init__()
        self.clock = Clock()
        self.made = 0

    @initialize(size=st.integers(1, 5))
    def bootstrap(self, size: int) -> None:
        members = [Member(member_id([self._peer()], "t"), (f"https://m{number}:2380",)) for number in range(size)]
        self.etcd_cluster = EtcdCluster("t", members, clock=self.clock)
        for member in members:
            self._run(member)
        self.clock.now += 10

    @rule(seconds=st.sampled_from([0.05, 0.2, 5.0]))
    def time_passes(self, seconds: float) -> None:
        self.clock.now += seconds

    @rule(choice=CHOICE)
    def a_process_ends(self, choice: int) -> None:
        self.etcd_cluster.stop_process(self._one(choice))

    @rule(choice=CHOICE)
    def a_process_starts(self, choice: int) -> None:
        member = self._one(choice)
        if not member.up:
            self._run(member)

    @rule(choice=CHOICE, learner=st.booleans())
    def add(self, choice: int, learner: bool) -> None:
        single = len(self.etcd_cluster.voters) == 1
        self._change(
            choice, lambda contacted: self.etcd_cluster.add(contacted, [self._peer()], learner=learner), single
        )

    @rule(choice=CHOICE, other=CHOICE)
    def remove(self, choice: int, other: int) -> None:
        self._change(choice, lambda contacted: self.etcd_cluster.remove(contacted, self._one(other).id))

    @rule(choice=CHOICE)
    def promote(self, choice: int) -> None:
        learner = next((m for m in self.etcd_cluster.members.values() if m.learner), None)
        if learner:
            self._change(choice, lambda contacted: self.etcd_cluster.promote(contacted, learner.id))

    @rule(other=CHOICE)
    def move_leader(self, other: int) -> None:
        self._change(0, lambda _: self.etcd_cluster.move_leader(self._one(other).id))

    @invariant()
    def a_leader_is_a_voter_that_is_up_with_a_majority(self) -> None:
        leader, voters = self.etcd_cluster.leader, self.etcd_cluster.voters
        up = sum(voter.up for voter in voters)
        assert (leader is not None) == (up >= quorum(len(voters)))
        assert leader is None or (leader in voters and leader.up)

    @invariant()
    def there_is_at_most_one_learner(self) -> None:
        assert sum(member.learner for member in self.etcd_cluster.members.values()) <= 1

    @invariant()
    def there_is_a_voter(self) -> None:
        assert self.etcd_cluster.voters

    @invariant()
    def removed_members_do_not_return(self) -> None:
        assert not self.etcd_cluster.removed & self.etcd_cluster.members.keys()

    @invariant()
    def a_saved_cluster_is_restored_completely(self) -> None:
        restored = load(dump(self.etcd_cluster))
        assert dump(restored) == dump(self.etcd_cluster)

    def _change(self, choice: int, change: object, may_lose_quorum: bool = False) -> None:
        """No accepted change costs the cluster its quorum, except the one that etcd allows deliberately."""
        before = self.etcd_cluster.has_quorum()
        contacted = self._one(choice)
        if not contacted.up or contacted.learner:
            return
        try:
            change(contacted)
        except EtcdError:
            assert self.etcd_cluster.has_quorum() == before
        else:
            assert before
            assert may_lose_quorum or self.etcd_cluster.has_quorum()

    def _one(self, choice: int) -> Member:
        members = list(self.etcd_cluster.members.values())
        return members[choice % len(members)]

    def _run(self, member: Member) -> None:
        process = Process(f"n{member.id:x}", "", (f"https://{member.id}:2379",), self.clock(), lambda: True)
        self.etcd_cluster.start_process(member, process)

    def _peer(self) -> str:
        self.made += 1
        return f"https://new{self.made}:2380"


TestReconfigurations = Reconfigurations.TestCase
TestReconfigurations.settings = settings(stateful_step_count=30)


def test_a_new_cluster_is_up_when_a_majority_has_started() -> None:
    world = World()
    names = ["a", "b", "c"]
    members = [Member(member_id([world.peer(name)], "t"), (world.peer(name),)) for name in names]
    etcd_cluster = EtcdCluster("t", members, clock=world.clock)
    world.start(etcd_cluster, members[0], "a")
    assert etcd_cluster.leader is None
    assert not members[0].started, "nobody agreed on its name yet"
    world.start(etcd_cluster, members[1], "b")
    assert etcd_cluster.leader in members[:2]
    assert [member.name for member in members] == ["a", "b", ""]


def test_a_learner_is_promoted_only_when_in_sync() -> None:
    world = World()
    etcd_cluster = world.bootstrapped("a", "b", "c")
    leader = etcd_cluster.leader
    assert leader
    learner = etcd_cluster.add(leader, [world.peer("d")], learner=True)
    with pytest.raises(EtcdError, match=errors.NOT_IN_SYNC):
        etcd_cluster.promote(leader, learner.id)
    world.start(etcd_cluster, learner, "d")
    with pytest.raises(EtcdError, match=errors.NOT_IN_SYNC):
        etcd_cluster.promote(leader, learner.id)
    world.clock.now += 1
    etcd_cluster.promote(leader, learner.id)
    with pytest.raises(EtcdError, match=rf"{errors.NOT_A_LEARNER}$"):
        etcd_cluster.promote(leader, learner.id)


def test_the_strict_check_waits_for_new_members() -> None:
    world = World()
    etcd_cluster = world.bootstrapped("a", "b", "c")
    contacted, other = list(etcd_cluster.members.values())[:2]
    etcd_cluster.stop_process(other)
    with pytest.raises(EtcdError, match=errors.UNHEALTHY):
        etcd_cluster.add(contacted, [world.peer("d")], learner=True)
    world.start(etcd_cluster, other, "b")
    with pytest.raises(EtcdError, match=errors.UNHEALTHY):
        etcd_cluster.add(contacted, [world.peer("d")], learner=True)
    world.clock.now += 1
    etcd_cluster.add(contacted, [world.peer("d")], learner=True)
    with pytest.raises(EtcdError, match=errors.PEER_EXISTS):
        etcd_cluster.add(contacted, [world.peer("d")], learner=True)
    with pytest.raises(EtcdError, match=errors.TOO_MANY_LEARNERS):
        etcd_cluster.add(contacted, [world.peer("e")], learner=True)


def test_a_member_can_join_five_with_one_down() -> None:
    world = World()
    etcd_cluster = world.bootstrapped("a", "b", "c", "d", "e")
    a, b, c, *_ = etcd_cluster.members.values()
    etcd_cluster.stop_process(c)
    etcd_cluster.add(a, [world.peer("f")], learner=True)
    etcd_cluster.stop_process(b)
    with pytest.raises(EtcdError, match=errors.UNHEALTHY):
        etcd_cluster.add(a, [world.peer("g")], learner=False)


def test_of_three_members_only_the_unhealthy_one_can_be_removed() -> None:
    world = World()
    etcd_cluster = world.bootstrapped("a", "b", "c")
    a, b, c = etcd_cluster.members.values()
    etcd_cluster.stop_process(c)
    with pytest.raises(EtcdError, match=errors.UNHEALTHY):
        etcd_cluster.remove(a, b.id)
    etcd_cluster.remove(a, c.id)
    assert c.id in etcd_cluster.removed


def test_the_last_voter_cannot_leave() -> None:
    world = World()
    etcd_cluster = world.bootstrapped("a")
    (alone,) = etcd_cluster.members.values()
    with pytest.raises(EtcdError, match=errors.NOT_ENOUGH_STARTED):
        etcd_cluster.remove(alone, alone.id)


def test_a_new_leader_needs_a_majority() -> None:
    world = World()
    etcd_cluster = world.bootstrapped("a", "b", "c")
    first, term = etcd_cluster.leader, etcd_cluster.term
    assert first and first.process
    world.machine(first.name).powered = False
    second = etcd_cluster.leader
    assert second and second is not first
    assert etcd_cluster.term == term + 1
    world.machine(second.name).powered = False
    assert etcd_cluster.leader is None
    with pytest.raises(TimedOut):
        etcd_cluster.add(second, [world.peer("d")], learner=True)


def test_leadership_moves_to_voters_that_are_up() -> None:
    world = World()
    etcd_cluster = world.bootstrapped("a", "b", "c")
    leader = etcd_cluster.leader
    successor, down = [voter for voter in etcd_cluster.voters if voter is not leader]
    etcd_cluster.stop_process(down)
    with pytest.raises(EtcdError, match=errors.BAD_TRANSFEREE):
        etcd_cluster.move_leader(down.id)
    etcd_cluster.move_leader(successor.id)
    assert etcd_cluster.leader is successor
