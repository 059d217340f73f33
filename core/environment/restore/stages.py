"""The stages of a restore and of a recovery. They write, so they need the environment's lock."""

from __future__ import annotations

from collections.abc import Sequence

from core.api.home.runs import SIMULATED
from core.cluster.context import ETCD_STARTED, ClusterContext
from core.cluster.encryption.reencryption import reencryption_step
from core.cluster.etcd.quorum_recovery import recovery_snapshot
from core.cluster.etcd.restore_request import Restore, new_restore, pending_restore, request_restore
from core.cluster.etcd.snapshots import revision_of, take_snapshot
from core.cluster.spec.keyring import Keyring
from core.engine.run import Stage
from core.engine.step import Graph, Report
from core.environment.backups.restore_source import RestoreSource
from core.environment.backups.volumes.restore_request import VolumeRestore, plan_volume_restore, record_volume_restore
from core.environment.context import EnvironmentContext
from core.environment.data_migration.guarding import guarded
from core.environment.machine_ownership import adopt_encryption_keys, raise_import_count
from core.environment.plan.graph import deployment_graph
from core.environment.restore.checks import RestoreTarget
from core.environment.restore.machines import give_up
from core.support.errors import Trouble


async def prepare_restores(
    context: EnvironmentContext, source: RestoreSource, targets: Sequence[RestoreTarget], report: Report
) -> dict[str, Restore]:
    """Save the current state, and copy snapshots and their keys to the home; returns the restores by cluster.

    All this only adds, and changes nothing in a cluster.
    """
    await _observe(context, report)
    restores = {}
    for target in targets:
        cluster = context.clusters[target.cluster]
        snapshot = source.keep(context.store, target.snapshot)
        await _save_current_state(cluster, report, with_volumes=bool(source.volumes))
        _keyring(cluster).borrow(target.needs.keys)
        restores[target.cluster] = await new_restore(cluster, snapshot)
    return restores


def restore_stages(context: EnvironmentContext, source: RestoreSource, targets: Sequence[RestoreTarget]) -> list[Stage]:
    """Restore the snapshots, with their keys beside the current ones until the Secrets are re-encrypted."""

    async def start_restore(report: Report) -> Graph:
        restores, volumes = (
            await prepare_restores(context, source, targets, report),
            await plan_volume_restore(context, source),
        )
        with context.store.transaction():
            for name, restore in restores.items():
                request_restore(context.clusters[name], restore)
            record_volume_restore(context, volumes)
        await give_up(context)
        return await deployment_graph(context, volumes)

    return [start_restore, *_final_stages(context, [target.cluster for target in targets])]


def requested_restore_stages(
    context: EnvironmentContext, names: Sequence[str], volumes: VolumeRestore | None
) -> list[Stage]:
    """The stages for clusters whose restores are already requested."""

    async def start_restore(report: Report) -> Graph:
        await give_up(context)
        return await deployment_graph(context, volumes)

    return [start_restore, *_final_stages(context, names)]


def recovery_stages(context: EnvironmentContext, name: str) -> list[Stage]:
    """Start a cluster's etcd again from the member with the latest state."""

    async def start_recovery(report: Report) -> Graph:
        await _observe(context, report)
        snapshot, member = await recovery_snapshot(context.clusters[name], report)
        report(f"etcd of {name} restarts from the state of {member}, revision {revision_of(snapshot)}")
        request_restore(context.clusters[name], await new_restore(context.clusters[name], snapshot))
        return await deployment_graph(context)

    return [start_recovery, *_final_stages(context, [name])]


async def _observe(context: EnvironmentContext, report: Report) -> None:
    if context.cloud.simulated:
        report(SIMULATED)
    await context.observe()
    raise_import_count(context)
    await adopt_encryption_keys(context, report)


async def _save_current_state(cluster: ClusterContext, report: Report, *, with_volumes: bool) -> None:
    """Take a snapshot that undoes the restore; failure is only a warning, as a broken etcd may be the reason."""
    if not (cluster.boot_ids and cluster.store.values.get(cluster.environment, cluster.name, ETCD_STARTED)):
        return
    if pending_restore(cluster):
        return
    try:
        snapshot = await take_snapshot(cluster, report)
    except Trouble as trouble:
        report(f"no snapshot of the present state of {cluster.name}: {trouble}", "warning")
    else:
        report(f"`gondolier restore {snapshot}` undoes this restore{', except in volumes' if with_volumes else ''}")


def _final_stages(context: EnvironmentContext, names: Sequence[str]) -> list[Stage]:
    """Re-encrypt the Secrets with the active key, remove the borrowed keys, and give pods the data in their claims."""

    def borrowers() -> list[ClusterContext]:
        return [context.clusters[name] for name in names if _keyring(context.clusters[name]).borrowed]

    async def reencrypt(report: Report) -> Graph:
        return Graph.of(map(reencryption_step, borrowers()))

    async def drop_borrowed_keys(report: Report) -> Graph:
        keyrings = [_keyring(cluster) for cluster in borrowers()]
        for keyring in keyrings:
            keyring.configure(keyring.active)
        return await deployment_graph(context) if keyrings else Graph.of(())

    async def mount_claims(report: Report) -> Graph:
        """A snapshot may have a workload from before the move of its data into its claim."""
        return await guarded(context, Graph.of(()), moves_all=True, loses_none=True)

    return [reencrypt, drop_borrowed_keys, mount_claims]


def _keyring(cluster: ClusterContext) -> Keyring:
    return Keyring(cluster.blueprint.pki.directory)
