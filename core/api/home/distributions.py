"""The distributions for cloud images, and the program that builds the images."""

from __future__ import annotations

from collections.abc import Mapping

BUILDER = "disk-image-create"
"""diskimage-builder's program."""

DISTRIBUTIONS: Mapping[str, tuple[tuple[str, ...], Mapping[str, str]]] = {
    "debian-12": (("debian", "vm"), {"DIB_RELEASE": "bookworm"}),
    "debian-13": (("debian", "vm"), {"DIB_RELEASE": "trixie"}),
    "ubuntu-24.04": (("ubuntu", "vm"), {"DIB_RELEASE": "noble"}),
}
"""diskimage-builder's elements and settings for each supported distribution."""
