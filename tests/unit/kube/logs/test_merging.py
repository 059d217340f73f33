"""Merged logs: sorted by time, robust against disconnects, and with limited memory."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncGenerator, Sequence
from contextlib import aclosing

import pytest

from core.api.logs import LogRecord, LogSource
from core.api.objects import ClusterRef
from core.kube.client.api import Cluster
from core.kube.logs.merging import Group, LogOptions, follow_groups, read_groups, sort_records
from core.support.errors import Trouble
from tests.unit.kube.conftest import kubeconfig
from tests.unit.kube.fake_api import FakeApi, LogFile
from tests.unit.kube.samples import PODS, pod, running, stamped

ALPHA, BETA = ClusterRef("lab", "alpha"), ClusterRef("lab", "beta")


@pytest.fixture(autouse=True)
def _no_pauses(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("core.kube.logs.merging.FLUSH_SECONDS", 0.001)
    monkeypatch.setattr("core.kube.logs.following._FIRST_PAUSE", 0.001)
    monkeypatch.setattr("core.kube.client.watch._FIRST_PAUSE", 0.001)


async def _until(stream: AsyncGenerator[Sequence[LogRecord], None], last: str) -> list[LogRecord]:
    records: list[LogRecord] = []
    async with asyncio.timeout(10):
        async for batch in stream:
            records += batch
            if any(record.text == last for record in batch):
                break
    return records


def _texts(records: Sequence[LogRecord]) -> list[str]:
    return [record.text for record in records if record.kind == "line"]


async def test_existing_lines_are_sorted_by_time_across_clusters(api: FakeApi, cluster: Cluster) -> None:
    for name in ("a", "b"):
        api.put(f"{PODS}/{name}", pod(name))
    await api.write("a", "site", stamped(1, "one"), stamped(4, "four"))
    await api.write("b", "site", stamped(2, "two"), stamped(3, "three"))
    groups = [Group(ALPHA, cluster, "default", "a"), Group(BETA, cluster, "default", "b")]
    async with aclosing(follow_groups(groups, LogOptions())) as stream:
        records = await _until(stream, "four")
    assert _texts(records) == ["one", "two", "three", "four"]
    assert [str(record.source.cluster) for record in records] == ["lab/alpha", "lab/beta", "lab/beta", "lab/alpha"]
    assert records[1].source is records[2].source


async def test_new_lines_survive_a_disconnect_and_none_is_repeated(api: FakeApi, cluster: Cluster) -> None:
    for name in ("a", "b"):
        api.put(f"{PODS}/{name}", pod(name))
        await api.write(name, "site", stamped(1, f"first of {name}"))
    async with aclosing(follow_groups([Group(ALPHA, cluster, "default", labels="id=web")], LogOptions())) as stream:
        records = await _until(stream, "first of b")
        await api.streaming(3)
        # Twice the same line in the same nanosecond are two lines.
        await api.write("a", "site", stamped(2, "twin"), stamped(2, "twin"))
        records += await _until(stream, "twin")
        api.cut()
        await api.write("b", "site", stamped(3, "last"))
        records += await _until(stream, "last")
    assert sorted(_texts(records)) == ["first of a", "first of b", "last", "twin", "twin"]


async def test_a_restart_is_a_record_between_the_lines(api: FakeApi, cluster: Cluster) -> None:
    api.put(f"{PODS}/a", pod("a"))
    await api.write("a", "site", stamped(1, "before"))
    async with aclosing(follow_groups([Group(ALPHA, cluster, "default", "a")], LogOptions())) as stream:
        records = await _until(stream, "before")
        await api.streaming(2)
        api.previous["a", "site"] = api.logs["a", "site"]
        await api.end_log("a", "site")
        api.logs["a", "site"] = LogFile([stamped(5, "after")])
        api.put(f"{PODS}/a", pod("a", **running("containerd://a-1", 1, "containerd://a-0")))
        records += await _until(stream, "after")
    kinds = [(record.kind, record.text) for record in records]
    assert kinds == [("line", "before"), ("restarted", "exit 1"), ("line", "after")]


async def test_an_outage_of_several_pods_is_one_record(api: FakeApi, cluster: Cluster) -> None:
    names = ("a", "b", "c")
    for name in names:
        api.put(f"{PODS}/{name}", pod(name))
        await api.write(name, "site", stamped(1, f"first of {name}"))
    async with aclosing(
        follow_groups([Group(ALPHA, cluster, "default", name) for name in names], LogOptions())
    ) as stream:
        records = await _until(stream, "first of c")
        await api.streaming(6)
        api.go_away()
        records += await anext(stream)
        api.unheard = None
        for name in names:
            await api.write(name, "site", stamped(2, f"last of {name}"))
        while len(_texts(records)) < 6:
            records += await anext(stream)
    events = [record for record in records if record.kind != "line"]
    assert [(record.kind, record.source.pod) for record in events] == [("lost", ""), ("back", "")]
    assert "does not answer" in events[0].text
    assert events[1].text == "after 1 s"


async def test_an_unreachable_cluster_is_reported_and_hides_no_other_log(
    api: FakeApi, cluster: Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("core.kube.logs.merging._SLOW_CLUSTER_SECONDS", 0.2)
    api.put(f"{PODS}/a", pod("a"))
    await api.write("a", "site", stamped(1, "one"), stamped(3, "three"))
    async with Cluster(kubeconfig("http://127.0.0.1:1"), "beta") as away:
        groups = [Group(BETA, away, "default", labels="id=web"), Group(ALPHA, cluster, "default", labels="id=web")]
        async with aclosing(follow_groups(groups, LogOptions())) as stream:
            records = await _until(stream, "three")
    assert next((str(record.source.cluster), record.kind) for record in records) == ("lab/beta", "lost")
    assert _texts(records) == ["one", "three"]


def test_events_keep_their_position_in_their_source() -> None:
    first, second = LogSource(ALPHA, "", "a", "site"), LogSource(ALPHA, "", "b", "site")
    begun = LogRecord(first, 4, "exit 1", "restarted")
    lines = [LogRecord(first, 5, "last"), begun, LogRecord(first, 4, "new"), LogRecord(first, 9, "newer")]
    others = [LogRecord(second, 8, "late"), LogRecord(second, 2, "early")]
    assert [record.text for record in sort_records([lines, others])] == [
        "early",
        "last",
        "exit 1",
        "new",
        "late",
        "newer",
    ]


async def test_an_unreadable_group_is_reported_and_hides_no_other_log(api: FakeApi, cluster: Cluster) -> None:
    api.put(f"{PODS}/a", pod("a"))
    await api.write("a", "site", stamped(1, "one"))
    groups = [Group(ALPHA, cluster, "default", "gone"), Group(ALPHA, cluster, "default", "a")]
    async with aclosing(follow_groups(groups, LogOptions())) as stream:
        records = await _until(stream, "one")
    assert [record.kind for record in records] == ["lost", "line"]
    assert "pod gone does not exist" in records[0].text


async def test_a_single_missing_pod_is_an_error(cluster: Cluster) -> None:
    with pytest.raises(Trouble, match="pod gone does not exist"):
        async for _ in follow_groups([Group(ALPHA, cluster, "default", "gone")], LogOptions()):
            pass


async def test_fifty_pods_are_read_concurrently(api: FakeApi, cluster: Cluster) -> None:
    names = [f"p{number}" for number in range(50)]
    for number, name in enumerate(names):
        api.put(f"{PODS}/{name}", pod(name))
        await api.write(name, "site", stamped(1, f"old {name}", number))
    async with aclosing(follow_groups([Group(ALPHA, cluster, "default", labels="id=web")], LogOptions())) as stream:
        records = await _until(stream, "old p49")
        await api.streaming(51)
        for name in names:
            await api.write(name, "site", stamped(2, f"new {name}"))
        while len(_texts(records)) < 100:
            records += await anext(stream)
    assert _texts(records)[:50] == [f"old {name}" for name in names]
    assert set(_texts(records)[50:]) == {f"new {name}" for name in names}


async def test_full_buffers_lose_no_line_and_keep_the_order(
    api: FakeApi, cluster: Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    api.put(f"{PODS}/a", pod("a"))
    monkeypatch.setattr("core.kube.logs.merging._BUFFERED_READS", 2)
    monkeypatch.setattr("core.kube.logs.following._QUEUE", 2)
    monkeypatch.setattr("core.kube.logs.following._BATCH", 10)
    await api.write("a", "site", *(stamped(1, f"line {number}", number) for number in range(1000)))
    async with aclosing(follow_groups([Group(ALPHA, cluster, "default", "a")], LogOptions())) as stream:
        first = await anext(stream)
        records = list(first) + await _until(stream, "line 999") if _texts(first)[-1] != "line 999" else list(first)
    assert _texts(records) == [f"line {number}" for number in range(1000)]


async def test_the_previous_run_is_read(api: FakeApi, cluster: Cluster) -> None:
    api.put(f"{PODS}/a", pod("a", **running("containerd://a-1", 1, "containerd://a-0")))
    api.put(f"{PODS}/b", pod("b"))
    api.previous["a", "site"] = LogFile([stamped(1, "it crashes")])
    group = Group(ALPHA, cluster, "default", labels="id=web")
    records = [record async for batch in read_groups([group], LogOptions(), previous=True) for record in batch]
    assert _texts(records) == ["it crashes"]


async def test_a_deleted_previous_run_does_not_affect_others(api: FakeApi, cluster: Cluster) -> None:
    for name in ("a", "b", "c"):
        api.put(f"{PODS}/{name}", pod(name, **running(f"containerd://{name}-1", 1, f"containerd://{name}-0")))
    api.previous["b", "site"] = LogFile([stamped(1, "one"), stamped(3, "three")])
    api.previous["c", "site"] = LogFile([stamped(2, "two"), stamped(4, "four")])
    groups = [Group(ALPHA, cluster, "default", labels="id=web"), Group(BETA, cluster, "default", "c")]
    records = [record async for batch in read_groups(groups, LogOptions(), previous=True) for record in batch]
    assert "lost" in [record.kind for record in records]
    assert _texts(records) == ["one", "two", "two", "three", "four", "four"]
