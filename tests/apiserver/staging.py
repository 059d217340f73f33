"""An environment with the provider kubeconfig, whose pods a stand-in for the kubelet runs."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from pathlib import Path

import pytest
import yaml

from core.kube.client.api import Cluster
from core.store.store import Store
from tests.apiserver.kubelet import run_pods
from tests.outliving import Object, Stage
from tests.simulator.lab import Lab

SPACE = "outliving"


def document(*components: Object) -> str:
    provider = {"kind": "kubeconfig", "context": "prod", "namespace": SPACE, "create_namespace": True}
    return yaml.safe_dump({"environment": "kept", "provider": provider, "components": list(components)})


@pytest.fixture
async def stage(
    cluster: Cluster, config: Object, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> AsyncIterator[Stage]:
    """An environment in a namespace of its own, which goes with it."""
    context = {"name": "prod", "context": config["contexts"][0]["context"]}
    tmp_path.joinpath("kubeconfig").write_text(yaml.safe_dump(config | {"contexts": [context]}))
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "kubeconfig"))
    cluster.namespace = SPACE
    kubelet = asyncio.create_task(run_pods(cluster, SPACE))
    with Store(tmp_path / "home") as store:
        lab = Lab(tmp_path / "home", store, "kept")
        yield Stage(lab, cluster, document, "kept")
        assert (await lab.backend.foreground.destroy("kept", lab.report)).good, lab.report.texts
        await lab.backend.live.close()
    kubelet.cancel()
    await asyncio.gather(kubelet, return_exceptions=True)
    assert await cluster.get(f"/api/v1/namespaces/{SPACE}") is None
