"""The TLS and proxy settings of a kubeconfig, against servers and proxies on the loopback."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager, suppress
from pathlib import Path
from typing import Any

import pytest

from core.kube.client.api import Cluster
from core.support.errors import Trouble
from tests.unit.kube.fake_api import FakeApi
from tests.unit.kube.samples import PODS
from tests.unit.kube.tls import certificate, pem, tls_config, tls_server

Handshake = Callable[[asyncio.StreamReader, asyncio.StreamWriter], Awaitable[str]]
"""A proxy's side of opening a tunnel; returns the host that the client asks for."""


@pytest.fixture
async def config(api: FakeApi, tmp_path: Path) -> AsyncIterator[dict[str, Any]]:
    """The kubeconfig of a server whose certificate is for 127.0.0.1 only."""
    authority = certificate("ca")
    runner = await tls_server(api, tmp_path, pem(authority)[0], pem(certificate("api", authority)))
    yield tls_config(runner.addresses[0][1], pem(authority)[0], pem(certificate("admin", authority)))
    await runner.cleanup()


async def _get_pod(config: dict[str, Any], settings: dict[str, Any]) -> object:
    clusters = [entry | {"cluster": entry["cluster"] | settings} for entry in config["clusters"]]
    async with Cluster(config | {"clusters": clusters}, "alpha") as cluster:
        return await cluster.get(f"{PODS}/web")


async def _socks(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> str:
    """RFC 1928, without authentication, for a host name."""
    await reader.readexactly((await reader.readexactly(2))[1])
    writer.write(b"\x05\x00")
    host = await reader.readexactly((await reader.readexactly(5))[4])
    await reader.readexactly(2)
    writer.write(b"\x05\x00\x00\x01" + bytes(6))
    return host.decode()


async def _connect(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> str:
    request = await reader.readuntil(b"\r\n\r\n")
    writer.write(b"HTTP/1.1 200 OK\r\n\r\n")
    return request.split()[1].decode().rpartition(":")[0]


async def _copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with suppress(ConnectionError):
        while chunk := await reader.read(65536):
            writer.write(chunk)
    writer.close()


@asynccontextmanager
async def _proxy(handshake: Handshake, config: dict[str, Any]) -> AsyncIterator[tuple[str, list[str]]]:
    """A proxy that forwards everything to the kubeconfig's server: its address, and the hosts that it was asked for."""
    port, hosts = int(config["clusters"][0]["cluster"]["server"].rpartition(":")[2]), []

    async def tunnel(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        hosts.append(await handshake(reader, writer))
        from_server, to_server = await asyncio.open_connection("127.0.0.1", port)
        await asyncio.gather(_copy(reader, to_server), _copy(from_server, writer))

    async with await asyncio.start_server(tunnel, "127.0.0.1", 0) as server:
        yield f"127.0.0.1:{server.sockets[0].getsockname()[1]}", hosts


async def test_the_certificate_is_checked_against_the_server_name(config: dict[str, Any]) -> None:
    with pytest.raises(Trouble, match="not valid for this address"):
        await _get_pod(config, {"tls-server-name": "other"})
    assert await _get_pod(config, {"tls-server-name": "other", "insecure-skip-tls-verify": True}) is None


@pytest.mark.parametrize(("scheme", "handshake"), [("socks5", _socks), ("http", _connect)])
async def test_the_proxy_of_the_kubeconfig_gets_the_name_of_the_server(
    config: dict[str, Any], scheme: str, handshake: Handshake
) -> None:
    async with _proxy(handshake, config) as (address, hosts):
        settings = {"server": "https://localhost:1", "tls-server-name": "127.0.0.1"}
        if scheme == "socks5":
            # This connector verifies the host in the URL, whatever `tls-server-name` is.
            settings["insecure-skip-tls-verify"] = "true"
        assert await _get_pod(config, settings | {"proxy-url": f"{scheme}://{address}"}) is None
    assert hosts == ["localhost"]


async def test_the_proxy_of_the_environment_is_used(config: dict[str, Any], monkeypatch: pytest.MonkeyPatch) -> None:
    async with _proxy(_connect, config) as (address, hosts):
        monkeypatch.setenv("https_proxy", f"http://{address}")
        monkeypatch.setenv("no_proxy", "example.org")
        assert await _get_pod(config, {}) is None
    assert hosts == ["127.0.0.1"]


@pytest.mark.parametrize("token", [None, "token"])
async def test_no_password_of_netrc_is_sent(
    config: dict[str, Any], api: FakeApi, token: str | None, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "netrc").write_text("default login ada password hunter2\n")
    monkeypatch.setenv("NETRC", str(tmp_path / "netrc"))
    config["users"][0]["user"] |= {"token": token} if token else {}
    assert await _get_pod(config, {}) is None
    assert {headers.get("Authorization") for headers in api.headers} == {token and f"Bearer {token}"}
