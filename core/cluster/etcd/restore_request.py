"""The request to restore a cluster's etcd from a snapshot, which is stored until a run has fulfilled it."""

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
from core.store.store import Store
from core.support.errors import Trouble, Unknown

PENDING = "etcd-restore"
"""Key in the store: the pending restore."""

RESTORED = "etcd-restored"
"""Key in the store: the snapshot that was restored last."""

RESTORED_REVISION = "etcd-restored-revision"
"""Key in the store: the revision at which etcd started after the last restore."""

REVISION_BUMP = 1_000_000_000
"""Added to the highest known revision, as etcd's documentation advises: more than etcd can write in a week."""

_PROCESS_NONCE = secrets.token_hex(4)
"""Distinguishes this process from a later one with the same pid."""


@dataclass(frozen=True, slots=True)
class Restore:
    """A snapshot in the home, by file name, and the node that gets it; `token` makes the new etcd unique.

    Only the process that it was requested `by` may start it, because its user has just accepted the losses. Once it has
    `begun`, or if etcd can never regain its quorum, every later run continues it. `leap` is added to the snapshot's
    revision.
    """

    snapshot: str
    node: str
    token: str
    by: str
    begun: bool = False
    leap: int = REVISION_BUMP

    @property
    def old_data_directory(self) -> str:
        """Where the node keeps its old data; it exists as soon as the new data is complete."""
        return f"/var/lib/etcd/before-{self.token}"

    @property
    def new_data_directory(self) -> str:
        """Where the snapshot is unpacked."""
        return f"/var/lib/etcd/restored-{self.token}"

    def command(self, peer: str) -> str:
        """The command that builds the new data directory from the snapshot on the machine."""
        return (
            f"/usr/local/bin/etcdutl snapshot restore {SNAPSHOT_PATH} --data-dir {self.new_data_directory} "
            f"--name {self.node} --initial-cluster {self.node}={peer} --initial-cluster-token {self.token} "
            f"--initial-advertise-peer-urls {peer} --bump-revision {self.leap} --mark-compacted"
        )

    def cluster_id(self, peer: str) -> int:
        """The permanent id of the new etcd cluster (server/etcdserver/api/membership: computeMemberID, genID)."""
        member = hashlib.sha1(f"{peer}{self.token}".encode(), usedforsecurity=False).digest()[:8]
        return int.from_bytes(hashlib.sha1(member, usedforsecurity=False).digest()[:8], "big")


def pending_restore(context: ClusterContext) -> Restore | None:
    """The restore that this run must perform, if any."""
    stored = context.store.values.get(context.environment, context.name, PENDING)
    restore = Restore(**stored) if stored else None
    return restore if restore and (restore.begun or restore.by == _this_process()) else None


async def new_restore(context: ClusterContext, snapshot: Path) -> Restore:
    """A restore from a snapshot in the home, with a revision higher than any that a client can have seen."""
    # An interrupted restore may have stopped etcd: the one that replaces it must run to completion.
    irreversible = pending_restore(context) is not None or await _is_quorum_lost_for_good(context)
    last_revision = context.store.values.get(context.environment, context.name, RESTORED_REVISION, 0)
    leap = (
        max(await _current_revision(context), last_revision, *map(revision_of, list_snapshots(context)))
        - revision_of(snapshot)
        + REVISION_BUMP
    )
    return Restore(
        snapshot.name, context.first_control_plane.name, secrets.token_hex(6), _this_process(), irreversible, leap
    )


async def _is_quorum_lost_for_good(context: ClusterContext) -> bool:
    """Whether etcd's quorum is gone with its machines; their empty replacements would hide that."""
    nodes, voters = context.blueprint.layout.nodes, context.blueprint.voters
    if not any(map(context.exists, nodes)):
        return True
    remaining = [node for node in nodes if node.name in context.machines]
    too_few = sum(node.name in voters for node in remaining) < quorum(len(voters))
    # The declared voters need not be the actual ones, so it also counts that no machine can come back.
    all_reachable = len(remaining) < len(nodes) and all(
        context.exists(node) and context.is_reachable(node) for node in remaining
    )
    if not (too_few or all_reachable):
        return False
    with suppress(Trouble, Unknown):
        return not await context.ask_voter(list_members)
    return True


async def _current_revision(context: ClusterContext) -> int:
    """etcd's revision, or 0 if it does not answer."""
    with suppress(Trouble, Unknown):
        status = await context.ask_voter(lambda voter: etcdctl(voter, "endpoint status -w json", seconds=3))
        return int(json.loads(status)[0]["Status"]["header"]["revision"])
    return 0


def request_restore(context: ClusterContext, restore: Restore) -> None:
    """Store a restore for this process's next run."""
    context.store.values.set(context.environment, context.name, PENDING, asdict(restore))


def request_rebuild(store: Store, environment: str, cluster: str, snapshot: str, node: str) -> None:
    """Have the next run, in any process, rebuild a cluster without machines from a snapshot in the home."""
    restore = Restore(snapshot, node, secrets.token_hex(6), _this_process(), begun=True)
    store.values.set(environment, cluster, PENDING, asdict(restore))


def _this_process() -> str:
    return f"{os.getpid()}-{_PROCESS_NONCE}"


def begin_restore(context: ClusterContext) -> None:
    """Commit to this process's pending restore, so that every later run continues it."""
    if restore := pending_restore(context):
        request_restore(context, replace(restore, begun=True))


def cancel_restore(context: ClusterContext) -> None:
    """Withdraw this process's pending restore, unless a run has begun it."""
    if (restore := pending_restore(context)) and not restore.begun:
        context.store.values.delete(context.environment, context.name, PENDING)
