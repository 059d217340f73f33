"""A cluster is upgraded through three minor versions, and nothing goes back."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from core.machines.artifacts import version_table
from core.store.store import Store
from core.support.errors import Refusal
from tests.simulator.lab import Lab, deployed

DOCUMENT = """
environment: lab
provider: {kind: simulated}
components:
  - {kind: KubernetesCluster, name: alpha, version: "VERSION", workers: {count: 1}, gateways: {count: 1}}
"""


def document(version: str) -> str:
    return DOCUMENT.replace("VERSION", version)


@pytest.fixture(scope="module")
def old(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    """The home of a cluster with the oldest minor version."""
    home = tmp_path_factory.mktemp("old") / "home"
    with deployed(home, document("1.35")):
        yield home


def upgrade(plan: list[dict[str, Any]]) -> dict[str, Any]:
    """The step of a plan that prepares new versions."""
    return next(step for step in plan if step["phase"] == "upgrade")


@pytest.mark.parametrize("minor", ["1.36", "1.37"])
async def test_an_upgrade_shows_versions_and_removals_first(old: Path, minor: str) -> None:
    versions = version_table().versions(minor)
    with Store(old) as store:
        lab = Lab(old, store)
        await lab.backend.documents.apply(document(minor), "lab.yaml")
        step = upgrade(await lab.plan())
        assert f"→ {versions['kubernetes']}" in step["changes"][0]["subject"]
        assert any(f"Kubernetes {minor} removes" in text for text in step["advice"])
        outcome = await lab.deploy()
        assert outcome.good, lab.report.texts
        assert any(text.startswith("etcd: the snapshot from") for text in lab.report.texts)
        assert (await lab.component("alpha")).version == versions["kubernetes"]
        assert await lab.plan() == []


async def test_no_older_version_is_accepted(old: Path) -> None:
    newest = version_table().versions("1.37")["kubernetes"]
    with Store(old) as store:
        lab = Lab(old, store)
        for older in ("1.36", "1.37.0"):
            with pytest.raises(Refusal, match=f"cannot be downgraded from {newest} to {older}"):
                await lab.deploy(document(older))
