"""The steps that install the service which writes a machine's backups, or remove it with the field."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Sequence
from dataclasses import asdict, replace
from functools import partial

from core.agent.backups.settings import FOLDER, NAME, PROGRAMS, RESTIC, SETTINGS, BackupSettings, is_exempt
from core.cluster.spec.blueprint import secret_file, unit_file
from core.cluster.volumes.host_paths import host_data_paths
from core.engine.step import Change, Report, Step
from core.environment.access.cleanup import remove_backup_service
from core.environment.anonymous_volumes.finding import visible_volumes
from core.environment.backups.data_listing import anonymous_data
from core.environment.backups.rehearsals.declared import declared_applications
from core.environment.backups.scheduled.keeping import provide_passwords
from core.environment.backups.scheduled.repositories import backups_of, password_file, repository_of
from core.environment.backups.scheduled.savers import Site, nodes_with_data, savers, sites_of
from core.environment.backups.volume_index import Data, Volume, host_path_volume
from core.environment.context import EnvironmentContext, MachineOwner
from core.environment.host_context import HostContext
from core.machines.agent import service
from core.machines.state import Binary, DesiredState, Directory, Unit, stopped_units
from core.model.host_data import data_paths, declared_host_paths
from core.model.phases import Phase
from core.model.schema.duties import Backups
from core.providers.http_proxy import proxy_settings
from core.providers.machine_context import Node
from core.support.errors import Unknown

PACKAGES = ("ca-certificates",)
UNIT = f"{NAME}.service"

_FORMER_MODULES = f"{PROGRAMS}/core"
_WITHOUT = replace(stopped_units(UNIT), absent=(PROGRAMS, SETTINGS, FOLDER))


def service_steps(context: EnvironmentContext) -> list[Step]:
    """A step for each machine with data; none for a component that never had scheduled backups."""
    if context.declared.backups:
        return [_installation(context, site, node) for site, node in savers(context)]
    former = (site for site in sites_of(context) if password_file(context.keys, site.component).exists())
    return [_removal(site, node) for site in former for node in nodes_with_data(site)]


def service_state(
    context: EnvironmentContext, site: Site, node: Node, host_paths: Sequence[str], anonymous: Sequence[Data] = ()
) -> DesiredState:
    """The desired state of the service on a machine. Raises `Unknown` until its repository has a password."""
    if not password_file(context.keys, site.component).exists():
        raise Unknown(f"the password of the backups of {site.component}")
    owner = _owner(site)
    omitted = {each.volume.name: each.obstacle for each in anonymous if each.volume.machine == node.name}
    fields = asdict(replace(_settings(context, site, node, host_paths), anonymous=omitted))
    settings = secret_file(SETTINGS, f"{json.dumps(fields, indent=2)}\n".encode())
    unit = unit_file(UNIT, proxy=proxy_settings(owner.http_proxy, owner.no_proxy), **service("backups"))
    return DesiredState(
        packages=PACKAGES,
        directories=(Directory(FOLDER), Directory(PROGRAMS)),
        binaries=(Binary(RESTIC, *context.artifacts.table.independent("restic")),),
        files=(settings, unit),
        absent=(_FORMER_MODULES,),
        units=(Unit(UNIT, reads=(settings.path, unit.path)),),
    )


def _owner(site: Site) -> MachineOwner:
    return site.host if isinstance(site, HostContext) else site.blueprint.cluster


def _settings(context: EnvironmentContext, site: Site, node: Node, host_paths: Sequence[str]) -> BackupSettings:
    backups, is_host = backups_of(context.declared), isinstance(site, HostContext)
    volumes = [host_path_volume(site.component, node.name, path, on_docker_host=is_host) for path in host_paths]
    return BackupSettings(
        environment=context.name,
        identity=context.store.environments.require(context.name).id,
        component=site.component,
        machine=node.name,
        role=node.role if node.role in ("control-plane", "docker-host") else "node",
        repository=repository_of(context.declared, site.component, context.keys),
        schedule=backups.schedule,
        keep=backups.keep,
        days=backups.days,
        rehearse=backups.rehearse or "",
        host_paths={volume.name: volume.directory for volume in volumes},
        exemptions=_exemptions(context, volumes),
        claims=_docker_volumes(site),
        machines=tuple(other.name for other in nodes_with_data(site)),
        applications=declared_applications(site.host) if backups.rehearse and isinstance(site, HostContext) else None,
    )


def _docker_volumes(site: Site) -> tuple[str, ...]:
    applications = site.host.applications if isinstance(site, HostContext) else ()
    return tuple(sorted({claim for application in applications for claim in application.claims}))


async def _host_paths(context: EnvironmentContext, site: Site) -> list[str]:
    if isinstance(site, HostContext):
        return data_paths(declared_host_paths(context.environment, site.component))
    return await host_data_paths(site)


def _installation(context: EnvironmentContext, site: Site, node: Node) -> Step:
    paths, anonymous = list[str](), list[Data]()

    async def probe() -> Sequence[Change]:
        paths[:] = await _host_paths(context, site)
        if context.has_anonymous_volumes:
            anonymous[:] = anonymous_data(
                each for each in await visible_volumes(context) if each.component == site.component
            )
        return await step.probe()

    async def apply(changes: Sequence[Change], report: Report) -> None:
        await asyncio.to_thread(provide_passwords, context.store, context.declared)
        await step.apply(changes, report)

    title = f"backups from {node.name} {_describe(backups_of(context.declared))}"
    step = site.state_step(
        Phase.BACKUP_AGENT, title, node, partial(service_state, context, site, node, paths, anonymous), deadline=600
    )
    return replace(step, probe=probe, apply=apply)


def _describe(backups: Backups) -> str:
    return f"to {backups.bucket}, at `{backups.schedule}` UTC"


def _removal(site: Site, node: Node) -> Step:
    async def apply(changes: Sequence[Change], report: Report) -> None:
        await remove_backup_service(await site.connect(node))
        report(f"{node.name} writes no more backups; the bucket keeps those that it has")

    step = site.state_step(Phase.BACKUP_AGENT, f"end the scheduled backups of {node.name}", node, lambda: _WITHOUT)
    return replace(step, apply=apply)


def _exemptions(context: EnvironmentContext, host_paths: Sequence[Volume]) -> tuple[str, ...]:
    """A Docker host knows its host paths by names without the machine."""
    declared = context.declared.backup_exemptions
    return (*declared, *(f"{each.component}/{each.name}" for each in host_paths if is_exempt(each.path, declared)))
