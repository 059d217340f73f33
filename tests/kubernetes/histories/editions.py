"""Editions of the tests' PostgreSQL image, which differ only in the variable `EDITION`."""

from __future__ import annotations

import hashlib
import json
import shutil
import tempfile
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from tests.mirror import registry, store


def push_edition(url: str, namespace: str, edition: int, tag: str) -> None:
    """Point a tag of `postgres` in the registry at an edition."""
    with tempfile.TemporaryDirectory() as folder:
        layout = shutil.copytree(store.image_layout("postgres"), Path(folder, "postgres"))
        index = json.loads((layout / "index.json").read_text())
        manifest = _read(layout, index["manifests"][0])
        config = _read(layout, manifest["config"])
        config["config"]["Env"].append(f"EDITION={edition}")
        manifest["config"] |= _write(layout, config)
        index["manifests"][0] |= _write(layout, manifest)
        (layout / "index.json").write_text(json.dumps(index))
        registry.push("postgres", urlsplit(url).netloc, namespace, tag, layout)


def _read(layout: Path, descriptor: dict[str, Any]) -> Any:
    return json.loads((layout / "blobs" / descriptor["digest"].replace(":", "/")).read_text())


def _write(layout: Path, content: object) -> dict[str, object]:
    digest = hashlib.sha256(blob := json.dumps(content).encode()).hexdigest()
    (layout / "blobs/sha256" / digest).write_bytes(blob)
    return {"digest": f"sha256:{digest}", "size": len(blob)}
