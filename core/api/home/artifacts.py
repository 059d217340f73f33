"""The interface that packs downloads for machines: bundles and cloud images."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Protocol

from core.api.home.reports import Report


@dataclass(frozen=True, slots=True)
class BundleOptions:
    """The machines' architecture, `further` images for all nodes, and whether to include packages."""

    arch: str
    further: tuple[str, ...] = ()
    packages: bool = True


@dataclass(frozen=True, slots=True)
class ImageBuild:
    """The result: `artifacts` are names with versions, `command` builds the image."""

    directory: Path
    artifacts: tuple[str, ...]
    command: str


class ArtifactsApi(Protocol):
    """Downloads and verifies what machines need, and writes it to files; no machine or cloud is asked."""

    async def bundle(self, environment: str, file: Path, options: BundleOptions, report: Report) -> str:
        """Write everything that a deployment downloads to a new file; returns a message."""
        ...

    async def image(self, directory: Path, minors: Sequence[str], arch: str, distribution: str) -> ImageBuild:
        """Write the files from which diskimage-builder builds a cloud image with these Kubernetes minors."""
        ...
