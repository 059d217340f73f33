"""An anonymous volume of a running container, where its data belongs, and the words for it."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Sequence
from dataclasses import dataclass, replace

from core.engine.step import Loss
from core.machines.ssh.connection import Connection
from core.machines.subdirectories import Subdirectory, survey
from core.model.images.coverage import NestedVolume, claim_line, declared_at
from core.model.schema.container import Application, TemporaryVolume

_DIRECTORY = re.compile(r"/volumes/[0-9a-f]{64}(/_data)?$")
"""The end of an anonymous volume's directory, in containerd and in Docker."""


@dataclass(frozen=True, slots=True)
class MigrationTarget:
    """Where the data belongs: into a volume that the container has at `parent`, or into a newly `declared` one."""

    place: Subdirectory
    parent: str
    declared: NestedVolume | None = None


@dataclass(frozen=True, slots=True)
class AnonymousVolume:
    """The `directory` on a `machine` that the `container` with this id has at `path`.

    `owner` is the pod, the application of a Docker host, or the workload of a manifest or chart; `application` is the
    container's name in it. Without a `destination`, the `advice` says how the data can be kept.
    """

    component: str
    machine: str
    owner: str
    application: str
    container: str
    path: str
    directory: str
    destination: MigrationTarget | None = None
    advice: str = ""
    has_data: bool = True
    is_foreign: bool = False

    @property
    def name(self) -> str:
        """Its name within its cluster or Docker host, such as "db:/var/lib/mysql"."""
        return f"{'/'.join(dict.fromkeys((self.owner, self.application)))}:{self.path}"

    @property
    def obstacle(self) -> str:
        """Why no backup has it, and what to do."""
        advice = "`gondolier deploy` moves it into its volume" if self.destination else self.advice
        return f"it is an anonymous volume, which a new container would lose; {advice}"

    @property
    def loss(self) -> Loss:
        text = f"anonymous volume {self.name} is deleted with its container; {self.advice or 'deploy first to keep it'}"
        return Loss("volume", f"{self.component}/{self.name}", text)

    def unmovable(self, advice: str) -> AnonymousVolume:
        return replace(self, destination=None, advice=advice)


def is_anonymous(directory: str) -> bool:
    return _DIRECTORY.search(directory) is not None


def within_mount(path: str, parent: str, source: str) -> MigrationTarget:
    """The destination of a path below a directory of the machine that the container has mounted at `parent`."""
    return MigrationTarget(Subdirectory(source, posixpath.relpath(path, parent)), parent)


def advice_for(component: str, application: Application | None, path: str) -> str:
    """How to keep data for which the document has no place."""
    if application is None:
        return "to keep it, declare its application again"
    return f"to keep it, give {application.name} `{claim_line(component, application, path)}` in `volumes`"


def is_expendable(application: Application | None, path: str) -> bool:
    """Whether the catalogue, which knows the image, calls this data temporary; a user's word counts only by consent."""
    return bool(application and application.catalogue and isinstance(declared_at(application, path), TemporaryVolume))


async def with_contents(connection: Connection, volumes: Sequence[AnonymousVolume]) -> list[AnonymousVolume]:
    """Those of a machine's volumes that have data, or will get a place for it.

    Data that a newly declared volume has already is not displaced: the user has chosen it.
    """
    places = [str(each.destination.place) for each in volumes if each.destination and each.destination.declared]
    contents = await survey(connection, [*(volume.directory for volume in volumes), *places])

    def checked(volume: AnonymousVolume) -> AnonymousVolume:
        volume = replace(volume, has_data=contents[volume.directory].has_data)
        if not (volume.destination and volume.destination.declared):
            return volume
        content = contents[str(volume.destination.place)]
        is_usable = volume.has_data and (not content.has_data or content.origin == volume.directory)
        return volume if is_usable else volume.unmovable("the volume that the document has for it has other data")

    return [volume for volume in map(checked, volumes) if volume.has_data or volume.destination]
