"""A console in a browser page is drawn there and ends with the page and the server; uses real processes."""

from __future__ import annotations

import asyncio
import os
import signal
from asyncio.subprocess import PIPE, Process
from collections.abc import AsyncIterator
from pathlib import Path

import aiohttp
import psutil
import pytest
from yarl import URL

from core.support.startup import module_command
from tests.foreign import foreign_modules

LIMIT = 60
"""Seconds to wait for an event before a test fails."""


@pytest.fixture
async def server(tmp_path: Path) -> AsyncIterator[Process]:
    """`gondolier web` as a separate process without environments, in a directory with other people's modules."""
    elsewhere = foreign_modules(tmp_path / "elsewhere")
    process = await asyncio.create_subprocess_exec(
        *module_command("tui", "web", "--port", "0"),
        stdout=PIPE,
        cwd=elsewhere,
        env=os.environ
        | {"HOME": str(tmp_path), "GONDOLIER_HOME": str(tmp_path), "PYTHONUNBUFFERED": "1"}
        | {"PYTHONPATH": str(elsewhere)},
    )
    yield process
    if process.returncode is None:
        process.kill()
    await process.wait()


@pytest.fixture
async def page(server: Process) -> AsyncIterator[aiohttp.ClientWebSocketResponse]:
    """A newly opened page whose console is starting."""
    assert server.stdout is not None
    address = URL((await server.stdout.readline()).decode().split()[-1])
    async with aiohttp.ClientSession(cookie_jar=aiohttp.CookieJar(unsafe=True)) as client:
        await client.get(address)
        async with client.ws_connect(address.with_path("/ws").with_query(width=100, height=30)) as socket:
            yield socket


async def only_child(server: Process) -> int:
    """Wait for the process of the page's console, a child of the server."""
    async with asyncio.timeout(LIMIT):
        while not (children := psutil.Process(server.pid).children()):
            await asyncio.sleep(0.01)
    (child,) = children
    pid: int = child.pid
    return pid


async def wait_for_console(socket: aiohttp.ClientWebSocketResponse) -> None:
    """Wait until the page shows the console."""
    output = b""
    while b"Environments" not in output:
        message = await socket.receive()
        assert message.type in (aiohttp.WSMsgType.BINARY, aiohttp.WSMsgType.TEXT)
        output += message.data if isinstance(message.data, bytes) else message.data.encode()


async def wait_for_exit(pid: int) -> None:
    """Wait until the process has ended, whatever its parent is."""
    ended = asyncio.Event()
    watched = os.pidfd_open(pid)
    asyncio.get_running_loop().add_reader(watched, ended.set)
    try:
        async with asyncio.timeout(LIMIT):
            await ended.wait()
    finally:
        asyncio.get_running_loop().remove_reader(watched)
        os.close(watched)


async def test_the_console_is_drawn_through_the_socket(page: aiohttp.ClientWebSocketResponse) -> None:
    async with asyncio.timeout(LIMIT):
        await wait_for_console(page)


async def test_a_selection_is_sent_to_the_browser(page: aiohttp.ClientWebSocketResponse) -> None:
    async def read_until(text: bytes) -> bytes:
        output = b""
        while text not in output:
            output += await page.receive_bytes()
        return output

    async with asyncio.timeout(LIMIT):
        await read_until(b"first cluster")
        await page.send_json(["stdin", "\x1b[<0;30;14M\x1b[<32;60;17M\x1b[<0;60;17m"])
        assert b"\x1b]52;c;" in await read_until(b"asked the browser to copy: ")


@pytest.mark.parametrize(
    ("ended_by", "code"), [(signal.SIGKILL, -signal.SIGKILL), (signal.SIGTERM, 0), (signal.SIGINT, 0)]
)
async def test_an_open_console_ends_with_its_server(
    server: Process, page: aiohttp.ClientWebSocketResponse, ended_by: signal.Signals, code: int
) -> None:
    console = await only_child(server)
    async with asyncio.timeout(LIMIT):
        await wait_for_console(page)
    server.send_signal(ended_by)
    await wait_for_exit(console)
    assert await server.wait() == code


async def test_a_starting_console_ends_with_its_server(server: Process, page: aiohttp.ClientWebSocketResponse) -> None:
    console = await only_child(server)
    server.kill()
    await wait_for_exit(console)


async def test_a_starting_console_ends_with_its_page(server: Process, page: aiohttp.ClientWebSocketResponse) -> None:
    console = await only_child(server)
    await page.close()
    await wait_for_exit(console)
    assert server.returncode is None


async def test_the_server_listens_only_on_the_loopback_interface(server: Process) -> None:
    assert server.stdout is not None
    await server.stdout.readline()
    connections = psutil.Process(server.pid).net_connections()
    assert [connection.laddr.ip for connection in connections if connection.status == "LISTEN"] == ["127.0.0.1"]
