"""What cannot be downloaded is refused before a machine is made, and what is installed needs no source."""

from __future__ import annotations

from collections.abc import AsyncIterator
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest

from core.api.home.choices import Image
from core.backend import Backend
from core.cluster.spec.versions import INSTALLED
from core.environment import context as environment_context
from core.environment.context import EnvironmentContext
from core.environment.plan.missing_programs import refuse_missing_programs
from core.machines.artifacts import Artifacts, version_table
from core.model.document import parse
from core.providers.nspawn.provider import NspawnCloud
from core.providers.openstack.objects.architecture import image_architecture
from core.providers.simulated.mirror import publish
from core.store.store import Store
from core.support.errors import Refusal
from tests.simulator.lab import Lines

DOCUMENT = """
environment: lab
provider: {kind: nspawn}
components: [{kind: KubernetesCluster, name: alpha, version: "1.36", network: flannel}]
"""
# The publishers are port 9 of this computer, where nothing listens.
TABLE = replace(
    version_table(),
    sources={
        name: replace(source, url=source.url.replace("https://", "http://127.0.0.1:9/"))
        for name, source in version_table().sources.items()
    },
)
VERSIONS = dict(TABLE.versions("1.36"))


@pytest.fixture
def mirror(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A mirror of everything for amd64, for a provider of such machines that has no obstacle and may make none."""

    async def preflight(*_: object) -> list[object]:
        return []

    root = tmp_path / "mirror"
    for artifact in TABLE.artifacts(VERSIONS):
        publish(root, [TABLE.release(*artifact, "amd64")])
    monkeypatch.setattr(
        environment_context, "open_artifacts", lambda *_: Artifacts(tmp_path / "cache", [root.as_uri()], TABLE)
    )
    monkeypatch.setattr("platform.machine", lambda: "x86_64")
    monkeypatch.setattr(NspawnCloud, "preflight", preflight)
    monkeypatch.setattr(NspawnCloud, "create", lambda *_: pytest.fail("a machine is made"))
    return root


@pytest.fixture
async def context(store: Store, mirror: Path) -> AsyncIterator[EnvironmentContext]:
    """A deployed cluster of arm64 machines, for which no source has anything."""
    store.values.set("lab", "alpha", INSTALLED, VERSIONS)
    opened = EnvironmentContext(store, parse(DOCUMENT))
    opened.load_components()
    opened.facts = {"kube-1": SimpleNamespace(arch="aarch64")}
    yield opened
    await opened.close()


async def test_plan_and_deployment_refuse_a_missing_checksum(store: Store, mirror: Path) -> None:
    backend = Backend(store)
    await backend.documents.apply(DOCUMENT, "lab.yaml")
    assert await backend.plans.deployment("lab")
    next(mirror.rglob("cni-plugin-flannel*.sha256")).unlink()
    with pytest.raises(Refusal, match=r"cannot download flannel-cni .*\.tgz\.sha256"):
        await backend.plans.deployment("lab")
    with pytest.raises(Refusal, match="cannot download flannel-cni"):
        await backend.foreground.deploy("lab", Lines())
    assert store.environments.require("lab").document is None


async def test_only_new_versions_need_a_source_for_existing_machines(context: EnvironmentContext) -> None:
    await refuse_missing_programs(context, ())
    context.store.values.set("lab", "alpha", INSTALLED, VERSIONS | {"runc": "1.0.0"})
    with pytest.raises(Refusal, match=r"runc \S+ for arm64"):
        await refuse_missing_programs(context, ())


async def test_new_machines_need_programs_for_their_own_architecture(
    context: EnvironmentContext, monkeypatch: pytest.MonkeyPatch
) -> None:
    await refuse_missing_programs(context, context.machine_specs())
    monkeypatch.setattr("platform.machine", lambda: "riscv64")
    with pytest.raises(Refusal, match="not published for riscv64"):
        await refuse_missing_programs(context, context.machine_specs())


@pytest.mark.parametrize(
    ("properties", "expected"),
    [
        ({"architecture": "AArch64"}, "aarch64"),
        ({"hw_architecture": "s390x"}, "s390x"),
        ({"architecture": "64 bit"}, ""),
    ],
)
def test_an_images_architecture_is_known_only_by_a_usual_name(properties: dict[str, str], expected: str) -> None:
    assert image_architecture(Image("id", "name", 0, 0, 0, "", tuple(properties.items()))) == expected
