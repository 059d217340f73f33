"""What is lost with a cluster or a Docker host that has left the document."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager, suppress
from dataclasses import replace

from core.cluster.volumes.host_paths import host_path_loss
from core.engine.step import Change, Loss, Report, Step, component_step
from core.environment.backups.data_listing import list_data
from core.environment.context import EnvironmentContext
from core.environment.docker_hosts.volume_handover import volumes_by_new_owner
from core.kube.client import paths
from core.model.environment import Environment
from core.model.host_data import declared_host_paths
from core.model.phases import Phase
from core.model.schema.declaration import declared_machines
from core.store.documents import parse_stored
from core.support.errors import Trouble, Unknown
from core.workloads.docker.engine import open_engine

_LIST_TIMEOUT = 15.0
"""Seconds to wait for the list of a component's claims or volumes."""


def removal_gate(context: EnvironmentContext, component: str) -> Step:
    """The step that carries a component's losses. It changes nothing, but each machine's release requires it."""
    records = context.store.machines.list(context.name, component)
    is_host = any(record.role == "docker-host" for record in records)
    subject = f"{'Docker host' if is_host else 'cluster'} {component}"
    passed = not records

    async def probe() -> Sequence[Change]:
        return [] if passed else [Change("delete", subject)]

    async def apply(changes: Sequence[Change], report: Report) -> None:
        nonlocal passed
        passed = True

    async def losses() -> Sequence[Loss]:
        own = await (_host_losses if is_host else _cluster_losses)(context, component)
        return [*own, *await _host_path_losses(context, component)]

    return replace(component_step(component, Phase.CONFIRM_REMOVAL, f"remove {subject}", probe, apply), losses=losses)


async def _cluster_losses(context: EnvironmentContext, name: str) -> list[Loss]:
    text = f"cluster {name} is no longer in the document: it is removed with everything in it"
    try:
        claims = await _claims(context, name)
    except (Trouble, OSError, Unknown) as trouble:
        return [Loss("cluster", name, f"{text}; its claims cannot be listed: {str(trouble) or 'no answer'}")]
    parts = (Loss("claim", f"{name}/{claim}", f"claim {claim} is lost with its cluster") for claim in claims)
    return [Loss("cluster", name, text), *parts]


async def _host_losses(context: EnvironmentContext, name: str) -> list[Loss]:
    text = f"Docker host {name} is no longer in the document: it is removed with its containers"
    if context.cloud.keeps_machines:
        return [Loss("host", name, f"{text}; named volumes stay on the inventory's machine")]
    try:
        volumes = await _volumes(context, name)
    except (Trouble, OSError, Unknown) as trouble:
        return [Loss("host", name, f"{text}; its volumes cannot be listed: {str(trouble) or 'no answer'}")]
    moving = {volume for inherited in volumes_by_new_owner(context, name).values() for volume in inherited}
    lost = (volume for volume in volumes if volume not in moving)
    parts = (Loss("volume", f"{name}/{volume}", f"volume {volume} is lost with its host") for volume in lost)
    return [Loss("host", name, text), *parts]


async def _host_path_losses(context: EnvironmentContext, component: str) -> list[Loss]:
    """Those that can be listed; the loss of the whole component covers the others."""
    with suppress(Trouble, OSError, Unknown):
        async with _as_deployed(context, component) as former:
            listed = (
                (await list_data(former, component)).data if declared_host_paths(former.environment, component) else ()
            )
        volumes = (each.volume for each in listed if each.volume.kind == "host-path")
        fate = "stays on the inventory's machine" if context.cloud.keeps_machines else "is lost with its machine"
        return [host_path_loss(component, volume.machine, volume.directory, fate) for volume in volumes]
    return []


async def _claims(context: EnvironmentContext, cluster: str) -> list[str]:
    """The cluster's claims, as "namespace/name"."""
    async with _as_deployed(context, cluster) as former:
        claims = await (await former.api(cluster)()).list(paths.collection("v1", "persistentvolumeclaims"), dict)
    return sorted(f"{claim['metadata']['namespace']}/{claim['metadata']['name']}" for claim in claims)


async def _volumes(context: EnvironmentContext, name: str) -> list[str]:
    async with _as_deployed(context, name) as former:
        host = former.hosts[name]
        async with open_engine(await host.connect(host.node)) as engine:
            return await engine.volume_names()


@asynccontextmanager
async def _as_deployed(context: EnvironmentContext, component: str) -> AsyncIterator[EnvironmentContext]:
    """The environment as it was when it had the component, for one short query."""
    former = EnvironmentContext(context.store, last_declaration(context, component), removing=True)
    try:
        async with asyncio.timeout(_LIST_TIMEOUT):
            await former.find_machines()
            former.load_components()
            yield former
    finally:
        await former.close()


def last_declaration(context: EnvironmentContext, component: str) -> Environment:
    """The environment as it was last deployed with a cluster or Docker host. Raises `Trouble` if it never was."""
    if document := last_document(context, component):
        return parse_stored(document, context.name)
    raise Trouble("no deployed document declares it")


def last_document(context: EnvironmentContext, component: str) -> str:
    """The newest deployed document with a cluster or Docker host; empty if there is none that can be read."""
    for deployment in context.store.deployments.list(context.name):
        with suppress(Trouble):
            declared = parse_stored(deployment.document, context.name)
            if component in declared_machines(declared):
                return deployment.document
    return ""
