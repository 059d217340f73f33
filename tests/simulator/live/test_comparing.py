"""Two simulated clusters: a search over both, and the differences of an object and of a namespace."""

from __future__ import annotations

from collections.abc import Mapping

import pytest

from core.api.live.comparison import NamespaceProgress, NamespaceRef, ObjectPair
from core.api.live.search import SearchHit, SearchQuery, Unread
from core.api.objects import Target
from core.kube.tables.kinds import DEPLOYMENT
from core.operations.comparison import Comparison
from core.operations.search import Search
from core.support.errors import NotFound
from tests.simulator.kubernetes.builders import template
from tests.simulator.live.several_clusters import AWAY, ONE, TWO, Clusters, clusters

__all__ = ["clusters"]


async def _search(clusters: Clusters, text: str, *namespaces: str) -> tuple[list[SearchHit], list[Unread]]:
    progress = [entry async for entry in Search(clusters).find(SearchQuery(text, (ONE, TWO, AWAY), namespaces))]
    assert progress[-1].answered == progress[-1].asked > 20
    hits = sorted((hit for entry in progress for hit in entry.hits), key=lambda hit: hit.rank)
    return hits, [unread for entry in progress for unread in entry.unread]


async def test_a_name_is_found_over_all_kinds_and_clusters_the_best_match_first(clusters: Clusters) -> None:
    clusters.make(ONE, "configmaps", "my-web", data={"a": "1"})
    clusters.deploy(TWO, "web", "nginx:1.29")
    clusters.make(TWO, "services", "website", spec={"ports": [{"port": 80}], "clusterIP": "10.96.0.77"})
    connections, unread = await _search(clusters, "WEB")
    assert [(str(hit.target), hit.target.cluster) for hit in connections] == [
        ("Deployment shop/web", TWO),
        ("Service shop/website", TWO),
        ("ConfigMap shop/my-web", ONE),
    ]
    assert unread == [Unread(AWAY, "", "@away: the API server does not answer")]
    connections, _ = await _search(clusters, "10.96.0.77", "shop")
    assert [(hit.target.name, hit.match) for hit in connections] == [("website", "IP 10.96.0.77")]
    connections, _ = await _search(clusters, "*", "shop")
    assert {hit.target.name for hit in connections} >= {"my-web", "web", "website"}


async def _compared(clusters: Clusters) -> Mapping[str, ObjectPair]:
    left, right = NamespaceRef(ONE, "shop"), NamespaceRef(TWO, "shop")
    progress: list[NamespaceProgress] = [update async for update in Comparison(clusters).namespaces(left, right)]
    assert progress[-1].compared == progress[-1].kinds
    assert not [unread for update in progress for unread in update.unread]
    return {str(pair.target): pair for update in progress for pair in update.pairs}


async def test_a_namespace_is_compared_between_two_clusters(clusters: Clusters) -> None:
    for ref, image in ((ONE, "nginx:1.29"), (TWO, "nginx:1.30")):
        clusters.deploy(ref, "web", image)
        clusters.make(ref, "configmaps", "same", data={"a": "1"})
        owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "web-1", "uid": "1", "controller": True}
        pod = {"metadata": {"name": f"web-1-{ref.cluster}", "namespace": "shop", "ownerReferences": [owner]}}
        clusters.objects[ref].create("pods", template() | pod)
    clusters.make(ONE, "secrets", "only-one", data={"key": "aGlkZGVu"})
    clusters.make(TWO, "services", "only-two", spec={"ports": [{"port": 80}]})
    connections = await _compared(clusters)
    assert {
        name: (pair.left is not None, pair.right is not None, pair.count) for name, pair in connections.items()
    } == {
        "Deployment shop/web": (True, True, 1),
        "ConfigMap shop/same": (True, True, 0),
        "Secret shop/only-one": (True, False, 0),
        "Service shop/only-two": (False, True, 0),
    }
    (field,) = connections["Deployment shop/web"].fields
    assert (field.path.rpartition(".")[2], field.left, field.right) == ("image", "nginx:1.29", "nginx:1.30")
    with pytest.raises(NotFound, match="namespace nowhere does not exist"):
        _ = [
            hit
            async for hit in Comparison(clusters).namespaces(NamespaceRef(ONE, "shop"), NamespaceRef(TWO, "nowhere"))
        ]


async def test_an_object_is_compared_with_its_counterpart(clusters: Clusters) -> None:
    clusters.deploy(ONE, "web", "nginx:1.29", 1)
    clusters.deploy(TWO, "web", "nginx:1.29", 3)
    left, right = (Target(ref, DEPLOYMENT, "web", "shop") for ref in (ONE, TWO))
    comparison = await Comparison(clusters).objects(left, right)
    assert (comparison.left_title, comparison.right_title) == ("lab/one", "@two")
    assert [(update.path, update.left, update.right) for update in comparison.fields] == [("spec.replicas", "1", "3")]
    assert "  replicas: 3\n" in comparison.right
    assert "uid" not in comparison.left
