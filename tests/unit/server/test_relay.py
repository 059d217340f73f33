"""The end of a WebSocket that the proxy relays, when the cluster has hung up before its last messages are read."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

import pytest
from aiohttp import ClientWebSocketResponse, web
from aiohttp.test_utils import TestClient, TestServer
from starlette.types import Message
from starlette.websockets import WebSocket

from core.server.proxy.relay import relay

OUTPUT = [b"\x01output", b"\x03status"]


@asynccontextmanager
async def ended_command(code: int | None) -> AsyncIterator[ClientWebSocketResponse]:
    """Like an API server, the other end does not wait for the answer to its close frame; it sends none for None."""

    async def handle(request: web.Request) -> web.StreamResponse:
        socket = web.WebSocketResponse()
        await socket.prepare(request)
        for content in OUTPUT:
            await socket.send_bytes(content)
        assert request.transport is not None
        if code is not None:
            request.transport.write(b"\x88\x02" + code.to_bytes(2))
        request.transport.close()
        return socket

    app = web.Application()
    app.router.add_get("/", handle)
    async with TestClient(TestServer(app)) as client, client.ws_connect("/") as cluster:
        while cluster.get_extra_info("peername") is not None:
            await asyncio.sleep(0.01)
        yield cluster


async def relayed(code: int | None, *inputs: bytes) -> list[bytes | int]:
    """What a slow client gets that sends these inputs: the messages, then the code of the close frame."""
    incoming, outgoing = asyncio.Queue[Message](), []
    incoming.put_nowait({"type": "websocket.connect"})
    for content in inputs:
        incoming.put_nowait({"type": "websocket.receive", "bytes": content})

    async def send(message: Message) -> None:
        await asyncio.sleep(0.01)
        outgoing.append(message)

    client = WebSocket({"type": "websocket"}, incoming.get, send)
    await client.accept()
    async with ended_command(code) as cluster:
        await relay(client, cluster, send_pings=True)
    return [message.get("bytes") or message["code"] for message in outgoing[1:]]


@pytest.mark.parametrize(("code", "passed_on"), [(1000, 1000), (1002, 1011), (None, 1011)])
async def test_only_a_normal_end_is_passed_on_as_one(code: int | None, passed_on: int) -> None:
    assert await relayed(code) == [*OUTPUT, passed_on]


async def test_input_that_comes_too_late_does_not_cost_the_output() -> None:
    assert await relayed(1000, b"\x00late") == [*OUTPUT, 1000]
