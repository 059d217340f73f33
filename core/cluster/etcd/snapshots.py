"""Snapshots of a cluster's etcd: taken from any member that answers, verified, and stored in the home."""

from __future__ import annotations

import asyncio
import gzip
import hashlib
import json
import re
import time
import zlib
from collections.abc import Mapping, Sequence
from contextlib import aclosing, suppress
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from typing import IO

from core.agent.common.quantities import size_text
from core.cluster.acme_records import copy_to_home
from core.cluster.context import ClusterContext
from core.cluster.daemons.etcd import etcdctl
from core.cluster.encryption.adoption import keys_on_machines
from core.cluster.encryption.snapshot_label import SnapshotLabel, read_label
from core.cluster.etcd.restore_losses import list_claims, list_local_volumes
from core.cluster.immutable_options import OPTIONS
from core.cluster.spec.keyring import Keyring
from core.cluster.spec.versions import recorded_versions
from core.engine.metering import Meter
from core.engine.step import Change, Report, Step
from core.machines.ssh.connection import Connection
from core.model.phases import Phase
from core.model.schema.versions import version_order
from core.store.keys import open_private_file
from core.support.errors import Refusal, Transient, Trouble

SNAPSHOT_PATH = "/var/lib/etcd/snapshot.db"
"""The temporary path of a snapshot on a machine; the next one overwrites what a killed run left there."""

SNAPSHOT_TIMEOUT = 1800
"""Seconds for one command; a database may be several GB."""

_TIME = "%Y%m%dT%H%M%SZ"
_NAME = re.compile(r"(?P<cluster>.+)-(?P<time>\d{8}T\d{6}Z)-(?P<revision>\d+)\.db\.gz")
_CHUNK = 1 << 20
_DAY = 86400


@dataclass(frozen=True, slots=True)
class SnapshotStatus:
    """What a snapshot contains; `size` is in bytes."""

    revision: int
    keys: int
    size: int

    def __str__(self) -> str:
        return f"revision {self.revision}, {self.keys} keys, {size_text(self.size)}"


async def take_snapshot(context: ClusterContext, report: Report) -> Path:
    """Take a snapshot from the first member that gives one; its private file is named by cluster, time and revision.

    Raises:
        Trouble: no member answers, or all that do have failed.
    """
    if context.blueprint.cluster.acme:
        await copy_to_home(context, report)
    failures: dict[str, Trouble] = {}
    while True:
        try:
            member = await context.ask_voter(require_serving, exclude=failures)
        except Trouble as no_answer:
            raise next(reversed(failures.values()), no_answer) from None
        try:
            await etcdctl(member, f"snapshot save {SNAPSHOT_PATH}", seconds=SNAPSHOT_TIMEOUT)
            return await fetch_snapshot(context, member, report)
        except Trouble as trouble:
            failures[member.name] = trouble
            report(f"etcd: no snapshot from {member.name}: {trouble.what}", "warning")


def snapshot_step(context: ClusterContext) -> Step:
    """The step that takes one new snapshot."""
    snapshots: list[Path] = []

    async def probe() -> Sequence[Change]:
        return [] if snapshots else [Change("create", f"snapshot of {context.name}")]

    async def apply(changes: Sequence[Change], report: Report) -> None:
        snapshots.append(await take_snapshot(context, report))
        _forget_unneeded_keys(context)

    return context.step(
        Phase.SNAPSHOT, f"take a snapshot of {context.name}", probe, apply, deadline=2 * SNAPSHOT_TIMEOUT
    )


async def fetch_snapshot(context: ClusterContext, member: Connection, report: Report) -> Path:
    """Verify the snapshot on a machine, and move it to the home.

    Raises:
        Trouble: it is damaged, or what arrived is not what etcd saved.
    """
    try:
        status = await snapshot_status(member, SNAPSHOT_PATH)
        target = snapshots_directory(context) / snapshot_name(context.name, time.time(), status.revision)
        await _fetch(member, target, await _new_label(context, target, report))
    finally:
        await member.run(f"rm -f {SNAPSHOT_PATH}", check=False)
    report(f"etcd: the snapshot from {member.name} is in {target}: {status}")
    return target


def snapshot_name(cluster: str, taken: float, revision: int) -> str:
    """The name of a snapshot's file."""
    return f"{cluster}-{time.strftime(_TIME, time.gmtime(taken))}-{revision}.db.gz"


def snapshots_directory(context: ClusterContext) -> Path:
    """The directory of an environment's snapshots."""
    return context.store.home / "snapshots" / context.environment


def list_snapshots(context: ClusterContext) -> list[Path]:
    """The cluster's snapshots, the newest first."""
    snapshots = [path for path in snapshots_directory(context).glob("*.db.gz") if cluster_of(path) == context.name]
    return sorted(snapshots, reverse=True)


def prune_snapshots(
    context: ClusterContext, *, count: int, days: float, now: float | None = None, exclude: str = ""
) -> list[Path]:
    """Delete the cluster's snapshots beyond the newest `count` and those older than `days`, and return them.

    The newest is always kept, in case no more can be taken. So is the one named `exclude` and, within `days`, the one
    needed to roll back an upgrade.
    """
    oldest = (time.time() if now is None else now) - days * _DAY
    protected = {exclude, *(path.name for path in _rollback_snapshots(context) if taken_at(path) >= oldest)}
    snapshots = [
        path for position, path in enumerate(list_snapshots(context)) if not position or path.name not in protected
    ]
    surplus = [
        path for position, path in enumerate(snapshots) if position and (position >= count or taken_at(path) < oldest)
    ]
    for path in surplus:
        path.unlink(missing_ok=True)
    _forget_unneeded_keys(context)
    return surplus


def _rollback_snapshots(context: ClusterContext) -> list[Path]:
    """The last snapshot from before the installed versions, if there is one."""
    installed = recorded_versions(context.store.values.all(context.environment, context.name))
    labels = {path: _label_of(path) for path in list_snapshots(context)}
    return [path for path, label in labels.items() if label and _is_upgraded(label.versions, installed)][:1]


def _is_upgraded(before: Mapping[str, str], after: Mapping[str, str]) -> bool:
    return any(version_order(version) < version_order(after[name]) for name, version in before.items() if name in after)


def _label_of(snapshot: Path) -> SnapshotLabel | None:
    """A snapshot's label; None if it is missing or damaged."""
    with snapshot.open("rb") as file, suppress(Refusal):
        return read_label(file)
    return None


def _forget_unneeded_keys(context: ClusterContext) -> None:
    """Delete the retired keys that no snapshot of the home names; one without a label may need any."""
    needed = set[str]()
    for snapshot in list_snapshots(context):
        if (label := _label_of(snapshot)) is None:
            return
        needed.update(label.keys)
    Keyring(context.blueprint.pki.directory).forget_unless(needed)


def taken_at(snapshot: Path) -> float:
    """When a snapshot was taken, in seconds since 1970."""
    return datetime.strptime(_name_part(snapshot, "time"), _TIME).replace(tzinfo=UTC).timestamp()


def revision_of(snapshot: Path) -> int:
    """etcd's revision in a snapshot."""
    return int(_name_part(snapshot, "revision"))


def cluster_of(snapshot: Path) -> str:
    """The cluster of a snapshot; "" if the file is not named like a snapshot."""
    match = _NAME.fullmatch(snapshot.name)
    return match["cluster"] if match else ""


def _name_part(snapshot: Path, part: str) -> str:
    match = _NAME.fullmatch(snapshot.name)
    if match is None:
        raise ValueError(f"{snapshot.name} is not the name of a snapshot")
    return match[part]


async def snapshot_status(connection: Connection, path: str) -> SnapshotStatus:
    """Check a snapshot on a machine page by page. Raises `Trouble` with etcd's message if it is damaged."""
    completed = await connection.run(f"/usr/local/bin/etcdutl snapshot status {path} -w json", timeout=SNAPSHOT_TIMEOUT)
    status = json.loads(completed.stdout)
    return SnapshotStatus(status["revision"], status["totalKey"], status["totalSize"])


async def require_serving(connection: Connection) -> Connection:
    """The connection, if its member serves; a snapshot needs no quorum."""
    await etcdctl(connection, "endpoint status -w json", seconds=3)
    return connection


async def _new_label(context: ClusterContext, target: Path, report: Report) -> SnapshotLabel:
    """The label of a new snapshot; the home keeps every key that it names."""
    keyring = Keyring(context.blueprint.pki.directory)
    keys, stored = keyring.accepted, context.store.values.all(context.environment, context.name)
    try:
        keys += [key for configured in await keys_on_machines(context) for key in configured]
    except Trouble as trouble:
        report(f"etcd: the snapshot may need keys that only a control plane has: {trouble}", "warning")
    keyring.remember(keys)
    names = {key.fingerprint: key.name for key in keys}
    claims, volumes = await asyncio.gather(list_claims(context), list_local_volumes(context))
    uids = None if claims is None else [claim.metadata.uid for claim in claims]
    return SnapshotLabel(
        context.environment, target.name, names, stored.get(OPTIONS, {}), recorded_versions(stored), uids, volumes
    )


async def _fetch(member: Connection, target: Path, label: SnapshotLabel) -> None:
    # Kubernetes' objects shrink to a fifth or less; the lowest priority, because etcd serves beside it.
    with open_private_file(target) as file:
        file.write(label.encoded())
        meter = Meter(f"{member.name}: downloading the snapshot")
        async with aclosing(member.receive(f"nice -n 19 gzip -1 -c {SNAPSHOT_PATH}")) as chunks:
            async for chunk in chunks:
                file.write(chunk)
                meter.add(len(chunk))
    if not await asyncio.to_thread(is_intact, target):
        target.unlink()
        raise Transient("the snapshot did not arrive as etcd saved it", where=member.name)


def is_intact(snapshot: Path | IO[bytes]) -> bool:
    """Whether a snapshot ends with the SHA-256 of what comes before (etcdutl/snapshot/v3_snapshot.go)."""
    digest, rest = hashlib.sha256(), b""
    try:
        with gzip.open(snapshot) as file:
            while chunk := file.read(_CHUNK):
                rest += chunk
                digest.update(rest[:-32])
                rest = rest[-32:]
    except (OSError, EOFError, zlib.error):
        return False
    return digest.digest() == rest
