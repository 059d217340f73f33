"""Why pods have no node, in the words of the real scheduler and volume controller."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest

from core.api.live.diagnosis import Diagnosis
from core.api.objects import Target
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.tables.kinds import CLAIM, POD
from core.operations.diagnosis.explaining import Diagnoses
from tests.apiserver.servers import scheduling
from tests.simulator.live.world import ALPHA, NoMachines, SingleConnection

NAMESPACE = "why"


@pytest.fixture
async def why(cluster: Cluster, place: Path) -> AsyncIterator[Diagnoses]:
    """A node with 1 GiB that is ready for pods, and a scheduler."""
    capacity = {"cpu": "2", "memory": "1Gi", "pods": "10"}
    await cluster.create("/api/v1/namespaces", {"metadata": {"name": NAMESPACE}})
    await cluster.create("/api/v1/nodes", {"metadata": {"name": "small"}})
    await cluster.patch("/api/v1/nodes/small", {"spec": {"taints": None}})
    await cluster.patch("/api/v1/nodes/small/status", {"status": {"capacity": capacity, "allocatable": capacity}})
    with scheduling(place):
        yield Diagnoses(SingleConnection(cluster), NoMachines())
    await cluster.delete("/api/v1/nodes/small")
    await cluster.delete(f"/api/v1/namespaces/{NAMESPACE}")


async def create_pod(cluster: Cluster, name: str, memory: str = "10Mi", **spec: Any) -> Target:
    container = {"name": "main", "image": "nginx:1.29", "resources": {"requests": {"memory": memory}}}
    manifest = {"metadata": {"name": name}, "spec": {"containers": [container], **spec}}
    await cluster.create(paths.pods(NAMESPACE), manifest)
    return Target(ALPHA, POD, name, NAMESPACE)


async def wait_for_cause(why: Diagnoses, target: Target, cause: str) -> Diagnosis:
    """The diagnosis as soon as the controllers have processed the object."""
    async with asyncio.timeout(60):
        while True:
            diagnosis = await why.explain(target)
            if diagnosis.findings and diagnosis.findings[0].cause == cause:
                return diagnosis
            await asyncio.sleep(0.2)


async def test_pods_without_a_node_and_claims_without_a_volume(cluster: Cluster, why: Diagnoses) -> None:
    big = await create_pod(cluster, "big", "2Gi")
    diagnosis = await wait_for_cause(why, big, "unschedulable")
    assert diagnosis.reason.startswith("no node fits big: ")
    assert "too little memory (needs 2Gi)" in diagnosis.reason

    volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
    lost = await create_pod(cluster, "lost", volumes=volumes)
    diagnosis = await wait_for_cause(why, lost, "claim-missing")
    assert diagnosis.reason == "lost cannot start: its claim data does not exist"

    claim = {"accessModes": ["ReadWriteOnce"], "storageClassName": "fast"}
    claim["resources"] = {"requests": {"storage": "1Gi"}}
    path = paths.collection("v1", "persistentvolumeclaims", NAMESPACE)
    await cluster.create(path, {"metadata": {"name": "data"}, "spec": claim})
    diagnosis = await wait_for_cause(why, lost, "class-missing")
    assert diagnosis.reason == "lost waits for the volume data: its StorageClass fast does not exist"
    diagnosis = await wait_for_cause(why, Target(ALPHA, CLAIM, "data", NAMESPACE), "class-missing")
    assert "its StorageClass fast does not exist" in diagnosis.reason
