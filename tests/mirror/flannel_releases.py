"""The forms with checksums in which Flannel's two programs are also published: an image, and an archive.

Sources: flannel-io/flannel, images/Dockerfile; flannel-io/cni-plugin, scripts/package.sh.
"""

from __future__ import annotations

import gzip
import hashlib
import io
import json
import tarfile
from collections.abc import Mapping, Sequence
from pathlib import Path

from tests.mirror import build, store
from tests.mirror.oci import MEDIA, Json


def publish() -> None:
    """Pack the mirror's bare programs, unless that was done since they were built."""
    releases = store.mirror() / "github.com/flannel-io"
    for release in releases.glob("flannel/releases/download/*"):
        index = store.mirror() / "ghcr.io/v2/flannel-io/flannel/manifests" / release.name
        programs = {_architecture(program): program for program in sorted(release.glob("flanneld-*64"))}
        if any(_is_older(index, program) for program in programs.values()):
            write_image(index, {arch: _layers(program) for arch, program in programs.items()})
    for program in releases.glob("cni-plugin/releases/download/*/flannel-*64"):
        archive = program.with_name(f"cni-plugin-flannel-linux-{_architecture(program)}-{program.parent.name}.tgz")
        if _is_older(sums := Path(f"{archive}.sha256"), program):
            build.write_archive(archive, "", [program])
            _write(sums, f"{store.digest_of(archive)}  {archive.name}\n".encode())


def _architecture(program: Path) -> str:
    return program.name.rpartition("-")[2]


def _layers(program: Path) -> list[dict[str, bytes]]:
    return [{"etc/os-release": b"ID=none\n"}, {"opt/bin/flanneld": program.read_bytes()}, {"opt/bin/other": b"\n"}]


def write_image(index: Path, layers: Mapping[str, Sequence[Mapping[str, bytes]]]) -> None:
    """Write an image where a registry has its parts; `layers` are their files by architecture, from the bottom up."""
    repository = index.parents[1]
    manifests = [
        _manifest(repository, arch, [_tar(files) for files in stack])
        | {"platform": {"os": "linux", "architecture": arch}}
        for arch, stack in layers.items()
    ]
    _write(index, _document("index", manifests=manifests))


def _manifest(repository: Path, arch: str, tars: Sequence[bytes]) -> Json:
    contents = {"type": "layers", "diff_ids": [_digest(tar) for tar in tars]}
    settings = json.dumps({"architecture": arch, "os": "linux", "rootfs": contents}).encode()
    config = _add(repository / "blobs", "config.v1+json", settings)
    layers = [_add(repository / "blobs", "layer.v1.tar+gzip", gzip.compress(tar, 1, mtime=0)) for tar in tars]
    return _add(repository / "manifests", "manifest.v1+json", _document("manifest", config=config, layers=layers))


def _document(kind: str, **fields: object) -> bytes:
    return json.dumps({"schemaVersion": 2, "mediaType": f"{MEDIA}.{kind}.v1+json", **fields}).encode()


def _tar(files: Mapping[str, bytes]) -> bytes:
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w") as archive:
        for name, content in files.items():
            entry = tarfile.TarInfo(name)
            entry.size, entry.mode = len(content), 0o755
            archive.addfile(entry, io.BytesIO(content))
    return packed.getvalue()


def _add(folder: Path, kind: str, content: bytes) -> Json:
    """Store a part under its digest and return its descriptor."""
    _write(folder / _digest(content), content)
    return {"mediaType": f"{MEDIA}.{kind}", "digest": _digest(content), "size": len(content)}


def _digest(content: bytes) -> str:
    return f"sha256:{hashlib.sha256(content).hexdigest()}"


def _write(target: Path, content: bytes) -> None:
    with store.new_file(target) as temporary:
        temporary.write_bytes(content)


def _is_older(derived: Path, source: Path) -> bool:
    return not derived.exists() or derived.stat().st_mtime < source.stat().st_mtime
