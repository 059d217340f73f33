"""A shell that the server has opened, behind its WebSocket."""

from __future__ import annotations

from collections.abc import AsyncIterator
from contextlib import suppress

import msgspec
from aiohttp import ClientWebSocketResponse, WSMessage, WSMsgType

from core.api.team.errors import Failure, error_of
from core.support.decodable import decodable
from core.support.errors import Trouble


class SocketTerminal:
    """Implements `Terminal`; only `output` reports the end of the connection."""

    def __init__(self, socket: ClientWebSocketResponse) -> None:
        self._socket = socket
        self.status: int | None = None

    async def started(self) -> None:
        """Wait for the first message of a container's shell; raises the reason why there is none."""
        if (message := await self._socket.receive()).type != WSMsgType.BINARY:
            _raise_failure(message)
            raise Trouble(message.extra or "the server is gone")

    async def output(self) -> AsyncIterator[bytes]:
        while (message := await self._socket.receive()).type == WSMsgType.BINARY:
            yield message.data
        if message.type != WSMsgType.TEXT:
            raise Trouble(f"the connection was closed: {message.extra or 'the server is gone'}")
        _raise_failure(message)
        self.status = int(message.data)

    async def write(self, data: bytes) -> None:
        with suppress(ConnectionError):
            await self._socket.send_bytes(data)

    async def resize(self, columns: int, rows: int) -> None:
        with suppress(ConnectionError):
            await self._socket.send_str(f"{columns} {rows}")


def _raise_failure(message: WSMessage) -> None:
    """A run's error comes as a text, because the reason for closing a WebSocket is too short for it."""
    if message.type == WSMsgType.TEXT and message.data.startswith("{"):
        raise error_of(msgspec.json.decode(message.data, type=decodable(Failure)))
