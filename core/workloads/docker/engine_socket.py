"""Forwards a machine's Docker socket over SSH, with root's permissions for any login."""

from __future__ import annotations

import asyncio
from contextlib import aclosing
from pathlib import Path
from weakref import WeakKeyDictionary

from core.machines.agent import agent_command
from core.machines.ssh.connection import Connection
from core.support.errors import Refusal, Trouble, Unreachable

SOCKET = "/var/run/docker.sock"

_RELAYED = "/run/gondolier-docker-"
"""Path prefix of the sockets that the agent's relay creates."""


async def engine_socket(connection: Connection) -> Path:
    """A local socket that is forwarded to the engine.

    Raises:
        Unreachable: the machine does not answer. Refusal: it does not allow root access.
    """
    if connection.access.user == "root":
        return await connection.forward_socket(SOCKET)
    relay = _RELAYS.setdefault(connection, _Relay())
    return await connection.forward_socket(await relay.path(connection))


class _Relay:
    """The command on the machine that opens a socket for a connection; it runs as long as the connection lasts."""

    def __init__(self) -> None:
        self._task: asyncio.Task[None] | None = None
        self._path: asyncio.Future[str]

    async def path(self, connection: Connection) -> str:
        """The socket on the machine, a new one after a lost connection. Raises the same errors as `engine_socket`."""
        if self._task is None or self._task.done():
            self._path = asyncio.get_running_loop().create_future()
            self._task = asyncio.create_task(_run(connection, self._path))
        return await asyncio.shield(self._path)


async def _run(connection: Connection, path: asyncio.Future[str]) -> None:
    """Run the command until the connection ends, and set `path` to its socket, or to the error."""
    try:
        async with aclosing(connection.stream(await agent_command(connection, "relay", SOCKET))) as lines:
            async for line in lines:
                # Python may print warnings about the machine's packages first.
                if line.startswith(_RELAYED) and not path.done():
                    path.set_result(line)
    except Trouble as trouble:
        # If there was a socket already, its users notice the lost connection themselves.
        if not path.done():
            path.set_exception(trouble if isinstance(trouble, Refusal) else _not_forwarded(trouble))


def _not_forwarded(trouble: Trouble) -> Unreachable:
    """An error that allows a retry, because a new machine may not have Python or the engine yet."""
    what = f"cannot forward the Docker engine's socket: {trouble.what}"
    return Unreachable(what, where=trouble.where, fix=trouble.fix)


_RELAYS: WeakKeyDictionary[Connection, _Relay] = WeakKeyDictionary()
