"""Writes with preconditions, and drains during the deletion of a namespace, on a real API server."""

from __future__ import annotations

import asyncio
import contextlib
from typing import Any

import pytest

from core.engine.step import Level
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.client.errors import Conflict, NamespaceTerminating
from core.kube.operations.drain import drain
from core.kube.operations.scale import scale
from core.kube.rows import PodRow
from core.support.errors import Refusal
from core.workloads.pods.ownership import apply_owned, labels_of
from core.workloads.tenant import SOLE_TENANT

Object = dict[str, Any]

POD = {"containers": [{"name": "a", "image": "a"}]}
TEMPLATE = {"metadata": {"labels": {"id": "mine"}}, "spec": POD}
SPECS: dict[str, Object] = {
    "v1/ConfigMap": {"data": {"text": "a"}},
    "v1/Secret": {"stringData": {"text": "a"}},
    "v1/Service": {"spec": {"selector": {"id": "mine"}, "ports": [{"port": 80}]}},
    "v1/ReplicationController": {"spec": {"replicas": 0, "selector": {"id": "mine"}, "template": TEMPLATE}},
    "apps/v1/Deployment": {"spec": {"replicas": 0, "selector": {"matchLabels": {"id": "mine"}}, "template": TEMPLATE}},
    "v1/PersistentVolumeClaim": {
        "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    },
}


def _manifest(kind: str, name: str, **labels: str) -> Object:
    version, _, kind = kind.rpartition("/")
    metadata = {"name": name, "namespace": "default", "labels": labels}
    return {"apiVersion": version, "kind": kind, "metadata": metadata} | SPECS[f"{version}/{kind}"]


@pytest.mark.parametrize("kind", SPECS)
async def test_an_apply_requires_the_observed_version(cluster: Cluster, kind: str) -> None:
    owned = _manifest(kind, "mine", **SOLE_TENANT.labels("mine"))
    created = await cluster.apply(owned, over="")
    assert created["metadata"]["resourceVersion"] != "1"
    with pytest.raises(Conflict):
        await cluster.apply(owned, over="")
    owned["metadata"]["annotations"] = {"changed": "yes"}
    changed = await apply_owned(cluster, owned, SOLE_TENANT.owned_by("mine"))
    assert changed["metadata"]["uid"] == created["metadata"]["uid"]
    with pytest.raises(Conflict):
        await cluster.apply(owned, over=created["metadata"]["resourceVersion"])


@pytest.mark.parametrize("kind", SPECS)
async def test_a_foreign_object_is_not_adopted(cluster: Cluster, kind: str) -> None:
    foreign = await cluster.apply(_manifest(kind, "theirs"))
    with pytest.raises(Refusal, match=f"{kind.rpartition('/')[2]} theirs in namespace default"):
        await apply_owned(
            cluster, _manifest(kind, "theirs", **SOLE_TENANT.labels("mine")), SOLE_TENANT.owned_by("mine")
        )
    path = await cluster.path_of(foreign)
    assert not SOLE_TENANT.owns(labels_of(await cluster.get(path) or {}))


async def test_deleting_and_scaling_check_their_preconditions(cluster: Cluster) -> None:
    deployment = await cluster.apply(_manifest("apps/v1/Deployment", "seen"))
    path, metadata = await cluster.path_of(deployment), deployment["metadata"]
    assert await scale(cluster, "Deployment", "default", "seen", 1, uid=metadata["uid"]) == 0
    with pytest.raises(Conflict, match="replaced by a new object"):
        await scale(cluster, "Deployment", "default", "seen", 0, uid="another")
    with pytest.raises(Conflict):
        await cluster.delete(path, uid=metadata["uid"], version=metadata["resourceVersion"])
    assert await cluster.delete(path, uid=metadata["uid"])


async def test_a_drain_completes_despite_a_terminating_namespace(cluster: Cluster) -> None:
    """The pods are bound to a node without a kubelet, whose part the test plays."""
    node = "kube-9"
    await cluster.create("/api/v1/nodes", {"metadata": {"name": node}})
    await cluster.create("/api/v1/namespaces", {"metadata": {"name": "old"}})
    owner = {"apiVersion": "v1", "kind": "ReplicationController", "name": "x", "uid": "x", "controller": True}
    for namespace in ("default", "old"):
        metadata = {"name": "moving", "ownerReferences": [owner], "finalizers": ["example.org/held"]}
        await cluster.create(paths.pods(namespace), {"metadata": metadata, "spec": POD | {"nodeName": node}})
    await cluster.delete("/api/v1/namespaces/old")
    with pytest.raises(NamespaceTerminating, match="its namespace is being deleted"):
        await cluster.evict("old", "moving")
    messages: list[str] = []

    def report(text: str, level: Level = "info") -> None:
        messages.append(text)

    kubelet = asyncio.create_task(_let_go(cluster, node, messages))
    try:
        await drain(cluster, node, report, deadline=60)
    finally:
        kubelet.cancel()
        with contextlib.suppress(asyncio.CancelledError):
            await kubelet
    assert {"pod default/moving evicted", "pod old/moving evicted"} <= set(messages)
    await cluster.delete(paths.node(node))


async def _let_go(cluster: Cluster, node: str, messages: list[str]) -> None:
    """Remove terminating pods, as a kubelet does, once the refused eviction has been reported."""
    while True:
        await asyncio.sleep(0.2)
        for pod in await cluster.list(paths.pods(), PodRow, fields=f"spec.nodeName={node}"):
            if pod.metadata.deletion_timestamp and any("old/moving cannot be evicted yet" in line for line in messages):
                path = paths.pod(pod.metadata.namespace, pod.metadata.name)
                await cluster.patch(path, {"metadata": {"finalizers": None}})
                await cluster.delete(path, grace=0)
