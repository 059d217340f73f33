"""A mirror of fake releases: files laid out like the published releases, with tiny programs that do nothing.

Each program is a valid ELF header for its architecture and a line of text. A release always gives the same bytes, so
that several processes can publish it at the same time.
"""

from __future__ import annotations

import bz2
import gzip
import hashlib
import io
import json
import os
import struct
import tarfile
import tempfile
from collections.abc import Mapping, Sequence
from pathlib import Path

from core.machines.artifacts.table import Release

_ELF_MACHINES = {"amd64": 62, "arm64": 183}
"""`e_machine` of an ELF header; source: elf(5)."""

_ARCHIVED: Mapping[str, Sequence[str]] = {
    "etcd": ("etcd", "etcdctl", "etcdutl"),
    "containerd": ("bin/containerd", "bin/containerd-shim-runc-v2", "bin/containerd-stress", "bin/ctr"),
    "cni-plugins": ("bandwidth", "bridge", "dhcp", "firewall", "host-local", "loopback", "portmap", "ptp", "tuning"),
    "crictl": ("crictl",),
    "lego": ("lego",),
    "cri-dockerd": ("cri-dockerd",),
}
"""The programs in each artifact that is published as an archive; all other artifacts are single programs."""


def publish(mirror: Path, releases: Sequence[Release]) -> None:
    """Add the missing releases of one artifact and version to a mirror, with their checksum file."""
    missing = [release for release in releases if not (mirror / release.mirror_path).exists()]
    if not missing:
        return
    if missing[0].source.in_image:
        _publish_image(mirror / missing[0].mirror_path, releases)
        return
    by_sums: dict[Path, list[Release]] = {}
    for release in releases:
        if release.sums:
            by_sums.setdefault(Path(release.sums_at(f"{mirror}/{release.mirror_path}")), []).append(release)
    # Checksums are written first, so that every release in the mirror has them.
    for sums_file, listed in by_sums.items():
        _write(sums_file, _checksums(listed).encode())
    for release in missing:
        _write(mirror / release.path, fake_release(release))


def _checksums(releases: Sequence[Release]) -> str:
    """The file with their checksums: lines of text, or a release of GitHub's API."""
    digests = {
        release.file: hashlib.new(release.source.digest, fake_release(release)).hexdigest() for release in releases
    }
    if releases[0].sums.startswith("https://"):
        return json.dumps({"assets": [{"name": name, "digest": f"sha256:{text}"} for name, text in digests.items()]})
    return "".join(f"{text}  {name}\n" for name, text in digests.items())


def _publish_image(index: Path, releases: Sequence[Release]) -> None:
    """Write an image's layers and manifests where a registry has them, and last the index that names them."""

    def add(folder: str, content: bytes) -> dict[str, str]:
        digest = f"sha256:{hashlib.sha256(content).hexdigest()}"
        _write(index.parent.with_name(folder) / digest, content)
        return {"digest": digest}

    manifests = [
        add("manifests", json.dumps({"layers": [add("blobs", fake_release(release))]}).encode())
        | {"platform": {"os": "linux", "architecture": release.arch}}
        for release in releases
    ]
    _write(index, json.dumps({"manifests": manifests}).encode())


def fake_release(release: Release) -> bytes:
    """The published file of a release: a program, an archive of programs, or the layer of an image."""
    if release.source.bare:
        return _archive({release.source.in_image or release.bare.file: _program(release.name, release)})
    if release.file.endswith(".bz2"):
        return bz2.compress(_program(release.name, release))
    members = _ARCHIVED.get(release.name)
    if members is None:
        return _program(release.name, release)
    # If the folder is stripped when unpacking, the publisher packs one that is named after the archive.
    folder = f"{release.file.removesuffix('.tar.gz')}/" if release.source.strip else ""
    return _archive({f"{folder}{member}": _program(member, release) for member in members})


def _program(name: str, release: Release) -> bytes:
    """An ELF header (64 bit, little endian, executable) without any code, and a description of the file."""
    ident = b"\x7fELF\x02\x01\x01".ljust(16, b"\0")
    header = struct.pack("<HHIQQQIHHHHHH", 2, _ELF_MACHINES[release.arch], 1, 0, 0, 0, 0, 64, 56, 0, 64, 0, 0)
    return (
        ident + header + f"\n{name} {release.version} {release.arch}: stands in for the program, simulated\n".encode()
    )


def _archive(members: Mapping[str, bytes]) -> bytes:
    packed = io.BytesIO()
    with gzip.GzipFile(fileobj=packed, mode="wb", mtime=0) as stream, tarfile.open(fileobj=stream, mode="w") as archive:
        for name, content in members.items():
            entry = tarfile.TarInfo(name)
            entry.size, entry.mode = len(content), 0o755
            archive.addfile(entry, io.BytesIO(content))
    return packed.getvalue()


def _write(path: Path, content: bytes) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    handle, temporary = tempfile.mkstemp(prefix=f".{path.name}.", dir=path.parent)
    with os.fdopen(handle, "wb") as stream:
        stream.write(content)
    Path(temporary).replace(path)
