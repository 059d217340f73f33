"""Cordoning and draining nodes."""

from __future__ import annotations

import asyncio
import time
from typing import Any

import msgspec
import pytest

from core.engine.step import Level
from core.kube.client.api import Cluster
from core.kube.operations.drain import cordon, drain, sort_pods, uncordon
from core.kube.rows import PodRow
from core.support.errors import Refusal, Trouble
from tests.unit.kube.fake_api import FakeApi, Fault
from tests.unit.kube.samples import PODS, Object, pod

NODE = "/api/v1/nodes/kube-2"


class Lines:
    def __init__(self) -> None:
        self.lines: list[tuple[str, Level]] = []

    def __call__(self, text: str, level: Level = "info") -> None:
        self.lines.append((text, level))

    def warnings(self) -> str:
        return "\n".join(text for text, level in self.lines if level == "warning")


@pytest.fixture(autouse=True)
def _short_pauses(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("core.kube.operations.drain._FIRST_PAUSE", 0.001)
    monkeypatch.setattr("core.kube.operations.drain._LONGEST_PAUSE", 0.01)


@pytest.fixture
def report(api: FakeApi) -> Lines:
    api.put(NODE, {"kind": "Node", "metadata": {"name": "kube-2"}, "spec": {}})
    return Lines()


@pytest.fixture
def deadline(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> float:
    """A deadline that passes as soon as an eviction is answered, however slow the computer is."""
    evict, seconds = cluster.evict, 30

    async def evict_and_advance_the_clock(*arguments: Any, **options: Any) -> None:
        try:
            await evict(*arguments, **options)
        finally:
            monkeypatch.setattr(asyncio.get_running_loop(), "time", lambda: time.monotonic() + seconds)

    monkeypatch.setattr(cluster, "evict", evict_and_advance_the_clock)
    return seconds


def _of(kind: str, name: str, **metadata: Any) -> Object:
    thing = pod(name)
    owner = {"kind": kind, "name": "owner", "controller": True}
    thing["metadata"] |= {"ownerReferences": [owner] if kind else []} | metadata
    return thing


async def test_a_drained_node_is_cordoned_and_keeps_only_its_own_pods(
    api: FakeApi, cluster: Cluster, report: Lines
) -> None:
    api.put(f"{PODS}/web", pod("web"))
    api.put(f"{PODS}/calico", _of("DaemonSet", "calico"))
    api.put(f"{PODS}/static", _of("Node", "static", annotations={"kubernetes.io/config.mirror": "x"}))
    api.put(f"{PODS}/elsewhere", pod("elsewhere") | {"spec": {"nodeName": "kube-3"}})
    await drain(cluster, "kube-2", report, deadline=20)
    left = sorted(path.rsplit("/", 1)[1] for path in api.objects if "/pods/" in path)
    assert left == ["calico", "elsewhere", "static"]
    assert api.objects[NODE]["spec"] == {"unschedulable": True}
    assert ("pod default/web evicted", "info") in report.lines


async def test_uncordon_reverses_cordon(api: FakeApi, cluster: Cluster, report: Lines) -> None:
    assert await cordon(cluster, "kube-2")
    assert api.objects[NODE]["spec"] == {"unschedulable": True}
    assert await uncordon(cluster, "kube-2")
    assert api.objects[NODE]["spec"] == {}
    assert not await cordon(cluster, "kube-9")


async def test_a_missing_node_counts_as_drained(api: FakeApi, cluster: Cluster, report: Lines) -> None:
    api.objects.pop(NODE)
    await drain(cluster, "kube-2", report)
    assert report.lines == []


async def test_an_eviction_is_retried_until_the_budget_allows_it(api: FakeApi, cluster: Cluster, report: Lines) -> None:
    api.put(f"{PODS}/web", pod("web"))
    said = {"message": "would violate", "details": {"causes": [{"reason": "DisruptionBudget", "message": "budget b"}]}}
    api.faults.append(Fault("POST", "/eviction", 429, said, times=3))
    await drain(cluster, "kube-2", report, deadline=20)
    assert f"{PODS}/web" not in api.objects
    assert report.warnings().count("budget b") == 1, "the same reason is said once"
    assert len(api.asked("POST", "/eviction")) == 4


async def test_a_waiting_drain_stops_when_its_node_is_uncordoned(api: FakeApi, cluster: Cluster, report: Lines) -> None:
    api.put(f"{PODS}/web", pod("web"))
    api.budgets["web"] = "The disruption budget web-budget needs 2 healthy pods and has 2 currently"

    def uncordon_at_the_first_refusal(text: str, level: Level = "info") -> None:
        if level == "warning":
            api.objects[NODE]["spec"].clear()
            api.budgets.clear()

    with pytest.raises(Trouble, match="was uncordoned, so its drain has stopped"):
        await drain(cluster, "kube-2", uncordon_at_the_first_refusal, while_cordoned=True)
    assert f"{PODS}/web" in api.objects


async def test_a_blocked_drain_names_pod_and_budget(
    api: FakeApi, cluster: Cluster, report: Lines, deadline: float
) -> None:
    api.put(f"{PODS}/web", pod("web"))
    api.budgets["web"] = "The disruption budget web-budget needs 2 healthy pods and has 2 currently"
    with pytest.raises(Trouble, match=r"default/web.*web-budget"):
        await drain(cluster, "kube-2", report, deadline=deadline)
    assert f"{PODS}/web" in api.objects


async def test_force_deletes_pods_after_the_deadline(
    api: FakeApi, cluster: Cluster, report: Lines, deadline: float
) -> None:
    api.put(f"{PODS}/web", pod("web"))
    api.budgets["web"] = "The disruption budget web-budget needs 2 healthy pods and has 2 currently"
    await drain(cluster, "kube-2", report, deadline=deadline, force=True)
    assert f"{PODS}/web" not in api.objects
    assert "default/web is deleted regardless" in report.warnings()


async def test_a_steady_drain_leaves_every_workload_a_replica(api: FakeApi, cluster: Cluster, report: Lines) -> None:
    """The second of two replicas stays until there is another one elsewhere."""
    path = "/apis/apps/v1/namespaces/default/replicasets/web-1"
    api.put(path, {"kind": "ReplicaSet", "spec": {"replicas": 2, "selector": {"matchLabels": {"id": "web"}}}})
    for name in "ab":
        api.put(f"{PODS}/{name}", pod(name))
    draining = asyncio.ensure_future(drain(cluster, "kube-2", report, deadline=20, steady=True))
    while len(api.asked("GET", path)) < 4:
        await asyncio.sleep(0)
    assert sum(f"{PODS}/{name}" in api.objects for name in "ab") == 1
    new = pod("new")
    new["spec"]["nodeName"] = "kube-3"
    api.put(f"{PODS}/new", new)
    await draining
    assert not {f"{PODS}/a", f"{PODS}/b"} & api.objects.keys()


async def test_a_pod_that_does_not_terminate_is_named(
    api: FakeApi, cluster: Cluster, report: Lines, deadline: float
) -> None:
    api.put(f"{PODS}/web", pod("web"))
    api.lingering.add("web")
    with pytest.raises(Trouble, match=r"default/web.*has not reported that it ended"):
        await drain(cluster, "kube-2", report, deadline=deadline)


async def test_pods_without_a_controller_are_only_deleted_by_force(
    api: FakeApi, cluster: Cluster, report: Lines
) -> None:
    api.put(f"{PODS}/lonely", _of("", "lonely"))
    with pytest.raises(Refusal, match="default/lonely"):
        await drain(cluster, "kube-2", report)
    assert f"{PODS}/lonely" in api.objects
    await drain(cluster, "kube-2", report, force=True)
    assert f"{PODS}/lonely" not in api.objects
    assert "default/lonely has no controller" in report.warnings()


async def test_only_the_evictions_in_a_terminating_namespace_are_retried(
    api: FakeApi, cluster: Cluster, report: Lines
) -> None:
    for name in ("web", "leaving"):
        api.put(f"{PODS}/{name}", pod(name))
    why = "unable to create new content in namespace old because it is being terminated"
    said = {"message": why, "details": {"causes": [{"reason": "NamespaceTerminating", "message": why}]}}
    api.faults.append(Fault("POST", "/pods/leaving/eviction", 403, said, times=3))
    await drain(cluster, "kube-2", report, deadline=20)
    assert len(api.asked("POST", "/pods/web/eviction")) == 1
    assert len(api.asked("POST", "/pods/leaving/eviction")) == 4
    assert not [path for path in api.objects if path.startswith(PODS)]
    assert report.warnings().count("its namespace is being deleted") == 1


async def test_emptydir_data_is_only_deleted_with_permission(api: FakeApi, cluster: Cluster, report: Lines) -> None:
    spec = {"nodeName": "kube-2", "volumes": [{"name": "tmp", "emptyDir": {}}]}
    api.put(f"{PODS}/cache", pod("cache") | {"spec": spec})
    with pytest.raises(Refusal, match=r"emptyDir volumes: default/cache .*--delete-emptydir-data"):
        await drain(cluster, "kube-2", report)
    assert f"{PODS}/cache" in api.objects
    assert api.objects[NODE]["spec"] == {}, "a refused drain closes no node"
    await drain(cluster, "kube-2", report, empty=True)
    assert f"{PODS}/cache" not in api.objects
    assert "default/cache loses the data in its emptyDir volumes" in report.warnings()


async def test_temporary_volumes_of_a_document_need_no_permission(
    api: FakeApi, cluster: Cluster, report: Lines
) -> None:
    spec = {"nodeName": "kube-2", "volumes": [{"name": "tmp", "emptyDir": {}}]}
    api.put(f"{PODS}/web", _of("ReplicaSet", "web", annotations={"gondolier.io/declared": "x"}) | {"spec": spec})
    await drain(cluster, "kube-2", report)
    assert f"{PODS}/web" not in api.objects


def test_pods_are_sorted_by_how_draining_treats_them() -> None:
    volumes = {"nodeName": "kube-2", "volumes": [{"name": "tmp", "emptyDir": {}}]}
    things = [
        pod("moves") | {"spec": volumes},
        _of("DaemonSet", "stays"),
        _of("DaemonSet", "ended") | {"status": {"phase": "Succeeded"}},
        _of("", "orphan"),
        _of("", "done") | {"status": {"phase": "Succeeded"}},
    ]
    sorted_pods = sort_pods([msgspec.convert(thing, PodRow) for thing in things])
    assert [each.metadata.name for each in sorted_pods.moved] == ["moves", "ended", "done"]
    assert [each.metadata.name for each in sorted_pods.kept] == ["stays"]
    assert [each.metadata.name for each in sorted_pods.orphans] == ["orphan"]
    assert [each.metadata.name for each in sorted_pods.losing] == ["moves"]
