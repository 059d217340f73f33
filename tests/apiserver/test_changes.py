"""The timeline of a real API server: who scaled, changed an image, edited, cordoned and deleted."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import aclosing
from pathlib import Path

import pytest

from core.api.live.changes import ChangesQuery, Timeline
from core.api.objects import Target
from core.backend.journal import Journal
from core.kube.client import paths
from core.kube.client.api import Cluster
from core.kube.tables.kinds import DEPLOYMENT
from core.operations.changes.timeline import Changes
from core.store.store import Store
from tests.apiserver.servers import REAL
from tests.simulator.live.world import SingleConnection

SPACE = "changing"
WEB = Target(REAL, DEPLOYMENT, "web", SPACE)
_DEPLOYMENTS = paths.collection("apps/v1", "deployments", SPACE)
_SETTINGS = paths.collection("v1", "configmaps", SPACE)


def _web(image: str) -> dict[str, object]:
    container = {"name": "site", "image": image}
    template = {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [container]}}
    return {"replicas": 2, "selector": {"matchLabels": {"app": "web"}}, "template": template}


def _entries(timeline: Timeline) -> set[tuple[str, str, str]]:
    return {(change.what, change.subject, change.text) for change in timeline.changes}


async def _until(changes: Changes, query: ChangesQuery, condition: Callable[[Timeline], bool]) -> Timeline:
    async with aclosing(changes.timeline(query)) as timelines:
        async for timeline in timelines:
            if condition(timeline):
                return timeline
    raise AssertionError("the timeline ended")


async def test_changes_by_others_are_reported_and_stored(cluster: Cluster, tmp_path: Path) -> None:
    await cluster.create("/api/v1/namespaces", {"metadata": {"name": SPACE}})
    await cluster.create("/api/v1/nodes", {"metadata": {"name": "kube-7", "labels": {"a": "b"}}})
    await cluster.create(_DEPLOYMENTS, {"metadata": {"name": "web"}, "spec": _web("nginx:1.29")})
    await cluster.create(_SETTINGS, {"metadata": {"name": "settings"}, "data": {"level": "info"}})
    in_namespace, everywhere = ChangesQuery((REAL,), (SPACE,)), ChangesQuery((REAL,))
    with Store(tmp_path) as store:
        changes = Changes(store.home, Journal(store), SingleConnection(cluster))
        first = await changes.read(in_namespace)
        assert ("create", "Deployment web", "2 × nginx:1.29") in _entries(first)

        async with aclosing(changes.timeline(everywhere)) as timelines:
            async for timeline in timelines:
                if timeline.complete:
                    break
            image = [{"op": "replace", "path": "/spec/template/spec/containers/0/image", "value": "nginx:1.30"}]
            await cluster.patch_json(f"{_DEPLOYMENTS}/web", image)
            await cluster.patch(f"{_DEPLOYMENTS}/web/scale", {"spec": {"replicas": 5}})
            await cluster.patch(f"{_SETTINGS}/settings", {"data": {"more": "1"}})
            await cluster.patch("/api/v1/nodes/kube-7", {"spec": {"unschedulable": True}})
            await cluster.delete(f"{_SETTINGS}/settings")
            expected = {
                ("scale", "Deployment web", "2 → 5 replicas"),
                ("delete", "ConfigMap settings", "deleted"),
                ("node", "Node kube-7", "cordoned"),
            }
            async for timeline in timelines:
                if expected <= _entries(timeline):
                    break
        await changes.close()

        # Another console, after the objects that could tell are gone.
        await cluster.delete(f"{_DEPLOYMENTS}/web")
        later = Changes(store.home, Journal(store), SingleConnection(cluster))
        entries = _entries(await later.read(in_namespace))
        assert ("delete", "ConfigMap settings", "deleted") in entries
        assert ("delete", "Deployment web", "deleted while no console was watching") in entries
        assert any(verb == "rollout" and "nginx:1.29 → 1.30" in text for verb, _, text in entries)
        await later.close()


async def test_an_object_is_compared_with_its_previous_version(cluster: Cluster, tmp_path: Path) -> None:
    await cluster.create("/api/v1/namespaces", {"metadata": {"name": "comparing"}})
    path = paths.collection("apps/v1", "deployments", "comparing")
    await cluster.create(path, {"metadata": {"name": "web"}, "spec": _web("nginx:1.29")})
    target = Target(REAL, DEPLOYMENT, "web", "comparing")
    with Store(tmp_path) as store:
        changes = Changes(store.home, Journal(store), SingleConnection(cluster))
        query = ChangesQuery((REAL,), target=target)
        await changes.read(query)
        await cluster.patch(f"{path}/web", {"spec": {"paused": True}})
        (version,) = await changes.versions(target)
        assert "+paused: true" in await changes.compare(target, version.id)
        await changes.close()


@pytest.mark.parametrize("namespaces", [(), ("default",)])
async def test_a_forbidden_cluster_is_reported(stranger: Cluster, tmp_path: Path, namespaces: tuple[str, ...]) -> None:
    with Store(tmp_path) as store:
        changes = Changes(store.home, Journal(store), SingleConnection(stranger))
        (source,) = (await changes.read(ChangesQuery((REAL,), namespaces))).sources
        assert source.complete and source.away and source.missing == ("the cluster",) and "guest" in source.trouble
        await changes.close()
