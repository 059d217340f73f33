"""The replicas of a new cluster start on different nodes, although one worker is ready long before the other."""

from __future__ import annotations

from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from core.kube.client import paths
from core.kube.rows import PodRow
from core.store.store import Store
from tests.simulator.applications.conftest import Applications
from tests.simulator.applications.documents import CLUSTER, application, document, pod, port
from tests.simulator.kubernetes.builders import template

RAW = {
    "apiVersion": "apps/v1",
    "kind": "Deployment",
    "metadata": {"name": "raw"},
    "spec": {"replicas": 2, "selector": {"matchLabels": {"app": "raw"}}, "template": template(labels={"app": "raw"})},
}
DOCUMENT = document(
    CLUSTER | {"workers": {"count": 2}, "addons": {"ingress": True}},
    {"kind": "KubernetesManifest", "name": "raw", "cluster": "alpha", "manifests": [RAW]},
    pod("web", application("site", port(8080)), replicas=2),
)
WORKLOADS = ("coredns", "gondolier-ingress", "raw", "web")


@pytest.fixture
async def lab(tmp_path: Path) -> AsyncIterator[Applications]:
    with Store(tmp_path) as store:
        yield (lab := Applications(tmp_path, store))
        await lab.client.stop()


async def node_counts(lab: Applications) -> dict[str, int]:
    async with lab.cluster() as cluster:
        pods = await cluster.list(paths.pods(), PodRow)
    return {name: len({row.spec.node_name for row in pods if row.metadata.name.startswith(name)}) for name in WORKLOADS}


@pytest.mark.parametrize("failed_before", [False, True])
async def test_replicas_wait_for_a_slow_worker(lab: Applications, failed_before: bool) -> None:
    if failed_before:
        await lab.inject("wrong-host-key")
        assert not (await lab.deploy(DOCUMENT)).good
        await lab.clear()
    await lab.inject("slow-machine", "kube-3", parameters={"latency_ms": 150})
    outcome = await lab.deploy(DOCUMENT)
    assert outcome.good, outcome.message
    assert await node_counts(lab) == dict.fromkeys(WORKLOADS, 2)
