"""An etcd cluster: its members, its leader, and the membership changes that it accepts.

The rules are those of etcd 3.6.11 and later with strict reconfiguration (server/etcdserver/server.go, mayAddMember,
mayRemoveMember, mayPromoteMember; server/etcdserver/api/membership/cluster.go).
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Sequence

from core.simulator.etcd import errors
from core.simulator.etcd.access import EtcdAccess
from core.simulator.etcd.errors import EtcdError, TimedOut
from core.simulator.etcd.keys import Keys
from core.simulator.etcd.member import Member, Process, cluster_id, member_id
from core.simulator.kubernetes.objects import Objects

MAX_LEARNERS = 1
"""etcd's --max-learners."""


CONTACT_SECONDS, SYNC_SECONDS = 0.3, 0.1
"""Seconds; etcd itself uses 5 seconds and a few tenths of a second.

The first is how long members must have been connected before the strict check counts them as healthy, the second how
long a learner needs to get the leader's log.
"""


class EtcdCluster:
    """The members of one cluster. There is a leader, always a running voter, only while a majority of the voters is up.

    `keys` is what etcdctl reads and writes; `objects` are the Kubernetes objects stored in this etcd; `pace` is a
    factor for all durations.
    """

    def __init__(
        self,
        token: str,
        members: Iterable[Member],
        *,
        id: int = 0,
        clock: Callable[[], float] = time.monotonic,
        pace: Callable[[], float] = lambda: 1.0,
    ) -> None:
        self.token = token
        self.members = {member.id: member for member in members}
        self.id = id or cluster_id(self.members)
        self.removed: set[int] = set()
        self.alarms: set[tuple[int, int]] = set()
        """Raised alarms: a member's id, and 1 for NOSPACE or 2 for CORRUPT."""
        self.compacted = 0
        self.term = 1
        self.keys = Keys()
        self.access = EtcdAccess()
        self.clock = clock
        self.pace = pace
        self.objects = Objects()
        self._leader = 0
        self._watchers: list[Callable[[], None]] = []

    # ── Members ───────────────────────────────────────────────────────────────────────────────────────────────────

    @property
    def voters(self) -> list[Member]:
        """The members that vote."""
        return [member for member in self.members.values() if not member.learner]

    @property
    def leader(self) -> Member | None:
        """The current leader; if the last one was lost, a new one is elected."""
        self._update()
        return self.members.get(self._leader)

    def is_running(self) -> bool:
        """Whether any member is up."""
        return any(member.up for member in self.members.values())

    def has_quorum(self) -> bool:
        """Whether a majority of the voters is up."""
        return sum(voter.up for voter in self.voters) >= quorum(len(self.voters))

    def at(self, address: str) -> Member | None:
        """The running member at this machine's address."""
        candidates = (
            member
            for member in self.members.values()
            if member.up and member.process and member.process.address == address
        )
        return next(candidates, None)

    def in_sync(self, member: Member) -> bool:
        """Whether a learner has the leader's log."""
        return member.up and self._age(member) >= SYNC_SECONDS * self.pace()

    # ── Processes ─────────────────────────────────────────────────────────────────────────────────────────────────

    def start_process(self, member: Member, process: Process) -> None:
        """Attach the member's running process; its name is recorded as soon as there is a quorum."""
        member.process = process
        self.notify()

    def stop_process(self, member: Member) -> None:
        """Detach the member's process, which has ended."""
        member.process = None
        self.notify()

    def watch(self, callback: Callable[[], None]) -> Callable[[], None]:
        """Call `callback` after every change; returns a function that ends the subscription."""
        self._watchers.append(callback)
        return lambda: self._watchers.remove(callback)

    def notify(self) -> None:
        """Elect a leader if necessary and call all subscribers."""
        self._update()
        for callback in tuple(self._watchers):
            callback()

    # ── Changes of membership; `receiver` is the member that took the request ────────────────────────────────────────

    def require_leader(self) -> Member:
        """The leader. Raises `TimedOut` without a quorum."""
        leader = self.leader
        if leader is None:
            raise TimedOut(errors.DEADLINE)
        return leader

    def add(self, receiver: Member, peers: Sequence[str], *, learner: bool) -> Member:
        """Add a member that has not started yet.

        Raises:
            EtcdError: the peer URL is known, there is a learner already, or too few voters are healthy.
        """
        self.require_leader()
        peer_urls = {peer for member in self.members.values() for peer in member.peers}
        if not learner and not _can_add_voter(self.voters):
            raise EtcdError(errors.NOT_ENOUGH_STARTED)
        # The new member counts as missing, unless it joins a single voter.
        if len(self.voters) > 1 and self._count_healthy(receiver) < quorum(len(self.voters) + 1):
            raise EtcdError(errors.UNHEALTHY)
        if peer_urls & set(peers):
            raise EtcdError(errors.PEER_EXISTS)
        if learner and sum(member.learner for member in self.members.values()) >= MAX_LEARNERS:
            raise EtcdError(errors.TOO_MANY_LEARNERS)
        member = Member(member_id(peers, self.token, str(time.time_ns())), tuple(peers), learner=learner)
        self.members[member.id] = member
        self.notify()
        return member

    def remove(self, receiver: Member, id: int) -> None:
        """Remove a member permanently.

        Raises:
            EtcdError: the member does not exist, or the others would have no quorum.
        """
        self.require_leader()
        member = self._member(id)
        if not member.learner:
            self._check_removal(receiver, member)
        del self.members[id]
        self.removed.add(id)
        self.notify()

    def update(self, id: int, peers: Sequence[str]) -> None:
        """Change a member's peer URLs.

        Raises:
            EtcdError: the member does not exist, or another one has one of the URLs.
        """
        self.require_leader()
        member = self._member(id)
        if any(
            set(peers) & set(peer_member.peers) for peer_member in self.members.values() if peer_member is not member
        ):
            raise EtcdError(errors.PEER_EXISTS)
        member.peers = tuple(peers)
        self.notify()

    def promote(self, receiver: Member, id: int) -> None:
        """Make a learner a voter. A request that another member forwards to the leader carries no user.

        Raises:
            EtcdError: it is not a learner, or is not in sync with the leader yet.
            TimedOut: access control is enabled and the request was not sent to the leader.
        """
        leader = self.require_leader()
        if receiver is not leader and self.access.enabled:
            raise TimedOut(errors.DEADLINE)
        member = self._member(id)
        if not member.learner:
            raise EtcdError(errors.NOT_A_LEARNER)
        if not self.in_sync(member):
            raise EtcdError(errors.NOT_IN_SYNC)
        if not _majority_started([*self.voters, member]):
            raise EtcdError(errors.NOT_ENOUGH_STARTED)
        member.learner = False
        self.notify()

    def move_leader(self, id: int) -> None:
        """Transfer leadership to another voter. Raises `EtcdError` if it cannot lead."""
        self.require_leader()
        member = self.members.get(id)
        if member is None or member.learner or not member.up:
            raise EtcdError(errors.BAD_TRANSFEREE)
        if id != self._leader:
            self._leader, self.term = id, self.term + 1
        self.notify()

    # ── Rules ─────────────────────────────────────────────────────────────────────────────────────────────────────

    def _update(self) -> None:
        if not self.has_quorum():
            self._leader = 0
            return
        self._elect()
        for member in self.members.values():
            if member.up and member.process:
                member.name, member.clients = member.process.name, member.process.clients

    def _elect(self) -> None:
        candidates = [voter for voter in self.voters if voter.up]
        if any(voter.id == self._leader for voter in candidates):
            return
        # The member that has run longest has every entry of the log.
        self._leader = max(candidates, key=lambda voter: (self._age(voter), voter.id)).id
        self.term += 1

    def _member(self, id: int) -> Member:
        if id not in self.members:
            raise EtcdError(errors.MEMBER_NOT_FOUND)
        return self.members[id]

    def _check_removal(self, receiver: Member, member: Member) -> None:
        if not _majority_started([voter for voter in self.voters if voter is not member]):
            raise EtcdError(errors.NOT_ENOUGH_STARTED)
        if member is not receiver and not member.up:
            return  # it is not part of the current quorum
        if self._count_healthy(receiver) - 1 < 1 + (len(self.voters) - 1) // 2:
            raise EtcdError(errors.UNHEALTHY)

    def _count_healthy(self, receiver: Member) -> int:
        """The number of voters, `receiver` included, that it has been connected to for long enough."""
        contact = CONTACT_SECONDS * self.pace()
        receiver_age = self._age(receiver)
        return sum(
            voter is receiver or (voter.up and min(receiver_age, self._age(voter)) >= contact) for voter in self.voters
        )

    def _age(self, member: Member) -> float:
        return self.clock() - member.process.since if member.process else 0.0


def quorum(voters: int) -> int:
    """The majority of this number of voters."""
    return voters // 2 + 1


def _majority_started(voters: Sequence[Member]) -> bool:
    """Whether a majority of these has ever started."""
    return sum(voter.started for voter in voters) >= quorum(len(voters))


def _can_add_voter(voters: Sequence[Member]) -> bool:
    """Whether a voter can be added now; a single voter may get a second one, although that costs the quorum."""
    started = sum(voter.started for voter in voters)
    return started >= quorum(len(voters) + 1) or (started == 1 and len(voters) == 1)
