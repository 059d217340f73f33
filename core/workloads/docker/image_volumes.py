"""Keeps the data of an image's volumes in the claims and host paths of its container."""

from __future__ import annotations

from dataclasses import dataclass

from core.machines.subdirectories import Subdirectory, nest
from core.model.images.coverage import NestedVolume, nested_volumes, temporary_line
from core.model.images.facts import ImageFacts, parse_facts
from core.model.schema.container import Application, HostPathVolume
from core.support.errors import Refusal
from core.workloads.docker.configuration import Configuration, archive
from core.workloads.docker.context import DockerHostContext
from core.workloads.docker.engine import Engine
from core.workloads.docker.volumes import local_directory


async def image_facts(engine: Engine, image: str) -> ImageFacts | None:
    """The facts of an image, None if the engine does not have it."""
    details = await engine.image(image)
    return parse_facts(details.get("Config"), image) if details else None


async def subdirectory_of(engine: Engine, nested: NestedVolume) -> Subdirectory | None:
    """Where the data of a nested volume belongs; None if its claim is missing, or is not on the host's disk."""
    if isinstance(nested.volume, HostPathVolume):
        return Subdirectory(nested.volume.path, nested.subdirectory)
    volume = await engine.volume(nested.volume.claim)
    root = local_directory(volume) if volume else None
    return Subdirectory(root, nested.subdirectory) if root else None


@dataclass(frozen=True, slots=True)
class NestedMounts:
    """The subdirectories that an application's containers mount at the volumes of its image.

    They are binds, because Docker mounts a part of a volume only from version 26 on, and Debian 12 has 20.10.
    """

    context: DockerHostContext
    application: Application
    places: dict[NestedVolume, Subdirectory]

    @classmethod
    async def find(cls, context: DockerHostContext, engine: Engine, application: Application) -> NestedMounts:
        """The application's claims must exist. Raises `Refusal` if one has no directory on the host."""
        facts, places = await image_facts(engine, application.image) if application.volumes else None, {}
        for nested in nested_volumes(application, facts or ImageFacts()):
            if (place := await subdirectory_of(engine, nested)) is None:
                what = f"its image keeps data in {nested.path}, inside a volume that is not on the host's disk"
                fix = f"mount a volume at exactly that path, or add `{temporary_line(nested.path)}`"
                raise Refusal(what, where=application.name, fix=fix)
            places[nested] = place
        return cls(context, application, places)

    def added_to(self, body: Configuration) -> Configuration:
        """The container's configuration with these mounts; its digest stays, as they are not declared."""
        binds = [*body["HostConfig"]["Binds"], *(f"{place}:{nested.path}" for nested, place in self.places.items())]
        return body | {"HostConfig": body["HostConfig"] | {"Binds": binds}}

    async def prepare(self) -> None:
        """Create the subdirectories, after the container: Docker copies the image's files only into an empty volume."""
        for place in self.places.values():
            await nest(await self.context.connect(), place)

    def files(self) -> bytes:
        """The archive with the application's files and the owners of its volumes; empty if it needs none."""
        application = self.application
        if not (application.files or application.user):
            return b""
        volumes = application.volumes | {nested.path: nested.volume for nested in self.places}
        values = self.context.values(application, generate=True)
        return archive(application.model_copy(update={"volumes": volumes}), values)
