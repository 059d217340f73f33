"""Finds the anonymous volumes of a Docker host's containers."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any

from core.environment.anonymous_volumes.records import (
    AnonymousVolume,
    MigrationTarget,
    advice_for,
    is_anonymous,
    is_expendable,
    with_contents,
    within_mount,
)
from core.environment.host_context import HostContext
from core.machines.ssh.connection import Connection
from core.machines.subdirectories import Subdirectory
from core.model.host_data import plain_path
from core.model.images.coverage import NestedVolume, enclosing, persistent_place
from core.model.schema.container import Application, ClaimVolume
from core.workloads.docker.engine import Container, Engine, open_engine
from core.workloads.docker.image_volumes import subdirectory_of
from core.workloads.docker.labels import APPLICATION, Owner
from core.workloads.docker.volumes import local_directory


async def find_on_host(host: HostContext, connection: Connection) -> list[AnonymousVolume]:
    """Those of the host's applications on a machine. Raises `Trouble` if its engine does not answer."""
    async with open_engine(connection) as engine:
        containers = await engine.containers(Owner(host.environment, host.component), aside=True)
        suspects = (each for each in containers if any(is_anonymous(f"/volumes/{name}") for name in each.volumes))
        by_container = await asyncio.gather(*(_of_container(host, engine, container) for container in suspects))
    return await with_contents(connection, [volume for volumes in by_container for volume in volumes])


async def _of_container(host: HostContext, engine: Engine, container: Container) -> list[AnonymousVolume]:
    details, name = await engine.find_container(container.name), container.labels.get(APPLICATION, "")
    if details is None:
        return []
    application = next((each for each in host.host.applications if each.name == name), None)
    volumes = []
    for mount in _undeclared(details):
        if is_expendable(application, path := mount["Destination"]):
            continue
        volume = AnonymousVolume(host.component, engine.where, name, name, container.id, path, mount["Source"])
        destination = await _mounted(engine, details["Mounts"], path) or await _declared(engine, application, volume)
        volume = replace(volume, destination=destination, advice=advice_for(host.component, application, path))
        volumes.append(volume.unmovable(f"copy it out of {container.name} first") if container.aside else volume)
    return volumes


def _undeclared(details: Mapping[str, Any]) -> list[Mapping[str, Any]]:
    """A temporary volume is anonymous too, but the container was created with it."""
    temporary = {
        plain_path(each["Target"]) for each in details["HostConfig"].get("Mounts") or () if not each.get("Source")
    }
    anonymous = [mount for mount in details["Mounts"] if is_anonymous(mount["Source"])]
    declared = [mount["Destination"] for mount in details["Mounts"] if mount not in anonymous]
    return [mount for mount in anonymous if enclosing(mount["Destination"], [*declared, *temporary]) not in temporary]


async def _mounted(engine: Engine, mounts: Sequence[Mapping[str, Any]], path: str) -> MigrationTarget | None:
    """The place in the claim or host path that the container has around a path."""
    named = {mount["Destination"]: mount for mount in mounts if not is_anonymous(mount["Source"])}
    mount = named.get(enclosing(path, named) or "")
    if mount is None or not mount["RW"]:
        return None
    volume = await engine.volume(mount["Name"]) if mount["Type"] == "volume" else None
    source = local_directory(volume) if volume else mount["Source"]
    return within_mount(path, mount["Destination"], source) if source else None


async def _declared(engine: Engine, application: Application | None, volume: AnonymousVolume) -> MigrationTarget | None:
    """The place in a volume that the document has, and the container has not."""
    if not (nested := application and persistent_place(application, volume.path)):
        return None
    place = await subdirectory_of(engine, nested) or await _in_new_volume(engine, nested, volume.directory)
    return MigrationTarget(place, nested.parent, nested) if place else None


async def _in_new_volume(engine: Engine, nested: NestedVolume, neighbour: str) -> Subdirectory | None:
    """All local volumes are side by side, as `volumes/NAME/_data` (moby, volume/local/local.go)."""
    if not isinstance(nested.volume, ClaimVolume) or await engine.volume(nested.volume.claim):
        return None
    return Subdirectory(f"{neighbour.rsplit('/', 2)[0]}/{nested.volume.claim}/_data", nested.subdirectory)
