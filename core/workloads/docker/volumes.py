"""The named volumes of a Docker host's applications: created with labels, and never deleted."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from core.model.schema.container import Application, ClaimVolume
from core.support.errors import Refusal
from core.workloads.docker.context import DockerHostContext
from core.workloads.docker.engine import Container, Engine
from core.workloads.docker.labels import APPLICATION, Owner
from core.workloads.docker.renames import own_containers
from core.workloads.versions.copies import Volume


async def host_volumes(engine: Engine, owner: Owner, declared: Iterable[Application]) -> dict[str, str | None]:
    """A host's volumes, those with its labels and those that its applications claim, each with its directory."""
    claims = (volume for application in declared for volume in application.volumes.values())
    claimed = {volume.claim for volume in claims if isinstance(volume, ClaimVolume)}
    return {
        volume["Name"]: local_directory(volume)
        for volume in await engine.volumes()
        if volume["Name"] in claimed or owner.owns(volume.get("Labels"))
    }


def local_directory(volume: Mapping[str, Any]) -> str | None:
    """A volume's directory. Volumes of other drivers, or with mount options, have none: their data is elsewhere."""
    return volume["Mountpoint"] if volume["Driver"] == "local" and not volume.get("Options") else None


async def volume_directories(engine: Engine, owner: Owner, declared: Iterable[Application]) -> dict[str, str]:
    """The directories of the host's volumes whose data is on its disk."""
    return {name: path for name, path in (await host_volumes(engine, owner, declared)).items() if path}


async def writable_volumes(context: DockerHostContext, application: Application) -> list[Volume]:
    """The application's volumes that exist and are neither read-only nor shared, and where their data is."""
    if not application.exclusive_claims:
        return []
    async with context.engine() as engine:
        directories, running = await host_volumes(engine, context.owner, [application]), await engine.all_running()
        own = {each.id for each in await own_containers(context, engine) if context.owns(each.labels, application.name)}
    others = (each for each in running if each.id not in own)
    users = {name: container.name for container in others for name in container.volumes}
    return [
        _volume(context, name, directories[name], users.get(name, ""))
        for name in sorted(application.exclusive_claims & directories.keys())
    ]


def _volume(context: DockerHostContext, name: str, directory: str | None, other_user: str) -> Volume:
    loss = f"{context.host.name}/{name}"
    if directory is None:
        return Volume("volume", name, loss, obstacle="is not on the host's disk")
    obstacle = other_user and f"is also used by container {other_user}"
    return Volume("volume", name, loss, context.host.machine, directory, obstacle)


async def missing_volumes(
    engine: Engine, context: DockerHostContext, application: Application, containers: Sequence[Container]
) -> list[str]:
    """The names of the application's claimed volumes that do not exist yet.

    A claim without a size uses an existing volume, even a foreign one.

    Raises:
        Refusal: a claim with a size has the name of a foreign volume.
    """
    missing: list[str] = []
    for claim in (volume for volume in application.volumes.values() if isinstance(volume, ClaimVolume)):
        volume = await engine.volume(claim.claim)
        if volume is None:
            missing.append(claim.claim)
        elif (
            claim.size
            and not context.owner.owns(volume.get("Labels"))
            and not _belongs_to_host(context, application, claim, containers)
        ):
            raise Refusal(
                f"volume {claim.claim} already exists and was not created by Gondolier for {context.host.name}",
                where=engine.where,
                fix="give the claim another name, or remove its `size` to use the existing volume",
            )
    return missing


def _belongs_to_host(
    context: DockerHostContext, application: Application, claim: ClaimVolume, containers: Sequence[Container]
) -> bool:
    """Whether a volume without labels is the host's, because an older version created it.

    One of the host's containers uses it, or the application was deployed and its container is lost.
    """
    if any(claim.claim in container.volumes for container in containers):
        return True
    names = {container.labels.get(APPLICATION) for container in containers}
    return application.name not in names and any(
        endpoint.application == application.name for endpoint in context.recorded()
    )
