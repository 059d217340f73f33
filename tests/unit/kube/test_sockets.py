"""Idle and dead WebSockets to containers."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator

import pytest
from aiohttp import WSMsgType, web

from core.api.objects import ClusterRef, Target
from core.kube.client.api import Cluster
from core.kube.streams import port_forward
from core.kube.tables.kinds import POD
from tests.unit.kube.conftest import kubeconfig


class Server:
    """Takes every WebSocket, counts its pings, and answers them only while it is `alive`."""

    def __init__(self) -> None:
        self.alive = True
        self.pings = 0
        self.pinged = asyncio.Event()

    async def handle(self, request: web.Request) -> web.StreamResponse:
        socket = web.WebSocketResponse(protocols=("v4.channel.k8s.io",), autoping=False)
        await socket.prepare(request)
        async for message in socket:
            if message.type is WSMsgType.PING:
                self.pings += 1
                self.pinged.set()
                if self.alive:
                    await socket.pong(message.data)
        return socket


@pytest.fixture
def server() -> Server:
    return Server()


@pytest.fixture
async def quiet(server: Server) -> AsyncIterator[Cluster]:
    app = web.Application()
    app.router.add_get("/{path:.*}", server.handle)
    runner = web.AppRunner(app, handler_cancellation=True, shutdown_timeout=0)
    await runner.setup()
    await web.TCPSite(runner, "127.0.0.1", 0).start()
    host, port = runner.addresses[0][:2]
    async with Cluster(kubeconfig(f"http://{host}:{port}"), "alpha") as cluster:
        yield cluster
    await runner.cleanup()


async def test_an_idle_socket_lives_as_long_as_the_server_answers_pings(quiet: Cluster, server: Server) -> None:
    async with quiet.socket("/exec", [], ["v4.channel.k8s.io"], heartbeat=0.2) as socket:
        reading = asyncio.create_task(socket.receive())
        while server.pings < 3:
            await asyncio.sleep(0.02)
        assert not reading.done()
        server.alive = False
        async with asyncio.timeout(10):
            assert (await reading).type is WSMsgType.ERROR
        assert socket.closed


async def test_an_idle_port_forward_sends_pings(
    quiet: Cluster, server: Server, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(port_forward, "HEARTBEAT", 0.05)

    async def opened(_: Target) -> Cluster:
        return quiet

    forwards = port_forward.Forwards(opened)
    made = await forwards.add(Target(ClusterRef("lab", "alpha"), POD, "default", "web"), 80)
    _, writer = await asyncio.open_connection("127.0.0.1", made.local)
    async with asyncio.timeout(10):
        await server.pinged.wait()
    writer.close()
    await forwards.close()
