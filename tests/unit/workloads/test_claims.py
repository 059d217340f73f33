"""Volume claims: created with their pod, on a worker's disk if the cluster has no storage class, and never deleted."""

from __future__ import annotations

import pytest

from core.model.schema.declaration import Declaration
from core.support.errors import Refusal
from tests.unit.workloads.world import DEPLOYMENTS, World, application, declare, web

CLAIMS = "/api/v1/namespaces/default/persistentvolumeclaims"
VOLUMES = "/api/v1/persistentvolumes"
CLASSES = "/apis/storage.k8s.io/v1/storageclasses"


def stored(**fields: str) -> Declaration:
    volume = {"kind": "claim", "claim": "web-data", "size": "1Gi"} | fields
    return declare(web(application(volumes={"/data": volume})))


def node(world: World, name: str, **spec: object) -> None:
    world.api.put(f"/api/v1/nodes/{name}", {"spec": spec, "status": {}})


async def test_without_a_storage_class_a_workers_disk_is_used(world: World) -> None:
    node(world, "gateway-1", taints=[{"key": "gondolier.io/gateway", "effect": "NoSchedule"}])
    node(world, "kube-3")
    node(world, "kube-2")
    await world.deploy(stored())
    (name,) = world.names(VOLUMES)
    volume = world.api.objects[f"{VOLUMES}/{name}"]["spec"]
    assert volume["nodeAffinity"]["required"]["nodeSelectorTerms"][0]["matchExpressions"][0]["values"] == ["kube-2"]
    assert volume["persistentVolumeReclaimPolicy"] == "Retain"
    assert world.api.objects[f"{CLAIMS}/web-data"]["spec"]["volumeName"] == name
    assert any("its data is stored only on the disk of kube-2" in line for line in world.lines)
    assert await world.deploy(stored()) == []


async def test_a_default_storage_class_is_used(world: World) -> None:
    annotations = {"storageclass.kubernetes.io/is-default-class": "true"}
    world.api.put(f"{CLASSES}/fast", {"metadata": {"name": "fast", "annotations": annotations}})
    await world.deploy(stored())
    assert world.names(VOLUMES) == []
    assert "storageClassName" not in world.api.objects[f"{CLAIMS}/web-data"]["spec"]


async def test_an_unknown_storage_class_is_refused(world: World) -> None:
    with pytest.raises(Refusal, match=r"claim web-data: the cluster has no storage class fast \(available: none\)"):
        await world.deploy(stored(storage_class="fast"))


async def test_data_is_kept_when_the_pod_is_removed(world: World) -> None:
    node(world, "kube-2")
    await world.deploy(stored())
    await world.deploy(declare())
    assert world.names(DEPLOYMENTS) == []
    assert len(world.names(VOLUMES)) == 1
    assert world.names(CLAIMS) == ["web-data"]
