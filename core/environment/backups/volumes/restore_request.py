"""The request to restore a backup's volumes: where each one goes, what that loses, and its stored state."""

from __future__ import annotations

import shlex
from collections.abc import Collection, Mapping, Sequence
from dataclasses import asdict, dataclass, replace

from core.cluster.etcd.restore_request import pending_restore
from core.engine.step import Loss
from core.environment.backups.importing import UnlockedExport
from core.environment.backups.restore_source import RestoreSource
from core.environment.backups.volume_index import Volume
from core.environment.context import EnvironmentContext
from core.environment.restricted_deployment import is_usable
from core.machines.directory_trees import Tree, find_trees
from core.model.ports.connections import Unit
from core.store.store import Store
from core.support.errors import Refusal

_UNPACKED, _AWAITED = "volumes-unpacked", "volumes-awaited"
"""Keys in the store: the volumes that are unpacked on their machines, which any later run swaps in; and the backup
whose volumes new machines must get before anything starts on them.
"""
_OUTDATED = "credentials-outdated"
"""Key in the store: the pods and containers that may still run without the credentials of a restored volume."""


@dataclass(frozen=True, slots=True)
class VolumeRestore:
    """`members` maps each volume, on the machine that gets it, to its archive in the backup.

    A restore without etcd names the pods and containers that become `outdated`, because their credentials change.
    """

    backup: UnlockedExport
    members: Mapping[Volume, str]
    outdated: Collection[Unit] = ()


async def plan_volume_restore(context: EnvironmentContext, source: RestoreSource) -> VolumeRestore | None:
    """The volumes to restore into the observed environment; None if none belongs to its components."""
    members = {target: volume.member for volume, target in (await target_volumes(context, source.volumes)).items()}
    return VolumeRestore(source.backup, members) if source.backup and members else None


def _candidate_machines(context: EnvironmentContext, volume: Volume) -> list[str]:
    """The machines that could get a volume, workers first."""
    if volume.on_docker_host:
        host = context.hosts.get(volume.component)
        return [host.node.name] if host else []
    nodes = cluster.blueprint.layout.nodes if (cluster := context.clusters.get(volume.component)) else ()
    return [node.name for node in sorted(nodes, key=lambda node: not node.runs_pods)]


async def target_volumes(context: EnvironmentContext, volumes: Sequence[Volume]) -> dict[Volume, Volume]:
    """Each volume on the machine that the snapshot names; if that has left, on the one that has the volume now.

    The same host path of two nodes is never merged, so one may find no machine.
    """
    targets = {volume: volume for volume in volumes if volume.machine in _candidate_machines(context, volume)}
    for volume in [volume for volume in volumes if volume not in targets]:
        taken = {other.machine for other in targets.values() if other.directory == volume.directory}
        machines = (*await _holders(context, volume), *_candidate_machines(context, volume))
        if machine := next((name for name in machines if name not in taken), ""):
            targets[volume] = replace(volume, machine=machine)
    return {volume: targets[volume] for volume in volumes if volume in targets}


async def copies_of(context: EnvironmentContext, volume: Volume) -> dict[str, Tree]:
    """The volume's directory on each machine that answered and has it."""
    copies: dict[str, Tree] = {}
    for machine in filter(context.facts.__contains__, _candidate_machines(context, volume)):
        trees = await find_trees(await context.connections.get(machine), [volume.directory])
        copies |= {machine: trees[volume.directory]} if trees else {}
    return copies


async def _holders(context: EnvironmentContext, volume: Volume) -> list[str]:
    return [machine for machine, tree in (await copies_of(context, volume)).items() if not tree.empty]


async def volume_losses(context: EnvironmentContext, source: RestoreSource) -> list[Loss]:
    """The current data of the volumes to restore; a machine that does not answer may have some."""
    unreachable = {name for name, machine in context.machines.items() if is_usable(machine)} - context.facts.keys()

    async def has_data(volume: Volume) -> bool:
        machines = {*unreachable.intersection(_candidate_machines(context, volume)), *await _holders(context, volume)}
        return volume.machine in machines if volume.kind == "host-path" else bool(machines)

    return [
        Loss(volume.loss_kind, volume.path, f"what was written to {volume.own_title} since the backup is lost")
        for volume in (await target_volumes(context, source.volumes)).values()
        if await has_data(volume)
    ]


def volume_notes(source: RestoreSource, context: EnvironmentContext | None = None) -> list[str]:
    """A note for each volume to restore; for all of them if there is no environment yet."""
    restored = [volume for volume in source.volumes if context is None or not _obstacle(context, source, volume)]
    return [f"{volume.title} gets the data that it has in the backup" for volume in restored]


def omitted_volumes(source: RestoreSource, context: EnvironmentContext) -> list[str]:
    """Warnings about the volumes that cannot be restored."""
    obstacles = {volume: _obstacle(context, source, volume) for volume in source.volumes}
    return [f"{volume.title} is not restored: {obstacle}" for volume, obstacle in obstacles.items() if obstacle]


def _obstacle(context: EnvironmentContext, source: RestoreSource, volume: Volume) -> str:
    """Why `target_volumes` finds no machine for a volume; empty if it does."""
    if not (machines := _candidate_machines(context, volume)):
        return f"the deployed document has no {volume.component}"
    same = [each for each in source.volumes if (each.component, each.directory) == (volume.component, volume.directory)]
    staying_first = sorted(same, key=lambda each: each.machine not in machines)
    return (
        "its machine has left, and each of the others gets its own" if volume in staying_first[len(machines) :] else ""
    )


def record_volume_restore(context: EnvironmentContext, restore: VolumeRestore | None) -> None:
    """Record a restore once etcd's is requested, unless giving up would still leave everything unchanged."""
    store, name = context.store, context.name
    if restore is None:
        store.values.delete(name, "", _AWAITED)
    elif _is_irreversible(context, restore):
        record_unpacked(store, name, ())
        store.values.set(name, "", _AWAITED, str(restore.backup.file.absolute()))


def _is_irreversible(context: EnvironmentContext, restore: VolumeRestore) -> bool:
    etcd_restores = filter(None, map(pending_restore, context.clusters.values()))
    return (
        bool(unpacked_volumes(context.store, context.name) or awaits_backup(context.store, context.name))
        or any(etcd_restore.begun for etcd_restore in etcd_restores)
        or not all(is_usable(context.machines.get(volume.machine)) for volume in restore.members)
    )


def record_unpacked(store: Store, environment: str, volumes: Sequence[Volume]) -> None:
    """Have every later run continue with these volumes, without the backup; an empty list ends the restore."""
    with store.transaction():
        store.values.delete(environment, "", _AWAITED)
        if volumes:
            store.values.set(environment, "", _UNPACKED, [asdict(volume) for volume in volumes])
        else:
            store.values.delete(environment, "", _UNPACKED)


def unpacked_volumes(store: Store, environment: str) -> list[Volume]:
    """The volumes of a restore that is to be finished."""
    return [Volume(**fields) for fields in store.values.get(environment, "", _UNPACKED, [])]


def outdated_units(store: Store, environment: str) -> set[Unit]:
    """The pods and containers that are yet to get the credentials of a restored volume."""
    return {(component, name) for component, name in store.values.get(environment, "", _OUTDATED, [])}


def record_outdated(store: Store, environment: str, units: Collection[Unit]) -> None:
    if units:
        store.values.set(environment, "", _OUTDATED, sorted({*outdated_units(store, environment), *units}))


def forget_outdated(store: Store, environment: str) -> None:
    """For a run that has updated them, and for a deployment, which updates every application."""
    store.values.delete(environment, "", _OUTDATED)


def awaits_backup(store: Store, environment: str) -> bool:
    """Whether a restore is yet to unpack volumes from its backup."""
    return bool(store.values.get(environment, "", _AWAITED))


def refuse_unfinished_volumes(context: EnvironmentContext, *, saving: bool = False) -> None:
    """Raises `Refusal` if a run, or a backup that is `saving` volumes, would lack an interrupted restore's data."""
    name = context.name
    if context.as_installed and context.as_installed.rebuild:
        return
    if file := context.store.values.get(name, "", _AWAITED):
        message = "a restore was interrupted before its volumes were on the machines, so they would start empty"
        raise Refusal(message, where=name, fix=f"run `gondolier restore {shlex.quote(file)}` again")
    if (saving or context.as_installed) and unpacked_volumes(context.store, name):
        raise Refusal("a restore of volumes was interrupted", where=name, fix=f"`gondolier deploy {name}` finishes it")
