"""Images that a machine gets as archives. Layers are verified as by real runtimes, but only their digests are kept."""

from __future__ import annotations

import gzip
import hashlib
import io
import json
import tarfile
from collections.abc import Collection, Iterable, Sequence
from itertools import accumulate
from typing import Any

import msgspec


class LoadedImage(msgspec.Struct):
    """An image: the digests of its manifest and configuration, and of its `layers` uncompressed and as `blobs`."""

    name: str
    digest: str
    id: str
    layers: list[str]
    blobs: list[str]
    labels: list[str] = []
    settings: dict[str, Any] = {}


class MissingLayer(Exception):
    """Neither the archive nor the machine has the layer with this digest, or it is damaged."""


def read_image(archive: bytes, stacks: Iterable[Sequence[str]], blobs: Collection[str] = ()) -> LoadedImage:
    """The image of an OCI layout, on a machine with these `stacks` of unpacked layers and these compressed `blobs`."""
    with tarfile.open(fileobj=io.BytesIO(archive)) as opened:
        members = {member.name: content.read() for member in opened if (content := opened.extractfile(member))}
    sent = {digest_of(content): content for content in members.values()}
    named = json.loads(members["index.json"])["manifests"][0]
    manifest = json.loads(sent[named["digest"]])
    configuration = json.loads(sent[manifest["config"]["digest"]])
    layers = configuration["rootfs"]["diff_ids"]
    digests, unpacked = [layer["digest"] for layer in manifest["layers"]], chains_of(stacks)
    for layer, digest, chain in zip(layers, digests, _chain(layers), strict=True):
        is_sent = digest in sent and digest_of(gzip.decompress(sent[digest])) == layer
        if not (is_sent or chain in unpacked or digest in blobs):
            raise MissingLayer(digest)
    held = [digest for digest in digests if digest in sent or digest in blobs]
    name = named["annotations"]["io.containerd.image.name"]
    return LoadedImage(
        name, named["digest"], manifest["config"]["digest"], layers, held, settings=configuration.get("config") or {}
    )


def chains_of(stacks: Iterable[Sequence[str]]) -> set[str]:
    """The keys under which a runtime has unpacked these stacks of layers."""
    return {chain for layers in stacks for chain in _chain(layers)}


def _chain(layers: Sequence[str]) -> list[str]:
    return list(accumulate(layers, lambda below, layer: digest_of(f"{below} {layer}".encode())))


def digest_of(content: bytes) -> str:
    return f"sha256:{hashlib.sha256(content).hexdigest()}"
