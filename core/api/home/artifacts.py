"""The interface that packs downloads for machines: bundles and cloud images."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path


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
