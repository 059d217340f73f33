"""What a restore would do, and what prevents it; nothing here writes."""

from __future__ import annotations

import asyncio
import re
from dataclasses import dataclass
from pathlib import Path

from core.cluster.context import ClusterContext
from core.cluster.encryption.snapshot_keys import RequiredKeys, required_keys
from core.cluster.encryption.snapshot_label import SnapshotLabel, read_label
from core.cluster.etcd.restore_losses import list_claims, newer_objects
from core.cluster.etcd.snapshots import cluster_of, is_intact, revision_of, taken_at
from core.cluster.immutable_options import immutable_options
from core.cluster.spec.key_rotation import cluster_created_at
from core.cluster.spec.keyring import Key, Keyring, keys_below, keys_in
from core.engine.step import Loss
from core.environment.backups.restore_source import RestoreSource
from core.environment.context import EnvironmentContext
from core.kube.rows.common import Metadata
from core.model.schema.versions import minor_of, version_order
from core.support.errors import Refusal, Trouble
from core.support.times import local_time


@dataclass(frozen=True, slots=True)
class RestoreTarget:
    """A cluster, the snapshot to restore with its label, and the keys of the Secrets in it."""

    cluster: str
    snapshot: str
    label: SnapshotLabel | None
    needs: RequiredKeys


async def restore_targets(context: EnvironmentContext, source: RestoreSource) -> list[RestoreTarget]:
    """The clusters to restore, in an environment that was observed.

    Raises:
        Refusal: a snapshot is damaged, lacks a key or does not fit its cluster.
    """
    clusters = {snapshot: _cluster(context, snapshot) for snapshot in source.snapshots}
    targets = [await asyncio.to_thread(_target, cluster, source, snapshot) for snapshot, cluster in clusters.items()]
    for target in targets:
        _refuse_unfit(context.clusters[target.cluster], target)
    return targets


def _cluster(context: EnvironmentContext, snapshot: str) -> ClusterContext:
    name = cluster_of(Path(snapshot))
    if name not in context.clusters:
        fix = "put it into the document again and deploy that; then restore the file"
        raise Refusal(f"the deployed document has no cluster {name}", where=context.name, fix=fix)
    return context.clusters[name]


def _target(cluster: ClusterContext, source: RestoreSource, snapshot: str) -> RestoreTarget:
    with source.open(cluster.store, snapshot) as content:
        label = read_label(content)
        if not is_intact(content):
            raise Refusal("the snapshot is damaged or incomplete", where=snapshot, fix="use another copy of it")
        content.seek(0)
        return RestoreTarget(
            cluster.name, snapshot, label, required_keys(content, _available_keys(cluster, source, snapshot, label))
        )


def _available_keys(
    cluster: ClusterContext, source: RestoreSource, snapshot: str, label: SnapshotLabel | None
) -> list[Key]:
    """The candidates for a snapshot's keys; without a label they match by name, which all clusters share."""
    backup_keys = keys_in(source.backup.keys, cluster.name) if source.backup else []
    home_keys = Keyring(cluster.blueprint.pki.directory).known
    if label is not None:
        return [*home_keys, *backup_keys, *keys_below(cluster.store.home / "trash")]
    return backup_keys or ([] if taken_at(Path(snapshot)) < cluster_created_at(cluster.blueprint.pki) else home_keys)


def _refuse_unfit(cluster: ClusterContext, target: RestoreTarget) -> None:
    if missing := ", ".join(target.needs.missing):
        message = f"its Secrets are encrypted with a key that this home does not have ({missing} of that time)"
        fix = "restore a newer snapshot, or a file of `gondolier backup`, which has its keys"
        raise Refusal(message, where=target.snapshot, fix=fix)
    if target.label is None:
        return
    in_snapshot, current = target.label.options, immutable_options(cluster.blueprint.cluster)
    if differing := ", ".join(
        f"{name}: {in_snapshot[name]}" for name in current if in_snapshot.get(name, current[name]) != current[name]
    ):
        fix = "restore it into a cluster with these settings, or restore its backup in another home"
        raise Refusal(f"it is from an earlier cluster {cluster.name} with {differing}", where=target.snapshot, fix=fix)
    installed = cluster.blueprint.versions["kubernetes"]
    snapshot_minor = minor_of(target.label.versions.get("kubernetes", installed))
    if version_order(snapshot_minor) > version_order(minor_of(installed)):
        message = f"Kubernetes {snapshot_minor} wrote it, and cluster {cluster.name} has {installed}"
        raise Refusal(message, where=target.snapshot, fix="upgrade the cluster first, or restore an older snapshot")


async def restore_losses(cluster: ClusterContext, target: RestoreTarget) -> list[Loss]:
    """What a cluster loses in a restore: its changes, and the claims that the snapshot does not have."""
    if not any(map(cluster.exists, cluster.blueprint.layout.nodes)):
        return []
    moment = local_time(taken_at(Path(target.snapshot)))
    text = f"cluster {cluster.name} goes back to {moment}; what was changed in Kubernetes since is lost"
    claims = [claim.metadata for claim in await list_claims(cluster) or ()]
    newer = [f"{claim.namespace}/{claim.name}" for claim in claims if not _has_claim(target, claim)]
    return [
        Loss("cluster", cluster.name, text),
        *(
            Loss("claim", f"{cluster.name}/{name}", f"the snapshot lacks claim {name}: no pod gets its data")
            for name in newer
        ),
    ]


def _has_claim(target: RestoreTarget, claim: Metadata) -> bool:
    if target.label is not None and target.label.claims is not None:
        return claim.uid in target.label.claims
    created = claim.creation_timestamp
    return created is not None and created.timestamp() < taken_at(Path(target.snapshot))


def key_warnings(target: RestoreTarget) -> list[str]:
    """Warnings about keys that a snapshot without a label may need."""
    return [
        f"the snapshot names {name}, which this home does not have: if it was taken during a rotation, some Secrets "
        "cannot be read"
        for name in target.needs.doubtful
    ]


async def describe_newer_objects(cluster: ClusterContext, target: RestoreTarget) -> str:
    """How many objects of each kind were created after the snapshot, as a sentence."""
    try:
        kinds = await newer_objects(cluster, revision_of(Path(target.snapshot)))
    except Trouble as trouble:
        return f"what was created since cannot be counted: {trouble}"
    counted = ", ".join(f"{count} {_singular(kind) if count == 1 else kind}" for kind, count in kinds.most_common())
    return f"created since, and lost: {counted or 'nothing'}"


def _singular(resource: str) -> str:
    if " and " in resource:
        return " or ".join(map(_singular, resource.split(" and ")))
    if resource.endswith("ies"):
        return f"{resource.removesuffix('ies')}y"
    return resource.removesuffix("es") if resource.endswith("sses") else re.sub(r"(?<!s)s$", "", resource)
