"""Access to a Docker engine for logins other than root, with a real sshd, a real sudo, and a socket owned by root."""

from __future__ import annotations

import asyncio
import dataclasses
import shutil
from asyncio.subprocess import PIPE
from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from core.agent.main import command_for
from core.machines import agent
from core.machines.ssh.connection import Connection
from core.support.errors import Unreachable
from core.workloads.docker import engine_socket
from core.workloads.docker.engine import open_engine
from tests.unit.machines.conftest import SshdMaker, new_sshd
from tests.unit.machines.temporary_user import PASSWORD, UID, TemporaryUser

__all__ = ["new_sshd"]

VERSION = '{"ApiVersion": "1.41"}'

pytestmark = pytest.mark.skipif(shutil.which("sudo") is None, reason="needs Debian's sudo")


@pytest.fixture
async def socket(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[Path]:
    """An engine that returns its version, behind a socket owned by root, like that of Debian's docker.socket."""

    async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        headers = "HTTP/1.1 200 OK\r\nContent-Type: application/json"
        while line := await reader.readline():
            if not line.strip():
                writer.write(f"{headers}\r\nContent-Length: {len(VERSION)}\r\n\r\n{VERSION}".encode())
        writer.close()

    path = tmp_path / "docker.sock"
    server = await asyncio.start_unix_server(answer, path)
    path.chmod(0o660)
    for folder in (tmp_path, *tmp_path.parents[:3]):
        folder.chmod(0o755)
    monkeypatch.setattr(engine_socket, "SOCKET", str(path))
    yield path
    server.close()


async def request_engine(connection: Connection) -> str:
    async with open_engine(connection) as engine:
        with engine.translated_errors("asking"):
            return str((await engine.docker.version())["ApiVersion"])


@pytest.mark.parametrize("rights", ["ALL = (ALL) NOPASSWD: ALL", "ALL = (ALL) ALL"])
async def test_every_login_with_root_access_can_use_the_engine(new_sshd: SshdMaker, socket: Path, rights: str) -> None:
    access = new_sshd(TemporaryUser(rights=rights)).access()
    connection = Connection(dataclasses.replace(access, sudo_password=PASSWORD))
    with pytest.raises(OSError):
        await plain(await connection.forward_socket(str(socket)))
    answers = await asyncio.gather(*(request_engine(connection) for _ in range(12)))
    assert answers == ["1.41"] * 12, "more at a time than there are sessions"
    await connection.close()


async def test_only_our_own_connection_can_use_the_socket(new_sshd: SshdMaker, socket: Path) -> None:
    connection = Connection(new_sshd(TemporaryUser()).access())
    assert await request_engine(connection) == "1.41"
    (path,) = (remote_path for remote_path in connection._forwards._sockets if "gondolier-docker" in remote_path)
    words = "import socket,sys; s=socket.socket(socket.AF_UNIX); s.connect(sys.argv[1]); print(s.recv(9))"
    other = await asyncio.create_subprocess_exec("/usr/bin/python3", "-c", words, path, user=UID, cwd="/", stdout=PIPE)
    assert (await other.communicate())[0] == b"b''\n"
    await connection.close()
    async with asyncio.timeout(10):
        while Path(path).exists():
            await asyncio.sleep(0.05)


async def test_a_machine_without_python_is_unreachable_for_now(
    new_sshd: SshdMaker, socket: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(agent, "PACKAGE", "python-absent")
    connection = Connection(new_sshd(TemporaryUser()).access())
    with pytest.raises(Unreachable, match=r"cannot forward the Docker engine's socket: it lacks the package"):
        await request_engine(connection)
    await connection.close()


async def test_pythons_warnings_are_not_mistaken_for_the_socket(
    new_sshd: SshdMaker, socket: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    warning = "echo 'Error processing line 1 of /usr/lib/python3/dist-packages/old.pth:' >&2"
    monkeypatch.setattr(agent, "command_for", lambda path: f"{warning}; {command_for(path)}")
    connection = Connection(new_sshd(TemporaryUser()).access())
    assert await request_engine(connection) == "1.41"
    await connection.close()


async def test_a_new_connection_gets_a_new_socket(new_sshd: SshdMaker, socket: Path) -> None:
    connection = Connection(new_sshd(TemporaryUser()).access())
    assert await request_engine(connection) == "1.41"
    (first,) = (remote_path for remote_path in connection._forwards._sockets if "gondolier-docker" in remote_path)
    assert connection._link
    connection._link.abort()
    async with asyncio.timeout(20):
        while await soon(connection) != "1.41":
            await asyncio.sleep(0.05)
    assert [
        remote_path
        for remote_path in connection._forwards._sockets
        if "gondolier-docker" in remote_path and remote_path != first
    ]
    await connection.close()


async def soon(connection: Connection) -> str:
    """The engine's answer, or the reason why it cannot be reached."""
    try:
        return await request_engine(connection)
    except Unreachable as trouble:
        return trouble.what


async def plain(path: Path) -> None:
    """Send a request over a forwarded socket without a relay."""
    reader, writer = await asyncio.open_unix_connection(path)
    writer.write(b"GET /networks HTTP/1.1\r\n\r\n")
    if not await reader.read(1):
        raise ConnectionResetError
