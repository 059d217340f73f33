"""Small images of our own, as archives in the formats of Docker and of the OCI."""

from __future__ import annotations

import gzip
import hashlib
import io
import json
import random
import tarfile
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any


def digest(content: bytes) -> str:
    return f"sha256:{hashlib.sha256(content).hexdigest()}"


def tar(files: Mapping[str, bytes]) -> bytes:
    with io.BytesIO() as content:
        with tarfile.open(fileobj=content, mode="w") as archive:
            for name, data in files.items():
                member = tarfile.TarInfo(name)
                member.size = len(data)
                archive.addfile(member, io.BytesIO(data))
        return content.getvalue()


def layer(name: str, size: int = 20_000) -> bytes:
    """A layer with one file that cannot be compressed, and is the same for the same name."""
    return tar({name: random.Random(name).randbytes(size)})


BASE = layer("base", 2_000_000)


def config(layers: Sequence[bytes], **fields: Any) -> bytes:
    rootfs = {"type": "layers", "diff_ids": [digest(each) for each in layers]}
    return json.dumps({"architecture": "amd64", "os": "linux", "config": {}, "rootfs": rootfs, **fields}).encode()


def docker_members(layers: Sequence[bytes], **fields: Any) -> dict[str, bytes]:
    """What `docker save` wrote before version 25."""
    members = {f"{number}/layer.tar": content for number, content in enumerate(layers)}
    manifest = [{"Config": "config.json", "RepoTags": ["shop:dev"], "Layers": [*members]}]
    return members | {"config.json": config(layers, **fields), "manifest.json": json.dumps(manifest).encode()}


def oci_members(*images: Sequence[bytes], architectures: Sequence[str] = ()) -> dict[str, bytes]:
    """An OCI layout with compressed layers, whose index is nested as BuildKit's is."""
    members: dict[str, bytes] = {}

    def blob(content: bytes | dict[str, Any]) -> dict[str, Any]:
        data = content if isinstance(content, bytes) else json.dumps(content).encode()
        members[f"blobs/{digest(data).replace(':', '/')}"] = data
        return {"digest": digest(data), "size": len(data)}

    def manifest(layers: Sequence[bytes], architecture: str = "amd64") -> dict[str, Any]:
        settings = config(layers, architecture=architecture)
        return blob({"config": blob(settings), "layers": [blob(gzip.compress(each, 1)) for each in layers]})

    attestation = manifest([b"{}"]) | {"platform": {"os": "unknown", "architecture": "unknown"}}
    listed = map(manifest, images, architectures or ["amd64"] * len(images))
    index = {"manifests": [blob({"manifests": [*listed, attestation, {"digest": digest(b"absent")}]})]}
    return members | {"oci-layout": b'{"imageLayoutVersion": "1.0.0"}', "index.json": json.dumps(index).encode()}


def write_version(file: Path, version: str, **fields: Any) -> Path:
    """An archive with 2 MB that all versions share, and 20 kB of this one."""
    file.write_bytes(tar(docker_members([BASE, layer(version)], **fields)))
    return file
