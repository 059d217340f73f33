"""Published charts, unchanged, from a repository and from a registry to the real API server and back."""

from __future__ import annotations

import asyncio
from pathlib import Path

import pytest

from core.kube.client import paths
from core.kube.client.api import Cluster
from tests.apiserver.deploying import operator_of
from tests.apiserver.kubelet import run_pods
from tests.mirror.charts import PASSWORD, USER, oci_registry, published, repository, version_of
from tests.releases import needs_helm, release

pytestmark = [needs_helm, pytest.mark.timeout(900)]

CLASS = "/apis/storage.k8s.io/v1/storageclasses/disks"


async def test_charts_are_installed_upgraded_and_removed(
    cluster: Cluster, place: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    metrics_chart, storage_chart = published("metrics-server"), published("local-path-provisioner")
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "registry/ca.crt"))
    monkeypatch.setenv("ROBOT", PASSWORD)
    async with operator_of(cluster, place, tmp_path, monkeypatch) as operator, asyncio.TaskGroup() as tasks:
        kubelet = tasks.create_task(run_pods(cluster, operator.namespace))
        with (
            repository(tmp_path / "index", metrics_chart) as url,
            oci_registry(tmp_path / "registry", storage_chart) as oci,
        ):
            metrics = release(
                "metrics-server", chart="metrics-server", repository=url, version=version_of(metrics_chart)
            )
            storage = release("disks", chart=f"{oci}/local-path-provisioner", version=version_of(storage_chart))
            storage |= {"login": {"username": USER, "password": {"env": "ROBOT"}}}
            storage |= {"values": {"storageClass": {"name": "disks"}}}
            plan = await operator.plan(metrics, storage)
        for change in ("create APIService", "create StorageClass disks", "create ClusterRole system:metrics-server"):
            assert change in plan
        await operator.deploy(metrics, storage)
        assert await cluster.get(CLASS)

        metrics |= {"values": {"replicas": 2}}
        plan = await operator.plan(metrics, storage)
        assert [line.split()[2] for line in plan.splitlines() if " update " in line] == ["Helm", "Deployment"]
        await operator.deploy(metrics, storage)
        deployment = await cluster.get(paths.item("apps/v1", "deployments", operator.namespace, "metrics-server")) or {}
        assert deployment["status"]["availableReplicas"] == 2

        assert await operator.losses() == []
        await operator.deploy()
        assert await cluster.get(CLASS) is None
        kubelet.cancel()
