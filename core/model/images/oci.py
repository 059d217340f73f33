"""The manifests of the OCI image specification (image-index.md and manifest.md)."""

from typing import Annotated

import msgspec


class Platform(msgspec.Struct, frozen=True):
    os: str = ""
    architecture: str = ""


class Descriptor(msgspec.Struct, frozen=True):
    digest: Annotated[str, msgspec.Meta(pattern=r"^sha256:[0-9a-f]{64}\Z")]
    platform: Platform = Platform()

    @property
    def member(self) -> str:
        """Its name in an archive with an OCI layout."""
        return f"blobs/{self.digest.replace(':', '/')}"


class ImageManifest(msgspec.Struct, frozen=True):
    """An index, which has `manifests`, or the manifest of one platform, which has `layers`."""

    manifests: tuple[Descriptor, ...] = ()
    config: Descriptor | None = None
    layers: tuple[Descriptor, ...] = ()
