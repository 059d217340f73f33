"""Requests go to an API server that is ready, and to another one when it fails."""

from __future__ import annotations

from collections.abc import AsyncIterator

import pytest
from aiohttp import web

from core.kube.client.api import Cluster
from core.kube.client.errors import Busy
from core.kube.client.servers import direct_route
from core.support.errors import Unreachable


class Server:
    """An API server that answers with its name, and counts the changes that it was asked for."""

    def __init__(self, name: str) -> None:
        self.name, self.ready, self.changes = name, True, 0
        self.url = ""
        self._runner: web.AppRunner | None = None

    async def start(self) -> None:
        app = web.Application()
        app.router.add_route("*", "/{path:.*}", self._answer)
        self._runner = web.AppRunner(app, access_log=None)
        await self._runner.setup()
        await web.TCPSite(self._runner, "127.0.0.1", 0).start()
        self.url = f"http://127.0.0.1:{self._runner.addresses[0][1]}"

    async def stop(self) -> None:
        if self._runner is not None:
            await self._runner.cleanup()

    async def _answer(self, request: web.Request) -> web.Response:
        self.changes += request.method != "GET"
        return web.json_response({"by": self.name}, status=200 if self.ready else 503)


@pytest.fixture
async def servers() -> AsyncIterator[tuple[Server, Server]]:
    api_servers = Server("one"), Server("two")
    for server in api_servers:
        await server.start()
    yield api_servers
    for server in api_servers:
        await server.stop()


@pytest.fixture
async def cluster(servers: tuple[Server, Server]) -> AsyncIterator[Cluster]:
    kubeconfig = {
        "current-context": "c",
        "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}],
        "clusters": [{"name": "c", "cluster": {"server": servers[0].url}}],
        "users": [{"name": "u", "user": {}}],
    }
    async with Cluster(kubeconfig, servers={server.name: direct_route(server.url) for server in servers}) as opened:
        yield opened


async def test_a_stopped_server_is_left_without_an_error(cluster: Cluster, servers: tuple[Server, Server]) -> None:
    asked = await cluster.server()
    await next(server for server in servers if server.name == asked).stop()
    answer = await cluster.get("/api/v1/nodes/a")
    assert answer is not None
    assert answer["by"] != asked
    assert (await cluster.patch("/api/v1/nodes/a", {}))["by"] != asked


async def test_a_server_without_etcd_is_left_for_one_that_is_ready(
    cluster: Cluster, servers: tuple[Server, Server]
) -> None:
    asked = await cluster.server()
    next(server for server in servers if server.name == asked).ready = False
    answer = await cluster.get("/api/v1/nodes/a")
    assert answer is not None
    assert answer["by"] != asked


async def test_a_change_that_a_server_answered_is_not_sent_again(
    cluster: Cluster, servers: tuple[Server, Server]
) -> None:
    for server in servers:
        server.ready = False
    with pytest.raises(Busy):
        await cluster.patch("/api/v1/nodes/a", {})
    assert sum(server.changes for server in servers) == 1


async def test_if_all_are_gone_the_error_says_so(cluster: Cluster, servers: tuple[Server, Server]) -> None:
    for server in servers:
        await server.stop()
    with pytest.raises(Unreachable, match="does not answer"):
        await cluster.get("/api/v1/nodes/a")
