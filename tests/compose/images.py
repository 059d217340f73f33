"""The stand-in images: `files/stand-in` as a small layer over an image of the mirror, with varying declarations."""

from __future__ import annotations

import gzip
import hashlib
import io
import json
import subprocess
import tarfile
import tempfile
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path

from tests.images import digest
from tests.mirror import registry, store
from tests.mirror.oci import MEDIA, Json

_PROGRAM = Path(__file__).with_name("files") / "stand-in"
_LINKS = ("ran", "serve", "answer", "rows", "fetch")
_KEEPER = 1234
_FILES = {
    "etc/passwd": f"root:x:0:0::/root:/bin/sh\nkeeper:x:{_KEEPER}:{_KEEPER}::/:/bin/sh\n",
    "etc/group": f"root:x:0:\nkeeper:x:{_KEEPER}:\n",
    "app/themes/plain.css": "body {}\n",
    "opt/samples/first.txt": "a sample\n",
}
_KEPT = "var/lib/keeper"
"""An empty folder that belongs to the user `keeper`."""


@dataclass(frozen=True)
class Variant:
    """An image `judged/NAME` with these tags; `settings` are added to its configuration."""

    tags: tuple[str, ...] = ("stable",)
    settings: Json = field(default_factory=dict)
    variables: tuple[str, ...] = ()
    base: str = "busybox"


_VARIANTS = {
    "plain": Variant(("stable", "1", "2")),
    "store": Variant(("1", "2"), {"Volumes": {"/var/lib/store/data": {}}}),
    "keeper": Variant(("1", "2"), {"User": "keeper"}),
    "listener": Variant(settings={"ExposedPorts": {"8150/tcp": {}}}, variables=("LISTEN=8150",)),
    "caller": Variant(variables=("UPSTREAM=listener:8150",)),
    "opaque": Variant(settings={"Cmd": ["serve"]}),
    "psql": Variant(settings={"Entrypoint": [], "Volumes": {}, "ExposedPorts": {}}, base="postgres"),
}


@dataclass(frozen=True)
class Publisher:
    """Pushes to the registry at an `address` images that report to the `witness`, a URL."""

    address: str
    witness: str

    def publish_all(self) -> None:
        for name, variant in _VARIANTS.items():
            for tag in variant.tags:
                self._push(f"{name}:{tag}", variant, tag)
        self.move_latest("first")
        registry.push("postgres", self.address, None, "17.9")

    def move_latest(self, version: str) -> None:
        self._push("moving:latest", Variant(), version)

    def _push(self, reference: str, variant: Variant, version: str) -> None:
        with tempfile.TemporaryDirectory() as folder:
            _write(Path(folder), variant, (f"WITNESS={self.witness}", f"VERSION={version}"))
            copy = ("skopeo", "--insecure-policy", "copy", "--quiet", "--dest-tls-verify=false")
            subprocess.run([*copy, f"oci:{folder}", f"docker://{self.address}/judged/{reference}"], check=True)


def _write(layout: Path, variant: Variant, variables: tuple[str, ...]) -> None:
    """An OCI layout that has links to the blobs of its base."""
    base, blobs = store.image_layout(variant.base), layout / "blobs/sha256"
    blobs.mkdir(parents=True)
    for blob in (base / "blobs/sha256").iterdir():
        (blobs / blob.name).symlink_to(blob)

    def read(descriptor: Json) -> Json:
        return dict(json.loads((blobs / descriptor["digest"].removeprefix("sha256:")).read_bytes()))

    def add(kind: str, content: bytes) -> Json:
        (blobs / hashlib.sha256(content).hexdigest()).write_bytes(content)
        return {"mediaType": f"{MEDIA}.{kind}", "digest": digest(content), "size": len(content)}

    manifest, layer = read(json.loads((base / "index.json").read_text())["manifests"][0]), _layer()
    config = read(manifest["config"])
    config["config"] |= {"Env": [*config["config"]["Env"], *variables, *variant.variables], **variant.settings}
    config["rootfs"]["diff_ids"].append(digest(layer))
    manifest["config"] = add("config.v1+json", json.dumps(config).encode())
    manifest["layers"].append(add("layer.v1.tar+gzip", gzip.compress(layer, mtime=0)))
    index = {"schemaVersion": 2, "manifests": [add("manifest.v1+json", json.dumps(manifest).encode())]}
    (layout / "index.json").write_text(json.dumps(index))
    (layout / "oci-layout").write_bytes((base / "oci-layout").read_bytes())


def _layer() -> bytes:
    with io.BytesIO() as packed:
        with tarfile.open(fileobj=packed, mode="w") as archive:
            for path, text, fields in _members():
                member = tarfile.TarInfo(path)
                for name, value in {"size": len(text), **fields}.items():
                    setattr(member, name, value)
                archive.addfile(member, io.BytesIO(text.encode()))
        return packed.getvalue()


def _members() -> Iterator[tuple[str, str, Mapping[str, object]]]:
    yield from ((path, text, {}) for path, text in _FILES.items())
    yield _KEPT, "", {"type": tarfile.DIRTYPE, "mode": 0o750, "uid": _KEEPER, "gid": _KEEPER}
    yield "bin/stand-in", _PROGRAM.read_text(), {"mode": 0o755}
    yield from ((f"bin/{name}", "", {"type": tarfile.SYMTYPE, "linkname": "stand-in"}) for name in _LINKS)
