"""Wherever another step closes a connection, its user gets the whole result or `Unreachable`."""

from __future__ import annotations

import itertools
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from pathlib import Path

import asyncssh
import pytest

from core.machines.ssh.connection import Connection
from core.machines.ssh.connections import Connections
from core.support.errors import Unreachable
from tests.unit.machines.conftest import SshdMaker
from tests.unit.machines.sshd import Sshd


async def run(machine: Connection) -> None:
    assert (await machine.run("cat", stdin="text")).stdout == "text"


async def stream(machine: Connection) -> None:
    assert [line async for line in machine.stream("echo text")] == ["text"]


async def receive(machine: Connection) -> None:
    assert b"".join([chunk async for chunk in machine.receive("echo text")]) == b"text\n"


async def terminal(machine: Connection) -> None:
    async with machine.terminal("xterm", 80, 24):
        pass


async def tcp(machine: Connection) -> None:
    async with machine.tcp("127.0.0.1", machine.access.port):
        pass


@pytest.fixture
def sshd(new_sshd: SshdMaker, tmp_path: Path) -> Sshd:
    """An sshd with an empty home, so that no terminal ends in the middle of the user's own profile."""
    return new_sshd(HOME=str(tmp_path))


@dataclass
class Countdown:
    """The number of reads until a connection is closed."""

    reads: int = 0


@pytest.fixture(params=["before a read", "after a read"])
def countdown(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> Countdown:
    """Closes a connection in the turn of the event loop in which it reads, so that no reader wakes up in between."""
    left, read = Countdown(), asyncssh.SSHClientConnection.data_received

    def counting(link: asyncssh.SSHClientConnection, data: bytes, datatype: None = None) -> None:
        left.reads -= 1
        if left.reads == 0 and request.param == "before a read":
            link.close()
        read(link, data, datatype)
        if left.reads == 0:
            link.close()

    monkeypatch.setattr(asyncssh.SSHClientConnection, "data_received", counting)
    return left


@pytest.mark.parametrize("use", [run, stream, receive, terminal, tcp])
async def test_a_connection_is_closed_at_each_read(
    countdown: Countdown, connections: Connections, use: Callable[[Connection], Awaitable[None]]
) -> None:
    for reads in itertools.count(1):
        machine = await connections.get("m1")
        await machine.run("true")
        countdown.reads = reads
        try:
            await use(machine)
        except Unreachable:
            assert countdown.reads <= 0
        was_closed, countdown.reads = countdown.reads <= 0, 0
        if not was_closed:
            break
        await connections.drop("m1")
    assert reads > 1
