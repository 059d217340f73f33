"""Own images in a document: the key under which each is attached, and the name that its content gives it."""

from __future__ import annotations

import hashlib
import posixpath
from typing import Annotated

import msgspec

from core.model.schema.container import Application
from core.model.schema.image_reference import ImageBuild
from core.support.decodable import decodable
from core.support.errors import Refusal

REGISTRY = "gondolier.invalid"
"""The beginning of own images' names. No such host can exist (RFC 6761), so nobody can serve another content."""

MAX_LAYERS = 125
"""As many as Docker allows (`maxLayerDepth` in the layer store of moby)."""

_TAG_LENGTH = 16

Source = ImageBuild | str
"""A build, or what `load` names."""

LayerId = Annotated[str, msgspec.Meta(pattern=r"^sha256:[0-9a-f]{64}\Z")]
"""The digest of a layer's uncompressed archive, which the OCI image specification calls its DiffID."""


class _RootFilesystem(msgspec.Struct, frozen=True):
    diff_ids: Annotated[tuple[LayerId, ...], msgspec.Meta(min_length=1, max_length=MAX_LAYERS)]


class ImageConfig(msgspec.Struct, frozen=True):
    """The part of an image's configuration that transfers need (OCI image specification, config.md)."""

    architecture: Annotated[str, msgspec.Meta(pattern=r"^\w{1,32}\Z")]
    os: Annotated[str, msgspec.Meta(pattern=r"^\w{1,32}\Z")]
    rootfs: _RootFilesystem

    @property
    def layers(self) -> tuple[str, ...]:
        """The ids of the layers, from the bottom up."""
        return self.rootfs.diff_ids


def parse_config(text: bytes | str) -> ImageConfig:
    """Raises `Refusal` with the two halves of a document's problem, unless this is an image for Linux."""
    try:
        config = msgspec.json.decode(text if isinstance(text, str) else text.decode(), type=decodable(ImageConfig))
    except (msgspec.DecodeError, UnicodeDecodeError) as error:
        fix = f"an image with 1 to {MAX_LAYERS} layers"
        raise Refusal(f"whose image has no valid configuration: {error}", fix=fix) from None
    if config.os != "linux":
        raise Refusal(f"whose image is for {config.os}", fix="an image for linux")
    return config


def source_of(application: Application) -> Source | None:
    """Where an application's own image comes from; None if it names a registry's."""
    return (
        ImageBuild(context=application.build)
        if isinstance(application.build, str)
        else (application.build or application.load)
    )


def key_of(source: Source) -> str:
    """The key among a document's `attachments`: another source is read anew, and applications share an equal one."""
    if isinstance(source, str):
        return f"load {source}"
    options = msgspec.json.encode(source.model_dump(exclude={"context"}, exclude_defaults=True), order="sorted")
    variant = "" if options == b"{}" else f" {hashlib.sha256(options).hexdigest()[:8]}"
    return f"build {posixpath.normpath(source.context)}{variant}"


def own_name(component: str, application: str, digest: str) -> str:
    """The name of an application's image on machines, by the digest of its attachment."""
    return f"{REGISTRY}/{component}/{application}:{digest.partition(':')[2][:_TAG_LENGTH]}"


def is_own(image: str) -> bool:
    """Whether an image's name is that of an own image, which no registry has."""
    return image.startswith(f"{REGISTRY}/")


def repository_of(image: str) -> str:
    """An own image's name without its tag, which all versions of an application share."""
    return image.partition(":")[0]


def tag_of(image: str) -> str:
    """The beginning of the digest of an own image's attachment."""
    return image.partition(":")[2]
