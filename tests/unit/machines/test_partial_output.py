"""A command whose connection ends between its exit status and the end of its output has not succeeded."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from typing import Any

import pytest

from core.machines.ssh import transport
from core.machines.ssh.connection import Connection
from core.machines.ssh.connections import Connections
from core.support.errors import Unreachable
from tests.unit.machines.sshd import Sshd

UNFINISHED = "echo first; (while sleep 0.1; do echo more; done) &"
"""Its shell exits at once, and its output goes on until nobody reads it."""

Read = Callable[[Connection, str], Awaitable[object]]


async def receive(machine: Connection, command: str) -> list[bytes]:
    return [chunk async for chunk in machine.receive(command)]


@pytest.fixture
def processes(monkeypatch: pytest.MonkeyPatch) -> list[transport.Process]:
    """The commands that have been started."""
    started, start = [], transport.start_command

    async def recording(*arguments: Any) -> transport.Process | None:
        if process := await start(*arguments):
            started.append(process)
        return process

    monkeypatch.setattr(transport, "start_command", recording)
    return started


@pytest.mark.parametrize("ended_by", ["the machine", "another step"])
@pytest.mark.parametrize("read", [Connection.run, receive])
async def test_partial_output_is_not_a_result(
    connections: Connections, sshd: Sshd, processes: list[transport.Process], read: Read, ended_by: str
) -> None:
    reading = asyncio.ensure_future(read(await connections.get("m1"), UNFINISHED))
    while not processes or processes[0].returncode != 0:
        done, _ = await asyncio.wait([reading], timeout=0.01)
        assert not done
    if ended_by == "the machine":
        sshd.stop()
    else:
        await connections.drop("m1")
    with pytest.raises(Unreachable, match="m1: the connection was lost"):
        await reading
