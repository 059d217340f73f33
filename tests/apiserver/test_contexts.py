"""A user's kubeconfig with a real API server behind it, in the backend and in the console."""

from __future__ import annotations

from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest

from core.api.live.changes import ChangesQuery
from core.api.live.search import SearchQuery
from core.api.objects import ClusterRef
from core.api.tables import TableQuery
from core.backend import Backend
from core.kube.client.api import Cluster
from core.support.errors import Unreachable
from tests.apiserver.kubeconfigs import http_proxy, write_kubeconfig
from tests.tui.driving import until
from tui.app import GondolierApp

BINDING = "/apis/rbac.authorization.k8s.io/v1/namespaces/payments/rolebindings"


@pytest.fixture
async def proxy_requests(
    tmp_path: Path, place: Path, config: dict[str, Any], cluster: Cluster, monkeypatch: pytest.MonkeyPatch
) -> AsyncIterator[list[str]]:
    """The user's kubeconfig is in place; the value is what its proxy was asked for."""
    await _make_payments(cluster)
    async with http_proxy() as (address, proxy_requests):
        monkeypatch.setenv("KUBECONFIG", str(write_kubeconfig(place, config, address)))
        monkeypatch.setenv("GONDOLIER_HOME", str(tmp_path))
        monkeypatch.setenv("GONDOLIER_CONFIG", str(tmp_path / "config.toml"))
        yield proxy_requests


async def _make_payments(cluster: Cluster) -> None:
    """A namespace in which the group `people` may edit, with a pod."""
    if await cluster.get("/api/v1/namespaces/payments") is not None:
        return
    await cluster.create("/api/v1/namespaces", {"metadata": {"name": "payments"}})
    role = {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "edit"}
    people = {"apiGroup": "rbac.authorization.k8s.io", "kind": "Group", "name": "people"}
    await cluster.create(BINDING, {"metadata": {"name": "people"}, "roleRef": role, "subjects": [people]})
    for namespace in ("payments", "default"):
        spec = {"containers": [{"name": "app", "image": "busybox"}]}
        await cluster.create(f"/api/v1/namespaces/{namespace}/pods", {"metadata": {"name": "bill"}, "spec": spec})


async def pods(backend: Backend, name: str, *namespaces: str) -> set[str]:
    """The pods of a context as soon as they are all there."""
    async with backend.tables.listing(TableQuery((ClusterRef.of_context(name),), "pods", namespaces)) as table:
        async for _ in table.changes():
            if all(source.synced for source in table.sources):
                return {f"{row.namespace}/{row.name}" for row in table.rows.values()}
    raise AssertionError


async def test_certificate_plugin_and_proxy_contexts_connect(proxy_requests: list[str]) -> None:
    async with Backend.open() as backend:
        assert [context.name for context in await backend.contexts.list() if context.current] == ["kim"]
        for name in ("admin", "plugin", "proxied"):
            details = await backend.contexts.details(ClusterRef.of_context(name))
            assert (details.limited, {"default", "payments"} <= {*details.namespaces}) == (False, True)
            assert all(details.uids[namespace] for namespace in details.namespaces)
            assert {"payments/bill", "default/bill"} <= await pods(backend, name)
            assert bool(proxy_requests) == (name == "proxied")
        with pytest.raises(Unreachable, match="@away"):
            await backend.contexts.details(ClusterRef.of_context("away"))


async def test_an_editor_of_one_namespace(proxy_requests: list[str]) -> None:
    kim = ClusterRef.of_context("kim")
    async with Backend.open() as backend:
        details = await backend.contexts.details(kim)
        assert (details.namespaces, details.limited) == (("payments",), True)
        assert await pods(backend, "kim", "payments") == {"payments/bill"}
        assert await backend.live.namespaces(kim) == ("payments",)


async def test_a_user_without_cluster_wide_access_sees_their_namespace(proxy_requests: list[str]) -> None:
    kim = ClusterRef.of_context("kim")
    async with Backend.open() as backend:
        assert await pods(backend, "kim") == {"payments/bill"}
        hits = [hit async for progress in backend.search.find(SearchQuery("bill", (kim,))) for hit in progress.hits]
        assert [(hit.target.namespace, hit.target.name) for hit in hits] == [("payments", "bill")]
        async for timeline in backend.changes.timeline(ChangesQuery((kim,))):
            if timeline.complete:
                break
        (source,) = timeline.sources
        assert ("roles" in source.missing, source.trouble) == (True, "")


@pytest.mark.parametrize("size", [(80, 24), (160, 45)])
async def test_the_console_of_an_editor_shows_no_error(proxy_requests: list[str], size: tuple[int, int]) -> None:
    async def connect() -> Backend:
        return Backend()

    app = GondolierApp(connect)
    async with app.run_test(size=size) as pilot:
        main = app.main
        await until(pilot, lambda: bool(main.pane.chosen) and main.shared.contexts.current is not None)
        assert [str(target) for target in main.pane.chosen or ()] == ["Pod payments/bill"]
        await until(pilot, lambda: main.statuses.loaded)
        refused = {offer.action.id for offer in main.actions.offers if offer.refusal}
        assert "delete" not in refused
        from tui.widgets.notice_line import NoticeLine

        assert main.query_one(NoticeLine).text == ""
