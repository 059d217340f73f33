"""Watches: existing objects, changes and lost connections."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncGenerator, AsyncIterator

import pytest

from core.kube.client.api import Cluster
from core.kube.client.watch import Added, Deleted, Delta, Lost, Modified, watch
from core.kube.rows import PodRow
from tests.unit.kube.fake_api import FakeApi, Fault
from tests.unit.kube.samples import PODS, pod


@pytest.fixture
async def deltas(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[AsyncIterator[Delta[PodRow]]]:
    monkeypatch.setattr("core.kube.client.watch._FIRST_PAUSE", 0.001)
    stream = watch(cluster, PODS, PodRow)
    yield stream
    assert isinstance(stream, AsyncGenerator)
    await stream.aclose()


async def _next(deltas: AsyncIterator[Delta[PodRow]], count: int) -> list[str]:
    return [_word(await anext(deltas)) for _ in range(count)]


def _word(delta: Delta[PodRow]) -> str:
    word = type(delta).__name__.lower()
    return f"{word} {delta.row.metadata.name}" if isinstance(delta, Added | Modified | Deleted) else word


async def test_existing_objects_come_before_changes(api: FakeApi, deltas: AsyncIterator[Delta[PodRow]]) -> None:
    api.put(f"{PODS}/a", pod("a"))
    assert await _next(deltas, 2) == ["added a", "synced"]
    api.put(f"{PODS}/b", pod("b"))
    api.put(f"{PODS}/a", pod("a", phase="Failed"))
    api.remove(f"{PODS}/b")
    assert await _next(deltas, 3) == ["added b", "modified a", "deleted b"]


async def test_a_lost_connection_loses_no_changes(api: FakeApi, deltas: AsyncIterator[Delta[PodRow]]) -> None:
    api.put(f"{PODS}/a", pod("a"))
    assert await _next(deltas, 2) == ["added a", "synced"]
    api.put(f"{PODS}/b", pod("b"))
    assert await _next(deltas, 1) == ["added b"]
    api.cut()
    api.put(f"{PODS}/c", pod("c"))
    assert await _next(deltas, 1) == ["added c"]
    assert len(api.asked("GET", "limit=")) == 1, "the collection was listed again"


async def test_only_differences_are_reported_after_a_compaction(
    api: FakeApi, deltas: AsyncIterator[Delta[PodRow]]
) -> None:
    for name in "abc":
        api.put(f"{PODS}/{name}", pod(name))
    assert await _next(deltas, 4) == ["added a", "added b", "added c", "synced"]
    api.put(f"{PODS}/x", pod("x"))
    assert await _next(deltas, 1) == ["added x"]
    api.cut()
    api.remove(f"{PODS}/a")
    api.put(f"{PODS}/b", pod("b", phase="Failed"))
    api.put(f"{PODS}/d", pod("d"))
    api.version += 1
    api.compact()
    assert sorted(await _next(deltas, 3)) == ["added d", "deleted a", "modified b"]
    assert await _next(deltas, 1) == ["synced"]


async def test_an_unavailable_server_is_reported_as_lost(api: FakeApi, deltas: AsyncIterator[Delta[PodRow]]) -> None:
    api.put(f"{PODS}/a", pod("a"))
    assert await _next(deltas, 2) == ["added a", "synced"]
    api.put(f"{PODS}/b", pod("b"))
    assert await _next(deltas, 1) == ["added b"]
    api.faults.append(Fault("GET", "/pods", 503, {"message": "etcd has no leader"}, times=2))
    api.cut()
    lost = [await anext(deltas), await anext(deltas)]
    assert all(isinstance(delta, Lost) and "etcd has no leader" in delta.reason for delta in lost)
    assert await _next(deltas, 1) == ["synced"]
    api.put(f"{PODS}/c", pod("c"))
    assert await _next(deltas, 1) == ["added c"]


async def test_missing_rights_are_reported_and_not_raised(api: FakeApi, deltas: AsyncIterator[Delta[PodRow]]) -> None:
    api.faults.append(Fault("GET", "/pods", 403, {"message": "bob may not list pods"}))
    first = await anext(deltas)
    assert isinstance(first, Lost)
    assert "bob may not list pods" in first.reason
    assert await _next(deltas, 1) == ["synced"]


async def test_a_pause_requested_by_the_server_is_respected(api: FakeApi, deltas: AsyncIterator[Delta[PodRow]]) -> None:
    api.faults.append(Fault("GET", "/pods", 429, {"message": "slow down"}, {"Retry-After": "3"}))
    first = await anext(deltas)
    assert isinstance(first, Lost)
    assert first.retry == 3


async def test_without_the_right_to_watch_the_collection_is_listed_again(
    api: FakeApi, deltas: AsyncIterator[Delta[PodRow]], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("core.kube.client.watch._UNWATCHED_SECONDS", 0.001)
    monkeypatch.setattr("core.kube.client.watch._UNWATCHED_LISTS", 1000)
    api.faults.append(Fault("GET", "watch=true", 403, {"message": "bob may not watch pods"}, times=1000))
    api.put(f"{PODS}/a", pod("a"))
    assert await _next(deltas, 2) == ["added a", "synced"]
    api.put(f"{PODS}/b", pod("b"))
    api.remove(f"{PODS}/a")
    assert await _next(deltas, 2) == ["added b", "deleted a"]
    assert len(api.asked("GET", "watch=true")) == 1
    api.faults.append(Fault("GET", "limit=", 403, {"message": "bob may not list pods"}))
    lost = await anext(deltas)
    assert isinstance(lost, Lost)
    assert (lost.reason, lost.forbidden) == ("alpha: bob may not list pods", True)
    assert await _next(deltas, 1) == ["synced"]


async def test_a_right_to_watch_that_is_granted_later_is_used(
    api: FakeApi, deltas: AsyncIterator[Delta[PodRow]], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("core.kube.client.watch._UNWATCHED_SECONDS", 0.001)
    monkeypatch.setattr("core.kube.client.watch._UNWATCHED_LISTS", 2)
    api.faults.append(Fault("GET", "watch=true", 403, {"message": "bob may not watch pods"}))
    assert await _next(deltas, 1) == ["synced"]
    coming = asyncio.ensure_future(_next(deltas, 1))
    await api.streaming()
    api.put(f"{PODS}/a", pod("a"))
    assert (await coming, len(api.asked("GET", "limit="))) == (["added a"], 3)
