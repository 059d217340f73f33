"""What follows from a container's image: its digest, and mounts that keep its volumes' data in the declared ones."""

from __future__ import annotations

from dataclasses import dataclass

from core.machines.subdirectories import Subdirectory, nest
from core.model.images.coverage import NestedVolume, nested_volumes, temporary_line
from core.model.images.facts import ImageFacts, parse_facts
from core.model.schema.container import Application, HostPathVolume
from core.model.schema.image_names import digest_among
from core.support.errors import Refusal
from core.workloads.docker import labels
from core.workloads.docker.configuration import Configuration, archive
from core.workloads.docker.context import DockerHostContext
from core.workloads.docker.engine import Engine
from core.workloads.docker.volumes import local_directory


async def image_facts(engine: Engine, image: str) -> ImageFacts | None:
    """The facts of an image, None if the engine does not have it."""
    if (details := await engine.image(image)) is None:
        return None
    return parse_facts(details.get("Config"), image, digest_among(details.get("RepoDigests") or (), image))


async def subdirectory_of(engine: Engine, nested: NestedVolume) -> Subdirectory | None:
    """Where the data of a nested volume belongs; None if its claim is missing, or is not on the host's disk."""
    if isinstance(nested.volume, HostPathVolume):
        return Subdirectory(nested.volume.path, nested.subdirectory)
    volume = await engine.volume(nested.volume.claim)
    root = local_directory(volume) if volume else None
    return Subdirectory(root, nested.subdirectory) if root else None


@dataclass(frozen=True, slots=True)
class NestedMounts:
    """The `image` of an application's containers, by its digest, and the subdirectories that they mount at its volumes.

    The mounts are binds, because Docker mounts a part of a volume only from version 26 on; Debian 12 has 20.10.
    """

    context: DockerHostContext
    application: Application
    image: str
    places: dict[NestedVolume, Subdirectory]

    @classmethod
    async def find(cls, context: DockerHostContext, engine: Engine, application: Application) -> NestedMounts:
        """The application's claims must exist. Raises `Refusal` if one has no directory on the host."""
        pins, places = context.pins_of(application), {}
        if facts := await image_facts(engine, pins.pinned(application.image)):
            pins.remember({application.image: facts.digest})
        for nested in nested_volumes(application, facts or ImageFacts()):
            if (place := await subdirectory_of(engine, nested)) is None:
                what = f"its image keeps data in {nested.path}, inside a volume that is not on the host's disk"
                fix = f"mount a volume at exactly that path, or add `{temporary_line(nested.path)}`"
                raise Refusal(what, where=application.name, fix=fix)
            places[nested] = place
        return cls(context, application, pins.pinned(application.image), places)

    def added_to(self, body: Configuration) -> Configuration:
        """The container's configuration with this image and these mounts, which do not change its digest."""
        if self.image != body["Image"]:
            body = body | {"Image": self.image, "Labels": body["Labels"] | {labels.IMAGE: body["Image"]}}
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
