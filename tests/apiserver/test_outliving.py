"""Data outlives declarations with the provider kubeconfig, on a real API server with its controllers."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable

import pytest

from tests.apiserver.staging import SPACE
from tests.outliving import DEFINITION, STORAGE, STORIES, Object, Stage, claim, manifest, raw

pytestmark = pytest.mark.long


@pytest.mark.parametrize("story", STORIES)
async def test_with_a_kubeconfig(stage: Stage, story: Callable[[Stage], Awaitable[None]]) -> None:
    await story(stage)


async def test_a_claim_is_not_deleted_to_change_it(stage: Stage) -> None:
    await stage.deploy(manifest("data", claim("fixed")))
    before = await stage.uids(claim("fixed"))
    changed = claim("fixed") | {"spec": STORAGE | {"accessModes": ["ReadWriteMany"]}}
    assert not (await stage.lab.deploy(stage.document(manifest("renamed", changed)))).good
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
