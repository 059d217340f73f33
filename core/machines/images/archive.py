"""An image as an archive that both containerd and Docker load, and that may leave out layers.

It has an OCI layout for containerd, also as Docker's image store, and manifest.json for Docker's classic store. Neither
opens a layer that it has unpacked on the same lower layers: see `ApplyLayerWithOpts` in containerd's
pkg/rootfs/apply.go, and `Load` in moby's image/tarexport/load.go.
"""

from __future__ import annotations

import json
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from functools import partial
from itertools import accumulate
from typing import Any, Protocol

from core.model.attachments.content import digest_of
from core.store.images.layers import Layer
from core.support.tar import tarfile

_OCI = "application/vnd.oci.image"
_LAYER = f"{_OCI}.layer.v1.tar+gzip"
_CHUNK = 1 << 18


@dataclass(frozen=True, slots=True)
class Holdings:
    """What a machine has: unpacked layers by their `chain_ids`, and compressed ones by their `digests`."""

    chain_ids: Collection[str] = ()
    digests: Collection[str] = ()


@dataclass(frozen=True, slots=True)
class ImageArchive:
    """The image `name` with the text of its `config`, its `layers` from the bottom up, and without what is `held`."""

    name: str
    config: str
    layers: Sequence[Layer]
    held: Holdings = Holdings()

    @property
    def sent(self) -> list[Layer]:
        """The layers that the archive has, each once."""
        chains = zip(self.layers, chain_ids([layer.id for layer in self.layers]), strict=True)
        lacking = (layer for layer, chain in chains if chain not in self.held.chain_ids)
        return [layer for layer in dict.fromkeys(lacking) if layer.digest not in self.held.digests]

    @property
    def size(self) -> int:
        """The bytes of those layers."""
        return sum(layer.size for layer in self.sent)

    def chunks(self) -> Iterator[bytes]:
        """The archive; the layers are read while it is sent."""
        yield b"".join(_header(name, len(text)) + text + _padding(len(text)) for name, text in self._descriptions())
        for layer in self.sent:
            yield _header(_member(layer.digest), layer.size)
            with layer.file.open("rb") as content:
                yield from iter(partial(content.read, _CHUNK), b"")
            yield _padding(layer.size)
        yield bytes(2 * tarfile.BLOCKSIZE)

    def _descriptions(self) -> Iterator[tuple[str, bytes]]:
        config = self.config.encode()
        layers = [{"mediaType": _LAYER, "digest": layer.digest, "size": layer.size} for layer in self.layers]
        manifest = _document("manifest", config=_descriptor("config", config), layers=layers)
        named = _descriptor("manifest", manifest) | {"annotations": {"io.containerd.image.name": self.name}}
        members = [_member(layer.digest) for layer in self.layers]
        saved = {"Config": _member(digest_of(config)), "RepoTags": [self.name], "Layers": members}
        yield "oci-layout", b'{"imageLayoutVersion": "1.0.0"}'
        yield "index.json", _document("index", manifests=[named])
        yield "manifest.json", json.dumps([saved]).encode()
        yield from ((_member(digest_of(blob)), blob) for blob in (manifest, config))


class ImageStore(Protocol):
    """The images of a machine's container runtime. Each method raises `Trouble` if that does not answer."""

    async def names(self) -> Collection[str]:
        """The own images that are complete, and safe from the kubelet's clean-up."""
        ...

    async def holdings(self) -> Holdings: ...

    async def load(self, archive: ImageArchive) -> None: ...

    async def remove_unused(self, names: Collection[str]) -> None:
        """Remove those of these images that no container has."""
        ...


def chain_ids(layers: Sequence[str]) -> list[str]:
    """For each layer, the id of it together with all below (OCI image specification, config.md, "Layer ChainID")."""
    return list(accumulate(layers, lambda below, layer: digest_of(f"{below} {layer}".encode())))


def _document(kind: str, **fields: Any) -> bytes:
    return json.dumps({"schemaVersion": 2, "mediaType": f"{_OCI}.{kind}.v1+json", **fields}).encode()


def _descriptor(kind: str, blob: bytes) -> dict[str, Any]:
    return {"mediaType": f"{_OCI}.{kind}.v1+json", "digest": digest_of(blob), "size": len(blob)}


def _member(digest: str) -> str:
    return f"blobs/{digest.replace(':', '/')}"


def _header(name: str, size: int) -> bytes:
    member = tarfile.TarInfo(name)
    member.size = size
    return member.tobuf(tarfile.GNU_FORMAT)


def _padding(size: int) -> bytes:
    return bytes(-size % tarfile.BLOCKSIZE)
