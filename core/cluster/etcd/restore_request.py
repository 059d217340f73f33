"""The order to restore a cluster's etcd from a snapshot, which is stored until a run has carried it out."""

from __future__ import annotations

import hashlib
import json
import os
import secrets
from contextlib import suppress
from dataclasses import asdict, dataclass, replace
from pathlib import Path

from core.cluster.context import ClusterContext
from core.cluster.daemons.etcd import etcdctl, list_members
from core.cluster.etcd.snapshots import SNAPSHOT_PATH, list_snapshots, revision_of
from core.cluster.spec.membership import quorum
from core.machines.steps import Unknown
from core.store.store import Store
from core.support.errors import Trouble

PENDING = "etcd-restore"
"""Key in the store: the snapshot that etcd is to go back to, until it has."""

RESTORED = "etcd-restored"
"""Key in the store: the snapshot that etcd went back to last."""

RESTORED_REVISION = "etcd-restored-revision"
"""Key in the store: the revision with which the etcd began that was restored last."""

REVISION_BUMP = 1_000_000_000
"""Added to the highest known revision, as etcd's documentation has it: more than etcd can write in a week."""

_STARTED = secrets.token_hex(4)
"""Tells this process from a later one with the same number."""

KUBELETS_PHASE = "start-kubelets"
"""The phase that starts the kubelets after a restore."""


@dataclass(frozen=True, slots=True)
class Restore:
    """A snapshot of the home, by its file's name, and the node that gets it; `token` makes the new etcd unique.

    Only the process that it was ordered `by` may begin it: somebody has just agreed to what will be lost. As soon as it
    has `begun`, or where etcd can never have a quorum again, every later run goes on with it.
    `leap` is added to the snapshot's revision.
    """

    snapshot: str
    node: str
    token: str
    by: str
    begun: bool = False
    leap: int = REVISION_BUMP

    @property
    def aside(self) -> str:
        """Where the node keeps the data that it had; it exists as soon as the new data is complete."""
        return f"/var/lib/etcd/before-{self.token}"

    @property
    def fresh(self) -> str:
        """Where the new data grows."""
        return f"/var/lib/etcd/restored-{self.token}"

    def command(self, peer: str) -> str:
        """The command that makes the new data from the snapshot on the machine."""
        return (
            f"/usr/local/bin/etcdutl snapshot restore {SNAPSHOT_PATH} --data-dir {self.fresh} --name {self.node} "
            f"--initial-cluster {self.node}={peer} --initial-cluster-token {self.token} "
            f"--initial-advertise-peer-urls {peer} --bump-revision {self.leap} --mark-compacted"
        )

    def cluster_id(self, peer: str) -> int:
        """The id that the new etcd has for ever (server/etcdserver/api/membership: computeMemberID, genID)."""
        member = hashlib.sha1(f"{peer}{self.token}".encode(), usedforsecurity=False).digest()[:8]
        return int.from_bytes(hashlib.sha1(member, usedforsecurity=False).digest()[:8], "big")


def pending_restore(context: ClusterContext) -> Restore | None:
    """What is to be restored, if anything."""
    stored = context.store.values.get(context.environment, context.name, PENDING)
    restore = Restore(**stored) if stored else None
    return restore if restore and (restore.begun or restore.by == _this_process()) else None


async def new_restore(context: ClusterContext, snapshot: Path) -> Restore:
    """A restore of a snapshot of the home, whose revision leaps beyond all that a client can have seen."""
    # An interrupted restore may have stopped etcd: the one that replaces it has to be finished in its stead.
    begun = pending_restore(context) is not None or await _is_beyond_repair(context)
    last = context.store.values.get(context.environment, context.name, RESTORED_REVISION, 0)
    leap = (
        max(await _present_revision(context), last, *map(revision_of, list_snapshots(context)))
        - revision_of(snapshot)
        + REVISION_BUMP
    )
    return Restore(snapshot.name, context.first_control_plane.name, secrets.token_hex(6), _this_process(), begun, leap)


async def _is_beyond_repair(context: ClusterContext) -> bool:
    """Whether etcd's quorum is gone with its machines; the empty ones that take their places would hide that."""
    nodes, voters = context.blueprint.layout.nodes, context.blueprint.voters
    if not any(map(context.exists, nodes)):
        return True
    left = [node for node in nodes if node.name in context.machines]
    too_few = sum(node.name in voters for node in left) < quorum(len(voters))
    # The declared voters need not be the actual ones, so it also counts that no machine can come back.
    all_here = len(left) < len(nodes) and all(context.exists(node) and context.is_reachable(node) for node in left)
    if not (too_few or all_here):
        return False
    with suppress(Trouble, Unknown):
        return not await context.ask_voter(list_members)
    return True


async def _present_revision(context: ClusterContext) -> int:
    """0 if etcd does not answer."""
    with suppress(Trouble, Unknown):
        status = await context.ask_voter(lambda voter: etcdctl(voter, "endpoint status -w json", seconds=3))
        return int(json.loads(status)[0]["Status"]["header"]["revision"])
    return 0


def request_restore(context: ClusterContext, restore: Restore) -> None:
    """Let the next run of this process carry out a restore."""
    context.store.values.set(context.environment, context.name, PENDING, asdict(restore))


def request_rebuild(store: Store, environment: str, cluster: str, snapshot: str, node: str) -> None:
    """Let whichever run comes next start a cluster that has no machines from a snapshot of the home."""
    order = Restore(snapshot, node, secrets.token_hex(6), _this_process(), begun=True)
    store.values.set(environment, cluster, PENDING, asdict(order))


def _this_process() -> str:
    return f"{os.getpid()}-{_STARTED}"


def begin_restore(context: ClusterContext) -> None:
    """Let every later run go on with this process's order, if there is one."""
    if restore := pending_restore(context):
        request_restore(context, replace(restore, begun=True))


def cancel_restore(context: ClusterContext) -> None:
    """Take back this process's order, unless a run has begun to carry it out."""
    if (restore := pending_restore(context)) and not restore.begun:
        context.store.values.delete(context.environment, context.name, PENDING)
