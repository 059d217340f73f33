"""The restore of one volume: what it would do, and its stages. It leaves etcd, and all other applications, alone."""

from __future__ import annotations

import asyncio
from collections.abc import Collection
from dataclasses import dataclass, replace

from core.api.home.runs import SIMULATED
from core.cluster.etcd.restore_request import pending_restore
from core.engine.run import Stage
from core.engine.step import Graph, Loss, Report, Step
from core.environment.anonymous_volumes.finding import visible_volumes
from core.environment.applications.workload_contexts import workload_contexts
from core.environment.backups.importing import UnlockedExport
from core.environment.backups.volume_index import Volume
from core.environment.backups.volumes.credentials import RestoredCredentials, declared_users
from core.environment.backups.volumes.destination import find_destination
from core.environment.backups.volumes.pausing import Pause, user_names
from core.environment.backups.volumes.restore_request import (
    VolumeRestore,
    awaits_backup,
    forget_outdated,
    outdated_units,
    refuse_unfinished_volumes,
    unpacked_volumes,
)
from core.environment.backups.volumes.restore_steps import volume_restore_steps
from core.environment.context import EnvironmentContext
from core.environment.docker_hosts.steps import docker_context
from core.environment.machine_ownership import refuse_foreign_machines
from core.environment.order.other_runs import VOLUME_RULES
from core.environment.order.rule import ordered
from core.environment.steps.passwords import Passwords
from core.model.databases import database_of
from core.model.host_data import is_within
from core.model.phases import Phase
from core.model.ports.connections import Unit, deployment_unit
from core.support.errors import Refusal
from core.workloads.docker.steps import host_steps
from core.workloads.pods.steps import pod_steps

ACTION = "restore-volume"

_UPDATING = (Phase.SECRETS_AND_FILES, Phase.WORKLOAD, Phase.CONTAINER)


@dataclass(frozen=True, slots=True)
class OneVolume:
    """A checked restore of one volume into `target`, which `place` names, and which has these running `users`."""

    restore: VolumeRestore
    source: Volume
    place: str
    target: Volume
    users: list[str]
    losses: list[Loss]
    notes: list[str]
    warnings: list[str]

    @property
    def components(self) -> set[str]:
        """The components in which something is stopped or changed."""
        return {self.target.component, *(component for component, _ in self.restore.outdated)}


async def examine(context: EnvironmentContext, backup: UnlockedExport, source: Volume, place: str) -> OneVolume:
    """Check the restore of a backup's volume into "COMPONENT/CLAIM" of an observed environment; nothing is written.

    Raises:
        NotFound: there is no such place.
        Refusal: the restore is not possible now.
    """
    refuse_foreign_machines(context)
    _refuse_unfinished(context)
    destination = await find_destination(context, source, place, await asyncio.to_thread(backup.size_of, source.member))
    target = destination.volume
    await _refuse_anonymous_volumes(context, target)
    restore = VolumeRestore(backup, {target: source.member})
    credentials = await asyncio.to_thread(RestoredCredentials, context, restore)
    restore = replace(restore, outdated=credentials.changed_units())
    loss = Loss(target.loss_kind, target.path, f"what {target.own_title} holds now is lost, and no snapshot has it")
    losses = [loss] if destination.has_data or target in unpacked_volumes(context.store, context.name) else []
    losses += credentials.losses
    users = await user_names(context, target)
    stopping = f"stopped while the data is exchanged: {', '.join(users)}" if users else "nothing uses it now"
    notes = [_origin(context, backup, source, target), stopping, *_restarting(context, restore)]
    warnings = [*(note for note in backup.notes if note.startswith(f"{source.title} ")), *credentials.warnings]
    return OneVolume(restore, source, place, target, users, losses, notes, warnings)


def _refuse_unfinished(context: EnvironmentContext) -> None:
    """An interrupted restore of volumes alone is no obstacle: the run finishes it first."""
    if awaits_backup(context.store, context.name):
        refuse_unfinished_volumes(context)
    if any(map(pending_restore, context.clusters.values())):
        fix = f"`gondolier deploy {context.name}` finishes it"
        raise Refusal("a restore of etcd was interrupted", where=context.name, fix=fix)


async def _refuse_anonymous_volumes(context: EnvironmentContext, target: Volume) -> None:
    """One would hide the restored data from the volume's user, or be deleted with its container."""
    users = {deployment_unit(*user)[1] or user[0].name for user in declared_users(context.environment, target)}
    for volume in await visible_volumes(context):
        is_inside = volume.destination is not None and is_within(str(volume.destination.place), target.directory)
        is_restarted = volume.owner in users and not target.on_docker_host
        if volume.component == target.component and (is_inside or is_restarted):
            raise Refusal(f"{volume.name}: {volume.obstacle}", where=target.title, fix="then restore it")


def _origin(context: EnvironmentContext, backup: UnlockedExport, source: Volume, target: Volume) -> str:
    if (backup.environment, source.path) == (context.name, target.path):
        return f"{target.title} on {target.machine} gets the data that it has in the backup"
    return f"{target.title} on {target.machine} gets the data of {source.title} of {backup.environment}"


def _restarting(context: EnvironmentContext, restore: VolumeRestore) -> list[str]:
    units = sorted({*restore.outdated, *outdated_units(context.store, context.name)})
    names = ", ".join(f"container {component}/{name}" if name else f"pod {component}" for component, name in units)
    return [f"restarted with the generated credentials of that data: {names}"] if names else []


def one_volume_stages(context: EnvironmentContext, checked: OneVolume) -> list[Stage]:
    """Finish an interrupted restore, restore the volume, and then update those who share its credentials."""
    volumes = [checked.target, *unpacked_volumes(context.store, context.name)]

    async def finish_interrupted(report: Report) -> Graph:
        if interrupted := unpacked_volumes(context.store, context.name):
            report(f"first, the interrupted restore of {', '.join(each.title for each in interrupted)} is finished")
        return volume_graph(context, interrupted, None)

    async def restore(report: Report) -> Graph:
        # Under the lock: another run may have moved the volume, or given it data.
        present = await examine(context, checked.restore.backup, checked.source, checked.place)
        if present.target != checked.target or len(present.losses) > len(checked.losses):
            raise Refusal(f"{checked.target.title} has changed since it was checked", fix="restore it again")
        for text in [SIMULATED] * context.cloud.simulated + present.notes:
            report(text)
        for text in (*(f"lost: {loss.name}: {loss.text}" for loss in present.losses), *present.warnings):
            report(text, "warning")
        return volume_graph(context, [present.target], present)

    async def set_passwords(report: Report) -> Graph:
        return Graph.of(_passwords(context, volumes).database_steps())

    async def update_others(report: Report) -> Graph:
        units = outdated_units(context.store, context.name)
        return ordered(context, _application_steps(context, units, units), VOLUME_RULES)

    async def give_passwords(report: Report) -> Graph:
        return Graph.of(_passwords(context, volumes).client_steps())

    async def finish(report: Report) -> Graph:
        forget_outdated(context.store, context.name)
        return Graph.of(())

    return [finish_interrupted, restore, set_passwords, update_others, give_passwords, finish]


def volume_graph(context: EnvironmentContext, volumes: Collection[Volume], new: OneVolume | None) -> Graph:
    """The steps of the volumes and their users. Only a `new` restore waits for these, since it may be their cure."""
    users = {deployment_unit(*user) for volume in volumes for user in declared_users(context.environment, volume)}
    outdated = users & {*outdated_units(context.store, context.name), *(new.restore.outdated if new else ())}
    pause = Pause(context, outdated)
    steps = volume_restore_steps(context, new.restore if new else None, pause)
    # A pod's own wait compares it with the document, which only an updated one must match; the pause waits for all.
    awaited = {unit for unit in users if new and (unit in outdated or f"container {unit[1]}" in new.users)}
    passwords = _passwords(context, volumes)
    steps += passwords.around(_application_steps(context, outdated, awaited))
    steps += [passwords.while_waiting(pause.waiting_step(new.target))] if new and not new.target.on_docker_host else []
    return ordered(context, steps, VOLUME_RULES)


def _passwords(context: EnvironmentContext, volumes: Collection[Volume]) -> Passwords:
    """Those of the databases that have their data in these volumes."""
    users = (user for volume in volumes for user in declared_users(context.environment, volume, writing=True))
    return Passwords(context, {deployment_unit(*user) for user in users if database_of(user[1])})


def _application_steps(context: EnvironmentContext, updated: Collection[Unit], awaited: Collection[Unit]) -> list[Step]:
    """Those steps of a deployment that give pods and containers their variables, and that wait for them."""

    def is_wanted(step: Step) -> bool:
        unit = step.component, step.id.split("/")[1] if step.component in context.hosts else ""
        return unit in updated if step.phase in _UPDATING else unit in awaited and step.phase is Phase.APPLICATION_READY

    steps = [step for workloads in workload_contexts(context) for step in pod_steps(workloads)]
    steps += [step for host in context.hosts.values() for step in host_steps(docker_context(context, host))]
    return list(filter(is_wanted, steps))
