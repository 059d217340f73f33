"""The volumes that start empty after a restore or a recovery, because neither a file nor a machine has their data."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from core.cluster.context import ClusterContext
from core.cluster.volumes.copies import EMPTY_START
from core.cluster.volumes.host_paths import host_data_paths, may_run_applications
from core.cluster.volumes.local import ROOTS
from core.engine.consent import unique_losses
from core.engine.step import Loss
from core.environment.backups.known_data import declared_data, present_data
from core.environment.backups.restore_source import RestoreSource
from core.environment.backups.volume_index import Volume, contents_of, host_path_volume, saved_volumes
from core.environment.backups.volumes.restore_request import copies_of, target_volumes
from core.environment.context import EnvironmentContext
from core.environment.host_context import HostContext
from core.environment.restore.checks import RestoreTarget
from core.environment.restricted_deployment import is_usable
from core.machines.directory_trees import find_trees
from core.machines.host_paths import REMOTE, inspect_paths
from core.model.host_data import data_paths, declared_host_paths
from core.workloads.docker.engine import open_engine

_DOCKER = "/var/lib/docker"


async def empty_volume_losses(
    context: EnvironmentContext, source: RestoreSource, targets: Sequence[RestoreTarget]
) -> list[Loss]:
    """A loss for each such volume of an observed environment. A machine that is only silent keeps its data."""
    by_cluster, listed = {target.cluster: target for target in targets}, _listed(source)
    volumes: list[Volume] = []
    for name, cluster in context.clusters.items():
        volumes += await _empty_claims(context, cluster, by_cluster.get(name), listed.get(name))
    for host in context.hosts.values():
        volumes += await _missing_docker_volumes(context, host)
    for name in (*context.clusters, *context.hosts):
        paths = (
            [each for each in listed[name] if each.kind == "host-path"]
            if name in listed
            else _possible_paths(context, source, name)
        )
        volumes += [each for each in paths if await _is_empty_path(context, each)]
    restored = {(each.component, each.name) for each in await target_volumes(context, source.volumes)}
    saved = {(each.component, each.name) for each in saved_volumes(source.backup)} if source.backup else set()
    return [
        _loss(volume, is_saved=(volume.component, volume.name) in saved)
        for volume in volumes
        if (volume.component, volume.name) not in restored
    ]


def _loss(volume: Volume, *, is_saved: bool) -> Loss:
    in_file = "its data in the file is not restored" if is_saved else "the file does not have its data"
    return Loss(volume.loss_kind, volume.path, f"{volume.own_title} starts empty: {in_file}, and no machine has it")


async def recovery_losses(context: EnvironmentContext) -> list[Loss]:
    """The losses with the machines that a recovery creates again, in every component of an observed environment."""
    losses: list[Loss] = []
    for component in (*context.clusters, *context.hosts):
        if gone := [name for name in _application_machines(context, component) if _is_gone(context, name)]:
            losses += await _losses_with(context, component, gone)
    return losses


def _is_gone(context: EnvironmentContext, machine: str) -> bool:
    record = context.store.machines.get(context.name, machine)
    return record is not None and bool(record.cloud_id) and not is_usable(context.machines.get(machine))


async def _losses_with(context: EnvironmentContext, component: str, machines: Sequence[str]) -> list[Loss]:
    paths = _declared_paths(context, component, machines)
    if component in context.hosts:
        return list(map(_loss_with_machine, (*paths, *(each.volume for each in declared_data(context, component)))))
    cluster, (data, trouble) = context.clusters[component], await present_data(context, component)
    # A chart's host paths show only in its pods, or in the list of the last backup.
    of_pods = [] if trouble else await host_data_paths(cluster)
    paths += [host_path_volume(component, each, path, on_docker_host=False) for each in machines for path in of_pods]
    kinds = ("host-path",) if trouble else ("host-path", "claim")
    listed = (each.volume for each in data if each.volume.kind in kinds and each.volume.machine in machines)
    unknown = {"claims": "claim with its data", "host-paths": "host path of a chart" * bool(cluster.release_namespaces)}
    return unique_losses(map(_loss_with_machine, (*paths, *listed))) + [
        Loss(
            "unknown",
            f"{component}/{name}",
            f"any {what} on {', '.join(machines)} starts empty; only the run can name them",
        )
        for name, what in unknown.items()
        if trouble and what
    ]


def _loss_with_machine(volume: Volume) -> Loss:
    return Loss(volume.loss_kind, volume.path, f"{volume.own_title} starts empty: {volume.machine} is gone")


def _listed(source: RestoreSource) -> Mapping[str, list[Volume]]:
    """The data on the machines of each component at the time of the backup, if the file says."""
    if (contents := contents_of(source.backup) if source.backup else None) is None:
        return {}
    volumes = [each.volume for each in contents.data if each.volume.machine and each.obstacle != REMOTE]
    return {name: [each for each in volumes if each.component == name] for name in contents.components}


def _is_silent(context: EnvironmentContext, machine: str) -> bool:
    return is_usable(context.machines.get(machine)) and machine not in context.facts


async def _empty_claims(
    context: EnvironmentContext, cluster: ClusterContext, target: RestoreTarget | None, listed: Sequence[Volume] | None
) -> list[Volume]:
    if target is not None and listed is not None:
        return [each for each in listed if each.kind == "claim" and await _is_empty_claim(context, each)]
    names = target.label.local_volumes if target and target.label else None
    declared = [each.volume for each in declared_data(context, cluster.name)]
    claims = declared if names is None else [Volume("claim", cluster.name, name, "", "") for name in names]
    if not claims or await _has_no_volumes(context, cluster):
        return claims
    return await _empty_in_running_cluster(context, cluster, claims) if names else []


async def _empty_in_running_cluster(
    context: EnvironmentContext, cluster: ClusterContext, claims: Sequence[Volume]
) -> list[Volume]:
    """A snapshot names no directories, so the API has to tell; a volume that it no longer has was deleted."""
    data, trouble = await present_data(context, cluster.name)
    present = {each.volume.name: each.volume for each in data}
    deleted = [] if trouble else [claim for claim in claims if claim.name not in present]
    known = (present[claim.name] for claim in claims if claim.name in present and present[claim.name].machine)
    return [*deleted, *[claim for claim in known if await _is_empty_claim(context, claim)]]


async def _has_no_volumes(context: EnvironmentContext, cluster: ClusterContext) -> bool:
    for machine in (node.name for node in cluster.blueprint.layout.nodes):
        if _is_silent(context, machine):
            return False
        roots = await find_trees(await context.connections.get(machine), ROOTS) if machine in context.facts else {}
        if not all(root.empty for root in roots.values()):
            return False
    return True


async def _is_empty_claim(context: EnvironmentContext, claim: Volume) -> bool:
    """A directory outside of ours may be anything, and counts as lost only with its machine."""
    if claim.directory.rpartition("/")[0] not in ROOTS:
        return not is_usable(context.machines.get(claim.machine))
    # A directory that was never written to has lost nothing, unlike one that stands in for lost data.
    copies = (await copies_of(context, claim)).values()
    return not _is_silent(context, claim.machine) and all(tree.empty and tree.stamped == EMPTY_START for tree in copies)


async def _missing_docker_volumes(context: EnvironmentContext, host: HostContext) -> list[Volume]:
    volumes, machine = [each.volume for each in declared_data(context, host.component)], host.node.name
    if not volumes or _is_silent(context, machine):
        return []
    if machine not in context.facts or not await find_trees(await host.connect(host.node), [_DOCKER]):
        return volumes
    async with open_engine(await host.connect(host.node)) as engine:
        present = await engine.volume_names()
    return [volume for volume in volumes if volume.name not in present]


def _possible_paths(context: EnvironmentContext, source: RestoreSource, component: str) -> list[Volume]:
    """For a file that does not say what data there was: the declared paths that it lacks, on machines that are gone."""
    restored = {volume.directory for volume in source.volumes if volume.component == component}
    gone = [name for name in _application_machines(context, component) if not is_usable(context.machines.get(name))]
    return [each for each in _declared_paths(context, component, gone) if each.directory not in restored]


def _declared_paths(context: EnvironmentContext, component: str, machines: Sequence[str]) -> list[Volume]:
    return [
        host_path_volume(component, machine, path, on_docker_host=component in context.hosts)
        for machine in machines
        for path in data_paths(declared_host_paths(context.environment, component))
    ]


def _application_machines(context: EnvironmentContext, component: str) -> list[str]:
    if host := context.hosts.get(component):
        return [host.node.name]
    cluster = context.clusters[component]
    return [node.name for node in cluster.blueprint.layout.nodes if may_run_applications(cluster, node)]


async def _is_empty_path(context: EnvironmentContext, volume: Volume) -> bool:
    """If its machine has left, the application has gone on with the path of another one."""
    machines = _application_machines(context, volume.component)
    for machine in [volume.machine] if volume.machine in (*machines, *context.machines) else machines:
        if _is_silent(context, machine):
            return False
        if machine in context.facts:
            (inspected,) = await inspect_paths(await context.connections.get(machine), [volume.directory])
            if inspected.is_data:
                return False
    return True
