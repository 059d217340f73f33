"""A budget counts as blocking a drain only where a real API server refuses to evict a pod that is ready."""

from __future__ import annotations

import asyncio
from types import SimpleNamespace
from typing import Any

import pytest

from core.cluster.spec.layout import Node
from core.cluster.updates.draining import BlockedDrain, drain_changes
from core.kube.client.api import Cluster
from core.model.schema.cluster import KubernetesCluster
from core.support.errors import Transient

PODS = "/api/v1/namespaces/default/pods"
BUDGETS = "/apis/policy/v1/namespaces/default/poddisruptionbudgets"
RUNNING = {"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}}


async def ready_pod(cluster: Cluster, name: str, limit: dict[str, Any]) -> dict[str, Any]:
    """The only pod of a ReplicaSet on a node of the same name, once its budget has counted it."""
    labels, metadata = {"held": name}, {"name": name, "namespace": "default"}
    pod = {"metadata": {"labels": labels}, "spec": {"nodeName": name, "containers": [{"name": "a", "image": "a"}]}}
    selector = {"selector": {"matchLabels": labels}}
    spec = {**selector, "replicas": 1, "template": pod}
    await cluster.apply({"apiVersion": "apps/v1", "kind": "ReplicaSet", "metadata": metadata, "spec": spec})
    budget = {"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": metadata, "spec": selector | limit}
    await cluster.apply(budget)
    while not (pods := await cluster.list(PODS, dict, labels=f"held={name}")):
        await asyncio.sleep(0.1)
    await cluster.patch(f"{PODS}/{pods[0]['metadata']['name']}/status", RUNNING)
    while not ((await cluster.get(f"{BUDGETS}/{name}")) or {})["status"]["currentHealthy"]:
        await asyncio.sleep(0.1)
    return dict(pods[0]["metadata"])


@pytest.mark.parametrize(
    ("name", "limit", "blocked"),
    [
        ("held-one", {"minAvailable": 1}, True),
        ("held-half", {"minAvailable": "50%"}, True),
        ("held-none", {"maxUnavailable": 0}, True),
        ("held-quarter", {"maxUnavailable": "25%"}, False),
    ],
)
async def test_the_plan_agrees_with_the_eviction(
    cluster: Cluster, name: str, limit: dict[str, Any], blocked: bool
) -> None:
    async def api() -> Cluster:
        return cluster

    declared = SimpleNamespace(cluster=KubernetesCluster(name="alpha", version="1.36"))
    context: Any = SimpleNamespace(name="alpha", api=api, blueprint=declared)
    pod, node = await ready_pod(cluster, name, limit), Node(name, "worker", 2)
    if blocked:
        with pytest.raises(BlockedDrain, match=f"budget {name}"):
            await drain_changes(context, node, {"spec": {}})
        with pytest.raises(Transient, match="disruption budget"):
            await cluster.evict("default", pod["name"], uid=pod["uid"])
    else:
        assert await drain_changes(context, node, {"spec": {}})
        await cluster.evict("default", pod["name"], uid=pod["uid"])
    await cluster.delete(f"/apis/apps/v1/namespaces/default/replicasets/{name}")
    await cluster.delete(f"{BUDGETS}/{name}")
    await cluster.delete(f"{PODS}/{pod['name']}", grace=0)
