"""The paths that a document names, and what a front end has read at each."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from os import PathLike

from core.model.attachments.images import Source, key_of, source_of
from core.model.base import Path, Role
from core.model.machine_settings import groups_of
from core.model.schema.declaration import Declaration


@dataclass(frozen=True, slots=True)
class NamedPath:
    """A path as it is written at `field` of the document, and what the document takes it for.

    An own image has a `source`, and its key in place of a path.
    """

    field: Path
    path: str
    role: Role
    source: Source | None = None
    platform: str | None = None


@dataclass(frozen=True, slots=True)
class Attachment:
    """The files at a path by their names below it, where "" is the path itself; or why they could not be read.

    An image has its configuration as the only file. Its `layers` wait in a directory, which is never sent to a server.
    """

    files: tuple[tuple[str, bytes], ...] = ()
    trouble: str = ""
    fix: str = ""
    layers: PathLike[str] | None = None


Attachments = Mapping[str, Attachment]
"""What is sent with a document, by path."""


def named_paths(declaration: Declaration) -> Iterator[NamedPath]:
    """All paths of a document whose content is stored with it."""
    for index, component in enumerate(declaration.components):
        for field, path, role in component.named_paths():
            yield NamedPath(("components", index, *field), path, role)
        for place, group in groups_of(component).items():
            for position, file in enumerate(group.files):
                if file.source:
                    yield NamedPath(("components", index, *place, "files", position, "source"), file.source, "file")
    for field, _, application in declaration.applications():
        if source := source_of(application):
            platform = application.platform if isinstance(source, str) else source.platform
            place = (*field, "build" if application.build else "load")
            yield NamedPath(place, key_of(source), "image", source, platform)
        for path, described in application.described_files.items():
            if described.source:
                yield NamedPath((*field, "files", path, "source"), described.source, "file")
