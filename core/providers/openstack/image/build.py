"""`gondolier image`: writes a directory from which diskimage-builder creates a cloud image with all artifacts."""

from __future__ import annotations

import asyncio
import json
import shlex
import shutil
from collections.abc import Sequence
from pathlib import Path

from core.api.home.artifacts import ImageBuild
from core.api.home.distributions import BUILDER, DISTRIBUTIONS
from core.machines.artifacts import Artifacts
from core.machines.artifacts.index import read_entry
from core.machines.artifacts.table import ARCHITECTURES
from core.providers.openstack import image as description
from core.support.errors import Refusal, Trouble

ELEMENT = "gondolier"

_DATASOURCES = "ConfigDrive, OpenStack"
"""The data sources of cloud-init in the image: first the servers' config drive, then the network."""


async def bake(artifacts: Artifacts, target: Path, minors: Sequence[str], arch: str, distribution: str) -> ImageBuild:
    """Write the directory for an image with these Kubernetes minors, replacing the files of an earlier one.

    Raises:
        Refusal: a minor, architecture or distribution is not supported, or an artifact cannot be verified.
        Trouble: the directory cannot be written.
    """
    if arch not in ARCHITECTURES:
        raise Refusal(f"architecture {arch} is not supported", fix=f"use one of {', '.join(ARCHITECTURES)}")
    required = dict.fromkeys(release for minor in minors for release in releases(artifacts, minor))
    for name, version in required:
        await artifacts.fetch(name, version, arch)
    try:
        await asyncio.to_thread(_write, artifacts, target, list(required), arch, distribution)
    except OSError as error:
        raise Trouble(f"the files for the image cannot be written: {error.strerror}", where=str(target)) from error
    names = tuple(f"{name} {version}" for name, version in required)
    return ImageBuild(target, names, f"sh {shlex.quote(str(target / 'build.sh'))}")


def releases(artifacts: Artifacts, minor: str) -> list[tuple[str, str]]:
    """The artifacts that nodes of a Kubernetes minor may need, with their versions.

    cri-dockerd and lego are left out: a deployment installs the first with Docker's engine, and the second with `acme`.
    """
    candidates = artifacts.table.artifacts(artifacts.versions(minor))
    return [(name, version) for name, version in candidates if name not in ("cri-dockerd", "lego")]


def _write(
    artifacts: Artifacts, target: Path, required: Sequence[tuple[str, str]], arch: str, distribution: str
) -> None:
    baked, elements = target / "artifacts", target / "elements"
    for directory in (baked, elements):
        shutil.rmtree(directory, ignore_errors=True)
    source = Path(description.__file__).parent / "elements"
    shutil.copytree(source, elements, ignore=shutil.ignore_patterns("__pycache__"))
    # diskimage-builder runs only executable scripts, and not every installation method preserves that mode.
    for script in elements.glob("*/*.d/*"):
        script.chmod(0o755)
    members = []
    for name, version in required:
        entry = read_entry(artifacts.cache, artifacts.table.release(name, version, arch).path)
        for member in entry.members.values() if entry else ():
            _copy(artifacts.cache / member.place, baked / member.place)
            members.append({"artifact": name, "version": version, "file": member.place, "sha256": member.sha256})
    (target / "manifest.json").write_text(
        json.dumps({"arch": arch, "files": members}, indent=2) + "\n", encoding="utf-8"
    )
    (target / "build.sh").write_text(_script(target.absolute(), arch, distribution), encoding="utf-8")


def _copy(source: Path, target: Path) -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    shutil.copy2(source, target)


def _script(target: Path, arch: str, distribution: str) -> str:
    elements, settings = DISTRIBUTIONS[distribution]
    exported = dict(settings) | {
        "ELEMENTS_PATH": str(target / "elements"),
        "GONDOLIER_BAKED": str(target / "artifacts"),
        "ARCH": ARCHITECTURES[arch],
        "DIB_CLOUD_INIT_DATASOURCES": _DATASOURCES,
    }
    lines = [f"export {name}={shlex.quote(value)}" for name, value in exported.items()]
    image = shlex.quote(str(target / f"gondolier-{distribution}"))
    command = (
        f"exec {BUILDER} -a {ARCHITECTURES[arch]} -o {image} {' '.join(elements)} cloud-init-datasources {ELEMENT}"
    )
    return "\n".join(["#!/bin/sh", "set -eu", *lines, command, ""])
