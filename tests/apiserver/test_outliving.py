"""Data outlives declarations with the provider kubeconfig, on a real API server with its controllers."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from pathlib import Path

import pytest
import yaml

from core.kube.client.api import Cluster
from core.store.store import Store
from tests.apiserver.kubelet import run_pods
from tests.outliving import DEFINITION, STORAGE, STORIES, Object, Stage, claim, manifest, raw
from tests.simulator.lab import Lab

pytestmark = pytest.mark.long

SPACE = "outliving"


def _document(*components: Object) -> str:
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
        yield Stage(lab, cluster, _document, "kept")
        assert (await lab.backend.foreground.destroy("kept", lab.report)).good, lab.report.texts
        await lab.backend.live.close()
    kubelet.cancel()
    await asyncio.gather(kubelet, return_exceptions=True)
    assert await cluster.get(f"/api/v1/namespaces/{SPACE}") is None


@pytest.mark.parametrize("story", STORIES)
async def test_with_a_kubeconfig(stage: Stage, story: Callable[[Stage], Awaitable[None]]) -> None:
    await story(stage)


async def test_a_claim_is_not_deleted_to_change_it(stage: Stage) -> None:
    await stage.deploy(manifest("data", claim("fixed")))
    before = await stage.uids(claim("fixed"))
    changed = claim("fixed") | {"spec": STORAGE | {"accessModes": ["ReadWriteMany"]}}
    assert not (await stage.lab.deploy(_document(manifest("renamed", changed)))).good
    assert "immutable" in "\n".join(stage.lab.report.texts)
    assert await stage.uids(claim("fixed")) == before


async def test_a_crd_is_kept_for_a_foreign_object_with_a_surviving_owner(stage: Stage) -> None:
    await stage.deploy(manifest("kinds", DEFINITION))
    owner = await stage.cluster.apply(raw("ConfigMap", "harbour", "default"))
    boat = raw("Boat", "theirs", "default", "example.org/v1")
    reference = {"apiVersion": "v1", "kind": "ConfigMap", "name": "harbour", "uid": owner["metadata"]["uid"]}
    boat["metadata"]["ownerReferences"] = [reference]
    await stage.cluster.apply(boat)
    await stage.deploy()
    assert await stage.live(boat)
    for leftover in (DEFINITION, owner):
        await stage.cluster.delete(await stage.cluster.path_of(leftover))


def _stateful_set(replicas: int, policy: str) -> Object:
    spec = {
        "replicas": replicas,
        "selector": {"matchLabels": {"app": "queue"}},
        "template": {"metadata": {"labels": {"app": "queue"}}, "spec": {"containers": [{"name": "a", "image": "a"}]}},
        "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": STORAGE}],
        "persistentVolumeClaimRetentionPolicy": {"whenDeleted": policy, "whenScaled": policy},
    }
    return manifest("queue", raw("StatefulSet", "queue", version="apps/v1", spec=spec))


async def test_the_claims_that_a_stateful_set_takes_with_it_are_losses(stage: Stage) -> None:
    await stage.deploy(_stateful_set(2, "Delete"))
    async with asyncio.timeout(60):
        while not (await stage.live(claim("data-queue-1"))).get("metadata", {}).get("ownerReferences"):
            await asyncio.sleep(0.1)
    assert (await stage.plan(_stateful_set(1, "Retain")))[1] == []
    assert (await stage.plan(_stateful_set(1, "Delete")))[1] == [f"{SPACE}/data-queue-1"]
    assert (await stage.plan())[1] == [f"{SPACE}/data-queue-0", f"{SPACE}/data-queue-1"]
    await stage.deploy()
