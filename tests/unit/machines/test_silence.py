"""Over a real sshd: a machine whose packets are lost is silent, and one that is only slow is waited for."""

from __future__ import annotations

import asyncio
import contextlib
import socket
from collections.abc import AsyncIterator
from dataclasses import replace

import pytest

from core.machines.ssh import silence
from core.machines.ssh.connection import Connection
from core.machines.ssh.silence import RollCall, Silent
from core.support.errors import Unreachable
from tests.ports import free_port
from tests.unit.machines.sshd import Sshd


class Line:
    """A relay to an sshd. Unless it is `flowing`, it passes nothing on; once `cut`, it takes no connection either."""

    def __init__(self, sshd: Sshd) -> None:
        self.flowing, self._port, self._open = asyncio.Event(), sshd.port, contextlib.ExitStack()
        self._listener = self._open.enter_context(socket.create_server(("127.0.0.1", 0), backlog=0))
        self._listener.setblocking(False)
        self.connection = Connection(replace(sshd.access(), port=self._listener.getsockname()[1]))
        self.flowing.set()
        self._tasks = [asyncio.create_task(self._accept())]

    async def cut(self) -> None:
        """Linux drops the packets of new connections while the queue of a listener is full."""
        self.flowing.clear()
        self._tasks[0].cancel()
        await asyncio.wait(self._tasks[:1])
        self._open.enter_context(socket.create_connection(self._listener.getsockname()))

    async def close(self) -> None:
        await self.connection.close(timeout=0)
        for task in self._tasks:
            task.cancel()
        await asyncio.wait(self._tasks)
        self._open.close()

    async def _accept(self) -> None:
        while True:
            near, _ = await asyncio.get_running_loop().sock_accept(self._listener)
            far = socket.create_connection(("127.0.0.1", self._port))
            for source, target in ((near, far), (far, near)):
                self._open.enter_context(source).setblocking(False)
                self._tasks.append(asyncio.create_task(self._copy(source, target)))

    async def _copy(self, source: socket.socket, target: socket.socket) -> None:
        loop = asyncio.get_running_loop()
        with contextlib.suppress(ConnectionError):
            while data := await loop.sock_recv(source, 1 << 16):
                await self.flowing.wait()
                await loop.sock_sendall(target, data)


@pytest.fixture
async def line(sshd: Sshd, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[Line]:
    monkeypatch.setattr(silence, "PATIENCE", 0.6)
    monkeypatch.setattr(silence, "PATIENCE_ALONE", 1000.0)
    relay = Line(sshd)
    yield relay
    await relay.close()


async def after_another_machine(sshd: Sshd, connection: Connection) -> str:
    roll_call, other = RollCall(), Connection(sshd.access("m2"))
    async with contextlib.AsyncExitStack() as stack:
        stack.push_async_callback(other.close)
        await roll_call.answer(other, other.run("true"))
        return (await roll_call.answer(connection, connection.run("echo here"))).stdout


@pytest.mark.parametrize("is_open", [False, True])
async def test_a_machine_without_a_sign_of_life_is_silent(sshd: Sshd, line: Line, is_open: bool) -> None:
    if is_open:
        await line.connection.run("true")
    await line.cut()
    with pytest.raises(Silent, match="m1: it does not answer"):
        await after_another_machine(sshd, line.connection)
    assert line.connection.spare() is None


@pytest.mark.parametrize("is_open", [False, True])
async def test_a_machine_that_takes_connections_may_be_slow(sshd: Sshd, line: Line, is_open: bool) -> None:
    if is_open:
        await line.connection.run("true")
    line.flowing.clear()
    asyncio.get_running_loop().call_later(2, line.flowing.set)
    assert await after_another_machine(sshd, line.connection) == "here\n"


async def test_a_machine_behind_a_slow_jump_host_is_not_silent(sshd: Sshd, line: Line) -> None:
    behind = Connection(sshd.access("m3", line.connection.access), line.connection)
    line.flowing.clear()
    asyncio.get_running_loop().call_later(2, line.flowing.set)
    assert await after_another_machine(sshd, behind) == "here\n"
    await behind.close()


async def test_a_machine_behind_a_silent_jump_host_is_silent(sshd: Sshd, line: Line) -> None:
    await line.cut()
    with pytest.raises(Silent, match="m3"):
        await after_another_machine(sshd, Connection(sshd.access("m3", line.connection.access), line.connection))


async def test_a_closed_port_is_no_silence(sshd: Sshd) -> None:
    with pytest.raises(Unreachable, match="refuses connections") as raised:
        await after_another_machine(sshd, Connection(replace(sshd.access(), port=free_port())))
    assert not isinstance(raised.value, Silent)
