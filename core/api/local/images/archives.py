"""Reads an image from an archive as `docker save` writes it, or with an OCI layout; nothing is extracted by its name.

Sources: the Docker image specification, "Combined Image JSON + Filesystem Changeset Format"; the OCI image
specification, image-layout.md. A `Refusal` has the two halves of the document's problem. All functions block.
"""

from __future__ import annotations

import gzip
import shutil
import zlib
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import IO, TypeVar

import msgspec

from core.agent.common.quantities import size_text
from core.model.attachments.images import parse_config
from core.model.images.oci import ImageManifest, Platform
from core.store.images.layers import Layers
from core.support.decodable import decodable
from core.support.errors import Refusal
from core.support.tar import tarfile

_MAX_JSON_BYTES = 4_000_000
_MAX_NESTING = 3
_ALLOWED = "an archive with one image, as `docker save` or `podman save` writes it"

Part = TypeVar("Part")


class _Saved(msgspec.Struct, frozen=True, rename="pascal"):
    """An entry of manifest.json: the members with an image's configuration and layers."""

    config: str
    layers: tuple[str, ...]


def read_archive(file: Path, layers: Layers, scratch: Path, architecture: str) -> bytes:
    """Add the layers that are not there yet, and return the configuration of the image, or of this architecture's."""
    try:
        with tarfile.open(_uncompressed(file, scratch), "r:") as opened:
            archive = _Archive(opened, {member.name.removeprefix("./"): member for member in opened})
            return archive.read_into(layers, architecture)
    except (tarfile.TarError, gzip.BadGzipFile, EOFError, zlib.error, msgspec.DecodeError, RecursionError) as error:
        raise Refusal(f"which is not an image's archive: {error}", fix=_ALLOWED) from None


def _uncompressed(file: Path, scratch: Path) -> Path:
    """The members are read in another order than they are written, and gzip can only start again."""
    with file.open("rb") as content:
        if content.read(2) != b"\x1f\x8b":
            return file
    with gzip.open(file) as content, (scratch / "plain.tar").open("wb") as plain:
        shutil.copyfileobj(content, plain)
    return scratch / "plain.tar"


@dataclass(frozen=True, slots=True)
class _Archive:
    opened: tarfile.TarFile
    members: dict[str, tarfile.TarInfo]

    def read_into(self, layers: Layers, architecture: str) -> bytes:
        image = self._only_image(architecture)
        text = self._small(image.config)
        ids = parse_config(text).layers
        if len(ids) != len(image.layers):
            raise Refusal(f"which has {len(image.layers)} layers for an image with {len(ids)}", fix=_ALLOWED)
        layers.renew(ids)
        for layer in layers.missing(ids):
            self._add(layers, layer, image.layers[ids.index(layer)])
        return text

    def _add(self, layers: Layers, layer: str, member: str) -> None:
        content = self._open(member)
        try:
            layers.add(layer, content)
        except Refusal as refusal:
            raise Refusal(f"in which {refusal.what}", fix=refusal.fix) from None

    def _only_image(self, architecture: str) -> _Saved:
        images = self._images()
        if len(images) > 1:
            images = [each for each in images if self._decoded(each.config, Platform).architecture == architecture]
        if len(images) != 1:
            raise Refusal(f"which has {len(images) or 'no'} images for {architecture}", fix=_ALLOWED)
        return images[0]

    def _images(self) -> list[_Saved]:
        """With containerd's store, manifest.json has only the platform of the computer that saved the image.

        The index has all (containerd, core/images/archive/exporter.go).
        """
        indexed = self._listed("index.json", _MAX_NESTING) if "index.json" in self.members else ()
        saved = self._decoded("manifest.json", tuple[_Saved, ...]) if "manifest.json" in self.members else ()
        whole = (image for image in indexed if {image.config, *image.layers} <= self.members.keys() or not saved)
        return list({image.config: image for image in (*whole, *saved)}.values())

    def _listed(self, member: str, depth: int) -> Iterator[_Saved]:
        """An index may name platforms that were not saved, and attestations, whose system is "unknown"."""
        manifest = self._decoded(member, ImageManifest)
        if manifest.config:
            yield _Saved(manifest.config.member, tuple(layer.member for layer in manifest.layers))
        for inner in {each.member for each in manifest.manifests if each.platform.os != "unknown"} if depth else ():
            yield from self._listed(inner, depth - 1) if inner in self.members else ()

    def _decoded(self, member: str, shape: type[Part]) -> Part:
        return msgspec.json.decode(self._small(member), type=decodable(shape))

    def _small(self, member: str) -> bytes:
        if len(content := self._open(member).read(_MAX_JSON_BYTES + 1)) > _MAX_JSON_BYTES:
            raise Refusal(f"whose {member} has more than {size_text(_MAX_JSON_BYTES)}", fix=_ALLOWED)
        return content

    def _open(self, member: str) -> IO[bytes]:
        # A link to a member that is not there is a KeyError, too.
        with suppress(KeyError):
            if content := self.opened.extractfile(self.members[member.removeprefix("./")]):
                return content
        raise Refusal(f"which lacks {member}", fix=_ALLOWED)
