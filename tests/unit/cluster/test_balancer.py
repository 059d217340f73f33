"""The balancer's configuration in a real HAProxy, before API servers that only say whether they are ready."""

from __future__ import annotations

import asyncio
import os
import shutil
import ssl
from collections.abc import AsyncIterator
from contextlib import suppress
from pathlib import Path

import pytest

from core.cluster.spec.blueprint import render
from core.cluster.spec.pki import Leaf, Pki
from tests.ports import free_port

pytestmark = pytest.mark.skipif(os.geteuid() != 0 or not shutil.which("haproxy"), reason="needs root and haproxy")

HOSTS = {"kube-1": "127.0.0.2", "control-2": "127.0.0.3", "control-3": "127.0.0.4"}


class ApiServer:
    """Answers its name to "name", and then leaves the connection open, as a watch does."""

    def __init__(self) -> None:
        self.ready = True

    async def start(self, name: str, port: int, tls: ssl.SSLContext) -> asyncio.Server:
        async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            with suppress(ConnectionError):
                line = await reader.readline()
                if line.startswith(b"GET /readyz"):
                    writer.write(b"HTTP/1.0 200 OK\r\n\r\n" if self.ready else b"HTTP/1.0 500 Not Ready\r\n\r\n")
                else:
                    writer.write(f"{name}\n".encode())
                    await reader.read()
            writer.close()

        return await asyncio.start_server(serve, HOSTS[name], port, ssl=tls)


class Client:
    """A client of the balancer on this port."""

    def __init__(self, port: int, tls: ssl.SSLContext) -> None:
        self._port, self._tls = port, tls

    async def connect(self) -> tuple[str, asyncio.StreamReader, asyncio.StreamWriter]:
        """Connect until a server answers; returns its name."""
        while True:
            with suppress(OSError):
                reader, writer = await asyncio.open_connection("127.0.0.1", self._port, ssl=self._tls)
                writer.write(b"name\n")
                if name := (await reader.readline()).decode().strip():
                    return name, reader, writer
            await asyncio.sleep(0.05)

    async def ask(self) -> str:
        """The name of the server that a new connection reaches."""
        name, _, writer = await self.connect()
        writer.close()
        return name


async def until_ended(reader: asyncio.StreamReader) -> None:
    """Wait until the balancer ends a connection."""
    with suppress(ConnectionError, ssl.SSLError):
        await reader.read()


def _context(pki: Pki, side: int, file: str) -> ssl.SSLContext:
    context = ssl.SSLContext(side)
    context.load_verify_locations(pki.directory / "ca.crt")
    context.load_cert_chain(pki.directory / f"{file}.crt", pki.directory / f"{file}.key")
    context.verify_mode = ssl.CERT_REQUIRED
    return context


@pytest.fixture
async def servers(tmp_path: Path) -> AsyncIterator[tuple[dict[str, ApiServer], Client]]:
    """Three API servers, which want client certificates, behind a balancer."""
    pki = Pki(tmp_path)
    pki.make_authority("ca", "ca")
    pki.issue(Leaf("server", "ca", "kube-apiserver", uses=("server",), names=("127.0.0.1",)))
    pki.issue(Leaf("client", "ca", "system:node:kube-2"))
    pair = pki.pair("client")
    (tmp_path / "client.pem").write_bytes(pair.certificate + pair.key)
    port = free_port()
    text = render("balancer.cfg.j2", folder=tmp_path, bind="127.0.0.1", port=port, servers=HOSTS)
    (tmp_path / "haproxy.cfg").write_bytes(text)
    api_servers = {name: ApiServer() for name in HOSTS}
    tls = _context(pki, ssl.PROTOCOL_TLS_SERVER, "server")
    listening = [await server.start(name, port, tls) for name, server in api_servers.items()]
    process = await asyncio.create_subprocess_exec("haproxy", "-db", "-f", str(tmp_path / "haproxy.cfg"))
    try:
        yield api_servers, Client(port, _context(pki, ssl.PROTOCOL_TLS_CLIENT, "client"))
    finally:
        process.kill()
        await process.wait()
        for server in listening:
            server.close()


async def test_connections_leave_a_server_that_is_not_ready(servers: tuple[dict[str, ApiServer], Client]) -> None:
    api_servers, client = servers
    async with asyncio.timeout(60):
        first, reader, writer = await client.connect()
        api_servers[first].ready = False
        await until_ended(reader)
        writer.close()
        # On a busy machine the others may miss a check, too.
        while await client.ask() == first:
            await asyncio.sleep(0.05)


async def test_if_no_server_is_ready_one_is_asked_all_the_same(servers: tuple[dict[str, ApiServer], Client]) -> None:
    api_servers, client = servers
    async with asyncio.timeout(60):
        _, reader, writer = await client.connect()
        for server in api_servers.values():
            server.ready = False
        await until_ended(reader)
        writer.close()
        assert await client.ask() in HOSTS
