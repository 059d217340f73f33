"""Live tables: merged from clusters and namespaces, and kept current."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import aclosing

import pytest

from core.api.objects import ClusterRef, Kind
from core.api.tables import TableChanged, TableQuery
from core.kube.client.api import Cluster
from core.kube.listings.listing import Listing
from core.kube.objects.discovery import Kinds, discover
from core.kube.tables.kinds import POD, SECRET, known_kind
from core.support.errors import Refusal, Unreachable
from tests.unit.kube.fake_api import FakeApi, Fault
from tests.unit.kube.samples import PODS, pod, running

ALPHA, BETA = ClusterRef("lab", "alpha"), ClusterRef("lab", "beta")
WIDGET = Kind("Widget", "widgets", "example.org/v1")
WIDGETS = "/apis/example.org/v1/namespaces/default/widgets"


@pytest.fixture(autouse=True)
def _no_pauses(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("core.kube.listings.listing.FLUSH_SECONDS", 0.001)
    monkeypatch.setattr("core.kube.client.watch._FIRST_PAUSE", 0.001)


def _listing(cluster: Cluster, kind: Kind = POD, *refs: ClusterRef, **wanted: object) -> Listing:
    async def opened(ref: ClusterRef) -> Cluster:
        return cluster

    return Listing(TableQuery(refs or (ALPHA,), kind.id, **wanted), kind, opened)


async def _until(changes: AsyncIterator[TableChanged], done: Callable[[], bool]) -> list[TableChanged]:
    """The batches up to the one after which it is so."""
    batches = []
    async with asyncio.timeout(10):
        async for batch in changes:
            batches.append(batch)
            if done():
                break
    return batches


def _names(listing: Listing) -> set[str]:
    return {row.name for row in listing.rows.values()}


async def test_existing_rows_come_before_changes(api: FakeApi, cluster: Cluster) -> None:
    api.put(f"{PODS}/a", pod("a"))
    listing = _listing(cluster)
    async with listing.running(), aclosing(listing.changes()) as changes:
        await _until(changes, lambda: listing.sources[0].synced)
        assert _names(listing) == {"a"}
        api.put(f"{PODS}/b", pod("b"))
        await _until(changes, lambda: "b" in _names(listing))
        key = next(row.key for row in listing.rows.values() if row.name == "a")
        api.remove(f"{PODS}/a")
        told = await _until(changes, lambda: _names(listing) == {"b"})
    assert told[-1].gone == (key,)


async def test_the_first_rows_do_not_wait_for_a_pause(
    api: FakeApi, cluster: Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("core.kube.listings.listing.FLUSH_SECONDS", 3600)
    api.put(f"{PODS}/a", pod("a"))
    listing = _listing(cluster)
    async with listing.running(), aclosing(listing.changes()) as changes:
        batches = await _until(changes, lambda: bool(listing.rows))
    assert not batches[0].rows
    assert [row.name for row in batches[-1].rows] == ["a"]


async def test_changes_of_an_object_are_combined(api: FakeApi, cluster: Cluster) -> None:
    api.put(f"{PODS}/a", pod("a"))
    listing = _listing(cluster)
    async with listing.running(), aclosing(listing.changes()) as changes:
        await _until(changes, lambda: listing.sources[0].synced)
        for restarts in range(5):
            api.put(f"{PODS}/a", pod("a", **running("containerd://a", restarts)))

        def last() -> bool:
            row = next(iter(listing.rows.values()))
            return bool(row.row.status.container_statuses[0].restart_count == 4)

        told = await _until(changes, last)
    assert {len(batch.rows) for batch in told} - {0} == {1}


async def test_several_namespaces_and_clusters_are_one_table(api: FakeApi, cluster: Cluster) -> None:
    api.put(f"{PODS}/a", pod("a"))
    api.put("/api/v1/namespaces/other/pods/b", pod("b") | {"metadata": {"name": "b", "namespace": "other"}})
    api.put("/api/v1/namespaces/third/pods/c", pod("c") | {"metadata": {"name": "c", "namespace": "third"}})
    listing = _listing(cluster, POD, ALPHA, BETA, namespaces=("default", "other"))
    async with listing.running(), aclosing(listing.changes()) as changes:
        await _until(changes, lambda: all(source.synced for source in listing.sources))
        listed = {(str(row.cluster), row.namespace, row.name) for row in listing.rows.values()}
    assert listed == {
        (ref, ns, name) for ref in ("lab/alpha", "lab/beta") for ns, name in (("default", "a"), ("other", "b"))
    }


async def test_a_disconnected_source_is_retried_on_demand(
    api: FakeApi, cluster: Cluster, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("core.kube.client.watch._FIRST_PAUSE", 60.0)
    api.put(f"{PODS}/a", pod("a"))
    api.faults.append(Fault("GET", "limit=", 503, {"message": "down"}))
    listing = _listing(cluster)
    async with listing.running(), aclosing(listing.changes()) as changes:
        await _until(changes, lambda: bool(listing.sources[0].trouble))
        lost = listing.sources[0]
        assert "down" in lost.trouble
        assert lost.since is not None
        assert lost.retry is not None
        assert lost.retry > lost.since
        listing.retry()
        await _until(changes, lambda: listing.sources[0].synced)
        assert listing.sources[0].since is None
        assert _names(listing) == {"a"}


async def test_an_unreachable_cluster_is_reported_and_hides_no_other_rows(api: FakeApi, cluster: Cluster) -> None:
    async def opened(ref: ClusterRef) -> Cluster:
        if ref == BETA:
            raise Unreachable("no answer", where="beta")
        return cluster

    api.put(f"{PODS}/a", pod("a"))
    listing = Listing(TableQuery((ALPHA, BETA), "pods"), POD, opened)
    async with listing.running(), aclosing(listing.changes()) as changes:
        await _until(changes, lambda: listing.sources[0].synced and bool(listing.sources[1].trouble))
    assert _names(listing) == {"a"}


async def test_rows_missing_after_a_reconnect_are_removed(api: FakeApi, cluster: Cluster) -> None:
    other = Cluster(cluster._session.kubeconfig, "alpha", timeout=5)
    ways = [cluster]

    async def opened(ref: ClusterRef) -> Cluster:
        return ways[-1]

    for name in "ab":
        api.put(f"{PODS}/{name}", pod(name))
    listing = Listing(TableQuery((ALPHA,), "pods"), POD, opened)
    async with other, listing.running(), aclosing(listing.changes()) as changes:
        await _until(changes, lambda: listing.sources[0].synced)
        ways.append(other)
        api.remove(f"{PODS}/a")
        api.compact()
        api.faults.append(Fault("GET", "watch=true", 503, times=3))
        api.faults.append(Fault("GET", "limit=", 503, times=1))
        api.cut()
        await _until(changes, lambda: _names(listing) == {"b"} and listing.sources[0].since is None)


async def test_other_kinds_use_server_side_tables(api: FakeApi, cluster: Cluster) -> None:
    api.put(f"{WIDGETS}/w", {"kind": "Widget", "metadata": {"name": "w"}, "status": {"phase": "Pending"}})
    listing = _listing(cluster, WIDGET)
    async with listing.running(), aclosing(listing.changes()) as changes:
        told = await _until(changes, lambda: listing.sources[0].synced)
        row = next(iter(listing.rows.values()))
        assert told[-1].reshaped
        assert [column.title for column in listing.shape.columns] == ["NAMESPACE", "NAME", "STATUS", "DATA", "AGE"]
        assert [column.text(row, 0.0) for column in listing.shape.columns] == ["default", "w", "Pending", "0", "0s"]
        assert listing.shape.health(row) == "busy"
        api.put(f"{WIDGETS}/w", {"kind": "Widget", "metadata": {"name": "w"}, "status": {"phase": "Ready"}})
        await _until(changes, lambda: listing.rows[row.key].row.cells[1] == "Ready")


async def test_a_secrets_values_never_reach_a_row(api: FakeApi, cluster: Cluster) -> None:
    kept = {"kubectl.kubernetes.io/last-applied-configuration": "aHVudGVyMg=="}
    secret = {"metadata": {"name": "s", "annotations": kept}, "data": {"password": "aHVudGVyMg=="}}
    api.put("/api/v1/namespaces/default/secrets/s", secret)
    listing = _listing(cluster, SECRET)
    async with listing.running(), aclosing(listing.changes()) as changes:
        await _until(changes, lambda: listing.sources[0].synced)
    assert "aHVudGVyMg" not in repr(listing.rows)
    assert "1" in {column.text(row, 0.0) for row in listing.rows.values() for column in listing.shape.columns}


async def test_discovery_skips_unavailable_groups(api: FakeApi, cluster: Cluster) -> None:
    api.away.add("apis/batch/v1")
    kind_ids = {kind.id for kind in await discover(cluster)}
    assert {"pods", "deployments.apps", "widgets.example.org"} <= kind_ids
    assert "jobs.batch" not in kind_ids


async def test_a_kind_is_found_by_any_of_its_names(cluster: Cluster) -> None:
    kinds = Kinds(cluster)
    assert (await kinds.find("po")) == POD
    assert (await kinds.find("widget")).id == "widgets.example.org"
    with pytest.raises(Refusal, match="no kind gadgets"):
        await kinds.find("gadgets")


def test_known_kinds_need_no_server() -> None:
    assert {name: known_kind(name) for name in ("pods", "Pod", "po")} == dict.fromkeys(("pods", "Pod", "po"), POD)
    assert known_kind("widgets") is None
