"""Every program and image of the version table can be downloaded from its publisher, for each architecture."""

from __future__ import annotations

import json
import subprocess
from collections.abc import AsyncIterator
from functools import cache
from pathlib import Path

import pytest

from core.cluster.spec.blueprint import Quirks
from core.cluster.spec.images import _IMAGES, system_image
from core.machines.artifacts import Artifacts, version_table
from core.machines.artifacts.table import ARCHITECTURES
from core.machines.state import Binary
from tests.conformance.documents import cluster_document
from tests.rendered.desired import collect
from tests.rendered.suites import REGISTRY

TABLE = version_table()
ARTIFACTS = {artifact: minor for minor, row in TABLE.minors.items() for artifact in TABLE.artifacts(row)}
"""A minor that has it, for each name and version."""

IMAGES = sorted({system_image(name, row) for row in TABLE.minors.values() for name in _IMAGES})

pytestmark = [pytest.mark.timeout(900), pytest.mark.parametrize("arch", sorted(set(ARCHITECTURES.values())))]


@pytest.fixture
async def artifacts(tmp_path: Path) -> AsyncIterator[Artifacts]:
    """An empty cache, and no mirror."""
    downloading = Artifacts(tmp_path)
    yield downloading
    await downloading.close()


@cache
def programs_of(minor: str) -> set[Binary]:
    """All that machines install, with either network and either runtime."""
    documents = (
        cluster_document(REGISTRY, "calico", version=minor),
        cluster_document(REGISTRY, "flannel", version=minor, runtime="docker"),
    )
    machines = (states for document in documents for states in collect(document, lambda _: Quirks()).states.values())
    return {binary for states in machines for state in states for binary in state.binaries}


@pytest.mark.parametrize(("name", "version"), ARTIFACTS)
async def test_an_artifact_matches_its_checksum_and_has_its_programs(
    artifacts: Artifacts, name: str, version: str, arch: str
) -> None:
    binaries = [binary for binary in programs_of(ARTIFACTS[name, version]) if binary.artifact == name]
    assert binaries, f"no machine installs {name}"
    for binary in binaries:
        assert all(program.size for program in await artifacts.programs(binary, arch))


@pytest.mark.parametrize("name", [name for name, source in TABLE.sources.items() if source.version])
async def test_a_program_that_is_in_no_row_matches_its_checksum(artifacts: Artifacts, name: str, arch: str) -> None:
    (program,) = await artifacts.programs(Binary(f"/{name}", *TABLE.independent(name)), arch)
    assert program.size


@pytest.mark.parametrize("image", IMAGES)
def test_an_image_is_published(image: str, arch: str, tmp_path: Path) -> None:
    subprocess.run(
        ["skopeo", "--override-arch", arch, "copy", "-q", f"docker://{image}", f"dir:{tmp_path}"], check=True
    )
    described = subprocess.run(["skopeo", "inspect", f"dir:{tmp_path}"], check=True, stdout=subprocess.PIPE)
    assert json.loads(described.stdout)["Architecture"] == arch
