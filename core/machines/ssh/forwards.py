"""Local sockets and ports that lead through the SSH connection to a machine."""

from __future__ import annotations

import asyncio
import shutil
from collections.abc import Awaitable, Callable
from contextlib import AbstractAsyncContextManager
from pathlib import Path
from typing import TYPE_CHECKING

from core.support.unix_sockets import socket_directory

if TYPE_CHECKING:
    from asyncssh import SSHClientConnection


class Forwards:
    """The forwarded sockets and ports of one connection. After a reconnect, each keeps its path or port number."""

    def __init__(
        self,
        session: Callable[[], Awaitable[SSHClientConnection]],
        translate_errors: Callable[[str], AbstractAsyncContextManager[None]],
    ) -> None:
        self._session, self._translate_errors = session, translate_errors
        self._sockets: dict[str, tuple[SSHClientConnection, Path]] = {}
        self._ports: dict[tuple[str, int], tuple[SSHClientConnection, int]] = {}
        self._forwarding = asyncio.Lock()
        self._directory: Path | None = None

    async def socket(self, remote_path: str) -> Path:
        """Forward a private local socket to a socket on the machine."""
        from core.machines.ssh import transport

        async with self._forwarding:
            link = await self._session()
            forwarded = self._sockets.get(remote_path)
            if forwarded is None or forwarded[0] is not link:
                path = forwarded[1] if forwarded else self._private_directory() / f"{len(self._sockets)}.sock"
                async with self._translate_errors(f"forwarding {remote_path}"):
                    await transport.listen(link, path, remote_path)
                self._sockets[remote_path] = link, path
            return self._sockets[remote_path][1]

    async def port(self, host: str, port: int) -> int:
        """Forward a local loopback port to a port that the machine can reach."""
        from core.machines.ssh import transport

        async with self._forwarding:
            link = await self._session()
            forwarded = self._ports.get((host, port))
            if forwarded is None or forwarded[0] is not link:
                async with self._translate_errors(f"forwarding port {port}"):
                    local = await transport.listen_port(link, forwarded[1] if forwarded else 0, host, port)
                self._ports[host, port] = link, local
            return self._ports[host, port][1]

    def remove_sockets(self) -> None:
        if self._directory is not None:
            shutil.rmtree(self._directory, ignore_errors=True)
            self._directory = None
            self._sockets.clear()

    def _private_directory(self) -> Path:
        if self._directory is None:
            self._directory = socket_directory("9999.sock")
        return self._directory
