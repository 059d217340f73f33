"""The paths that a document names, and what a front end has read at each."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Literal

from core.model.base import Path
from core.model.schema.declaration import Declaration
from core.model.schema.manifest import KubernetesManifest
from core.model.schema.release import HelmRelease

Role = Literal["manifests", "chart", "values"]


@dataclass(frozen=True, slots=True)
class NamedPath:
    """A path as it is written at `field` of the document, and what the document takes it for."""

    field: Path
    path: str
    role: Role


@dataclass(frozen=True, slots=True)
class Attachment:
    """The files at a path by their names below it, where "" is the path itself; or why they could not be read."""

    files: tuple[tuple[str, bytes], ...] = ()
    trouble: str = ""
    fix: str = ""


Attachments = Mapping[str, Attachment]
"""What is sent with a document, by path."""


def named_paths(declaration: Declaration) -> Iterator[NamedPath]:
    """All paths of a document whose content is stored with it."""
    for index, component in enumerate(declaration.components):
        if isinstance(component, KubernetesManifest):
            for position, path in enumerate(component.files):
                yield NamedPath(("components", index, "files", position), path, "manifests")
        elif isinstance(component, HelmRelease):
            if component.is_local:
                yield NamedPath(("components", index, "chart"), component.chart, "chart")
            for position, path in enumerate(component.values_files):
                yield NamedPath(("components", index, "values_files", position), path, "values")
