"""Copies the messages of a WebSocket between a client and a cluster."""

from __future__ import annotations

import asyncio
from contextlib import suppress

from aiohttp import ClientError, ClientWebSocketResponse, WSCloseCode, WSMsgType
from starlette.websockets import WebSocket, WebSocketDisconnect

from core.kube.client.transport import HEARTBEAT
from core.server.web.streams import first_of

_NORMAL_ENDS = (0, WSCloseCode.OK)
"""aiohttp reports 0 for a close frame without a code."""


async def relay(client: WebSocket, cluster: ClientWebSocketResponse, *, send_pings: bool) -> None:
    """Copy until the client leaves, or has everything that the cluster sent before it closed."""
    directions = [_to_cluster(client, cluster), _to_client(cluster, client)]
    with suppress(WebSocketDisconnect, ClientError):
        await first_of(*directions, *([_send_pings(cluster)] if send_pings else []))


async def _to_cluster(client: WebSocket, cluster: ClientWebSocketResponse) -> None:
    while (message := await client.receive())["type"] == "websocket.receive":
        content = message.get("bytes")
        # A command may end without reading its input, while its output is still on the way.
        with suppress(ConnectionError):
            await (cluster.send_str(message["text"]) if content is None else cluster.send_bytes(content))


async def _to_client(cluster: ClientWebSocketResponse, client: WebSocket) -> None:
    while (message := await cluster.receive()).type in (WSMsgType.BINARY, WSMsgType.TEXT):
        await (client.send_bytes if message.type == WSMsgType.BINARY else client.send_text)(message.data)
    # Not `close_code`: aiohttp sets that to 1006 if the cluster has hung up before its close frame is answered.
    is_normal = message.type == WSMsgType.CLOSE and message.data in _NORMAL_ENDS
    await client.close(WSCloseCode.OK if is_normal else WSCloseCode.INTERNAL_ERROR)


async def _send_pings(cluster: ClientWebSocketResponse) -> None:
    """Keep an idle connection open in firewalls, without waiting for the answers."""
    while True:
        await asyncio.sleep(HEARTBEAT)
        with suppress(ConnectionError):
            await cluster.ping()
