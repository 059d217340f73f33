"""Two namespaces of a real API server: what it sets by itself is no difference; and a search over all its kinds."""

from __future__ import annotations

from typing import Any

from core.api.live.comparison import NamespaceRef
from core.api.live.search import SearchQuery
from core.api.objects import Target
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.tables.kinds import DEPLOYMENT
from core.operations.comparison import Comparison
from core.operations.search import Search
from tests.apiserver.servers import REAL
from tests.simulator.live.world import SingleConnection


class Real(SingleConnection):
    """The connection to the real server."""

    async def client(self, ref: object) -> Any:
        return self.opened


def _manifests(image: str) -> list[dict[str, Any]]:
    template = {
        "metadata": {"labels": {"app": "web"}},
        "spec": {"containers": [{"name": "site", "image": image, "ports": [{"containerPort": 80}]}]},
    }
    deployment = {"replicas": 1, "selector": {"matchLabels": {"app": "web"}}, "template": template}
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    service = {"type": "NodePort", "selector": {"app": "web"}, "ports": [{"port": 80}]}
    job = {"template": {"spec": {"restartPolicy": "Never", "containers": [{"name": "a", "image": "busybox"}]}}}
    return [
        {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}, "spec": deployment},
        {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"}, "spec": service},
        {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data"}, "spec": claim},
        {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "bare"}, "spec": template["spec"]},
        {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "once"}, "spec": job},
    ]


async def test_only_what_was_declared_differently_is_a_difference(cluster: Cluster) -> None:
    for name, image in (("left", "nginx:1.29"), ("right", "nginx:1.30")):
        await cluster.create(paths.collection("v1", "namespaces"), {"metadata": {"name": name}})
        for manifest in _manifests(image):
            manifest["metadata"]["namespace"] = name
            if manifest["kind"] == "Pod":
                manifest["spec"]["containers"][0]["image"] = "nginx:1.29"
            await cluster.apply(manifest)
    connection = Real(cluster)
    comparison = Comparison(connection)
    updates = [
        progress async for progress in comparison.namespaces(NamespaceRef(REAL, "left"), NamespaceRef(REAL, "right"))
    ]
    assert not [unread for progress in updates for unread in progress.unread]
    pairs = {pair.target.name + pair.kind.kind: pair for progress in updates for pair in progress.pairs}
    assert pairs.keys() >= {"webDeployment", "webService", "dataPersistentVolumeClaim", "barePod", "onceJob"}
    assert [(name, [field.path for field in pair.fields]) for name, pair in pairs.items() if not pair.equal] == [
        ("webDeployment", ["spec.template.spec.containers[site].image"])
    ]
    web = Target(REAL, DEPLOYMENT, "web", "left")
    await cluster.patch(paths.item("apps/v1", "deployments", "left", "web"), {"spec": {"replicas": 3}})
    applied = await comparison.applied(web)
    assert applied.left_title == "applied by gondolier"
    assert [(field.path, field.right) for field in applied.fields] == [("spec.replicas", "3")]
    results = [progress async for progress in Search(connection).find(SearchQuery("web", (REAL,), ("left",)))]
    assert not [unread for progress in results for unread in progress.unread]
    best = min((result for progress in results for result in progress.hits), key=lambda result: result.rank)
    assert str(best.target) == "Deployment left/web"
