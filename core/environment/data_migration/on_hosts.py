"""Moves a container's data into its volumes, and creates the same version again with mounts for it.

The old container goes only after the copy, so a run that is killed loses nothing.
"""

from __future__ import annotations

import io
import tarfile
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from http import HTTPStatus
from typing import Any

from core.engine.step import Report
from core.environment.data_migration.copying import Move, await_ready, copy_data, require_room
from core.model.schema.container import ClaimVolume
from core.workloads.docker import labels
from core.workloads.docker.context import DockerHostContext
from core.workloads.docker.engine import Engine
from core.workloads.docker.readiness import unready_reason


async def move_on_host(context: DockerHostContext, moves: Sequence[Move], report: Report) -> None:
    """Move these volumes of one container; one that was stopped stays so."""
    connection, name = await context.connect(), moves[0][0].application
    async with context.engine() as engine:
        details = await engine.find_container(name)
        if details is None or details["Id"] != moves[0][0].container:
            return
        await _create_claims(context, engine, moves)
        await require_room(connection, moves)
        await engine.stop(details["Id"], name)
        report(f"container {name} stopped while its data is moved")
        for move in moves:
            await copy_data(connection, move, report)
        await _recreate(context, engine, details, moves)
    if details["State"]["Running"]:
        await await_ready(f"container {name}", lambda: _is_ready(context, name), report)


async def _create_claims(context: DockerHostContext, engine: Engine, moves: Sequence[Move]) -> None:
    for declared in (destination.declared for _, destination in moves):
        if declared and isinstance(declared.volume, ClaimVolume) and not await engine.volume(declared.volume.claim):
            await engine.create_volume(declared.volume.claim, context.owner)


async def _recreate(
    context: DockerHostContext, engine: Engine, details: Mapping[str, Any], moves: Sequence[Move]
) -> None:
    name = moves[0][0].application
    paths = [
        path for application in context.host.applications if application.name == name for path in application.files
    ]
    files = await _files_of(engine, details, paths)
    await engine.remove(details["Id"], name)
    container = await engine.create(name, _configuration(details, moves))
    await engine.put_files(container, name, files)
    if details["State"]["Running"]:
        await engine.start(container, name)


def _configuration(details: Mapping[str, Any], moves: Sequence[Move]) -> dict[str, Any]:
    """The request that creates a container like this one; the document may have another version by now."""
    binds = [*(details["HostConfig"].get("Binds") or ()), *(f"{to.place}:{volume.path}" for volume, to in moves)]
    address = details["NetworkSettings"]["Networks"][labels.NETWORK]["IPAMConfig"]
    endpoint = {"IPAMConfig": address, "Aliases": [moves[0][0].application]}
    return dict(details["Config"]) | {
        "HostConfig": details["HostConfig"] | {"Binds": binds},
        "NetworkingConfig": {"EndpointsConfig": {labels.NETWORK: endpoint}},
    }


async def _files_of(engine: Engine, details: Mapping[str, Any], paths: Iterable[str]) -> bytes:
    """An archive with the files that a container has at these paths, and with the modes of its temporary volumes."""
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w") as archive:
        for mount in (details["HostConfig"].get("Mounts") or ()) if details["Config"].get("User") else ():
            if not mount.get("Source"):
                directory = tarfile.TarInfo(mount["Target"].strip("/"))
                directory.type, directory.mode = tarfile.DIRTYPE, 0o777
                archive.addfile(directory)
        for path in paths:
            if (single := await _packed(engine, details["Id"], path)) and (member := single.next()) and member.isfile():
                content = single.extractfile(member)
                member.name, member.pax_headers = path.lstrip("/"), {}
                archive.addfile(member, content)
    return packed.getvalue()


async def _packed(engine: Engine, container: str, path: str) -> tarfile.TarFile | None:
    """The archive of a container's path, None if it has nothing there."""
    from aiodocker import DockerError

    with engine.translated_errors(f"reading {path}"):
        try:
            archive: tarfile.TarFile = await engine.docker.containers.container(container).get_archive(path)
        except DockerError as error:
            if error.status == HTTPStatus.NOT_FOUND:
                return None
            raise
    return archive


async def _is_ready(context: DockerHostContext, name: str) -> bool:
    async with context.engine() as engine:
        containers = [container for container in await engine.containers(context.owner) if container.name == name]
    return bool(containers) and not await unready_reason(context, replace(containers[0], just_started=False), None)
