"""Every HTTP client goes through the environment's proxy, except to the networks in NO_PROXY."""

from __future__ import annotations

import asyncio
import ssl
from collections.abc import AsyncIterator
from contextlib import suppress

import aiohttp
import pytest

from core.support.errors import Trouble, Unreachable
from core.support.http.proxies import proxy_for
from tests.unit.server.http_clients import CLIENTS, OF_THE_SERVER
from tests.unit.server.stand_in import StandIn, as_json


@pytest.fixture
async def asked(stand_in: StandIn, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[list[bytes]]:
    """The requests to the environment's proxy, which refuses them."""
    requests: list[bytes] = []

    async def refuse(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        requests.append(await reader.readuntil(b"\r\n\r\n"))
        writer.write(b"HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n")
        writer.close()

    stand_in.answer = lambda request: as_json(200, {})
    async with await asyncio.start_server(refuse, "127.0.0.1", 0) as proxy:
        monkeypatch.setenv("https_proxy", f"http://ada:hunter2@127.0.0.1:{proxy.sockets[0].getsockname()[1]}")
        monkeypatch.setenv("no_proxy", "10.0.0.0/8")
        yield requests


@pytest.mark.parametrize("name", CLIENTS)
async def test_a_network_in_no_proxy_is_reached_directly(
    name: str, stand_in: StandIn, asked: list[bytes], monkeypatch: pytest.MonkeyPatch
) -> None:
    for no_proxy in ("10.0.0.0/8", "example.org, 127.0.0.0/8"):
        monkeypatch.setenv("no_proxy", no_proxy)
        # Some of them do not trust the stand-in's certificate, which they see only without the proxy.
        with suppress(Trouble, aiohttp.ClientError, ssl.SSLError):
            await CLIENTS[name](stand_in.address)
        assert len(asked) == 1 and b"Basic YWRhOmh1bnRlcjI=" in asked[0]


@pytest.mark.parametrize("name", OF_THE_SERVER)
async def test_a_failure_names_the_proxy_without_its_password(name: str, stand_in: StandIn, asked: list[bytes]) -> None:
    with pytest.raises(Unreachable, match=r"through the proxy 127\.0\.0\.1:\d+: .*403 Forbidden.*NO_PROXY") as raised:
        await CLIENTS[name](stand_in.address)
    assert "hunter2" not in str(raised.value)


@pytest.mark.parametrize(("no_proxy", "direct"), [("fd00::/8", True), ("fd00::7", True), ("10.0.0.0/8,a/b", False)])
def test_addresses_of_ipv6_count_too(no_proxy: str, direct: bool, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("https_proxy", "proxy.test:3128")
    monkeypatch.setenv("no_proxy", no_proxy)
    assert proxy_for("https://[fd00::7]:8443") == (None if direct else "http://proxy.test:3128")
