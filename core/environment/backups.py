"""Backups: an exported environment with snapshots of its clusters' etcd, and the way back."""

from __future__ import annotations

import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from core.cluster.context import ClusterContext
from core.cluster.losses import newer_objects
from core.cluster.rescue import lost_voters, rescue_snapshot
from core.cluster.restoring import cancel_restore, order_restore
from core.cluster.snapshots import cluster_of, revision_of, snapshots_directory, take_snapshot, taken_at
from core.engine.step import Report
from core.environment.context import EnvironmentContext
from core.environment.importing import Carried
from core.store.keys import keys_directory, read_private, write_private
from core.store.store import Store
from core.support.errors import NotFound, Refusal, Trouble


@dataclass(frozen=True, slots=True)
class Source:
    """What is to be restored: snapshots by file name, and the backup that they come from.

    Without a backup, the snapshot is one that the home keeps.
    """

    environment: str
    snapshots: Sequence[str]
    backup: Carried | None = None


def kept_snapshot(store: Store, file: Path) -> Source | None:
    """The source, if the file is one of the snapshots that this home keeps."""
    directory = file.resolve().parent
    if not cluster_of(file) or directory.parent != (store.home / "snapshots").resolve():
        return None
    return Source(directory.name, [file.name])


def source_of(backup: Carried) -> Source:
    """What an unlocked backup restores. Raises `Refusal` if it has no snapshot."""
    if not backup.snapshots:
        fix = "`gondolier import` brings its environment here; `gondolier backup` writes files with snapshots"
        raise Refusal("the file has no snapshot of etcd", fix=fix)
    return Source(backup.environment, sorted(backup.snapshots), backup)


async def take_snapshots(context: EnvironmentContext, cluster: str, report: Report) -> list[Path]:
    """A new snapshot of one cluster, by default of each."""
    await context.observe()
    chosen = [_chosen(context, cluster)] if cluster else context.clusters.values()
    return [await take_snapshot(each, report) for each in chosen]


def take_in(store: Store, source: Source) -> None:
    """Bring to the home what the backup has and the home lacks: the environment, lost keys, snapshots.

    Raises:
        Refusal: the environment here has other authorities, so the backup is of another cluster.
    """
    backup, name = source.backup, source.environment
    if backup is None:
        return
    if store.environments.get(name) is None:
        backup.take_in(store, anew=True)
        return
    _refuse_others(store, backup, source)
    for cluster in map(_cluster, source.snapshots):
        for file, content in backup.keys.items():
            path = keys_directory(store.home, name) / file
            # Secrets in the snapshot are encrypted with the key of that time.
            if not path.exists() or file == f"clusters/{cluster}/encryption.yaml":
                write_private(path, content)
    backup.keep_snapshots(store)


def _refuse_others(store: Store, backup: Carried, source: Source) -> None:
    for cluster in map(_cluster, source.snapshots):
        file = f"clusters/{cluster}/ca.crt"
        here = read_private(keys_directory(store.home, source.environment) / file)
        if here is not None and here != backup.keys.get(file):
            fix = f"`gondolier destroy {source.environment}` removes it; then restore the file again"
            raise Refusal(f"the file is of an earlier cluster {cluster} with other keys", fix=fix)


async def losses(context: EnvironmentContext, source: Source) -> list[str]:
    """What a restore takes from the clusters that exist, in sentences."""
    await context.observe()
    lines = []
    for cluster, snapshot in _targets(context, source).values():
        moment = time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(taken_at(snapshot)))
        lines.append(f"cluster {cluster.name} goes back to {moment}; what was changed in Kubernetes since is lost")
        lines.append(await _newer(cluster, revision_of(snapshot)))
    return lines


async def rescue(context: EnvironmentContext, name: str, report: Report) -> tuple[Source, list[str]]:
    """The latest state that is left of a cluster without a quorum, and what it means to go on with it."""
    await context.observe()
    cluster = _chosen(context, name)
    lost = lost_voters(cluster)
    snapshot, member = await rescue_snapshot(cluster, report)
    lines = [
        f"etcd of {name} begins anew with the state of {member}, revision {revision_of(snapshot)}",
        f"away: {', '.join(lost) or 'none'}; changes that only they had are lost, as a rule those of the last moment",
        "these machines must not come back with their data before a deployment has reached them",
    ]
    return Source(context.name, [snapshot.name]), lines


def _chosen(context: EnvironmentContext, name: str) -> ClusterContext:
    if name not in context.clusters:
        raise NotFound(f"there is no cluster {name} in environment {context.name}")
    return context.clusters[name]


async def _newer(cluster: ClusterContext, revision: int) -> str:
    try:
        found = await newer_objects(cluster, revision)
    except Trouble as trouble:
        return f"what was created since cannot be counted: {trouble}"
    counted = ", ".join(f"{count} {kind}" for kind, count in found.most_common())
    return f"created since, and lost: {counted or 'nothing'}"


def _cluster(snapshot: str) -> str:
    return cluster_of(Path(snapshot))


def _targets(context: EnvironmentContext, source: Source) -> Mapping[str, tuple[ClusterContext, Path]]:
    """The clusters to restore, each with its snapshot."""
    found = {}
    for name in source.snapshots:
        cluster = context.clusters.get(_cluster(name))
        if cluster is None:
            fix = "put it into the document again, or restore a backup of another cluster"
            raise Refusal(f"the document has no cluster {_cluster(name)}", where=context.name, fix=fix)
        found[cluster.name] = cluster, snapshots_directory(cluster) / name
    return found


@contextmanager
def ordered(context: EnvironmentContext, source: Source) -> Iterator[None]:
    """Order the restores; if the block raises, nothing is to be restored."""
    targets = _targets(context, source).values()
    for cluster, snapshot in targets:
        order_restore(cluster, snapshot)
    try:
        yield
    except BaseException:
        for cluster, _ in targets:
            cancel_restore(cluster)
        raise
