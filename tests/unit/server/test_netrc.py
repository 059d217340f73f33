"""A password in ~/.netrc goes only to the host that it names, and never replaces a client's own login."""

from __future__ import annotations

from collections.abc import AsyncIterator, Awaitable, Callable
from pathlib import Path

import pytest
from aiohttp import encode_basic_auth, web
from aiohttp.test_utils import RawTestServer

from core.remote.login.stored import Server
from core.server.access.providers import Provider
from tests.unit.server.http_clients import CLIENTS, Requester

Sent = Callable[[Requester, str], Awaitable[set[str | None]]]

WITH_TOKEN: dict[str, Requester] = {
    "api": CLIENTS["api"],
    "groups": lambda server: Provider(server.url, None, {})._as_person("token", "GET", server.url),
}


@pytest.fixture
async def sent(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[Sent]:
    """The Authorization headers that a client sends, given the start of the file's only entry."""
    headers: set[str | None] = set()
    monkeypatch.setenv("NETRC", str(tmp_path / "netrc"))

    async def answer(request: web.BaseRequest) -> web.Response:
        headers.add(request.headers.get("Authorization"))
        return web.json_response({"issuer": str(request.url.origin())})

    async def send(client: Requester, entry: str) -> set[str | None]:
        (tmp_path / "netrc").write_text(f"{entry} login ada password hunter2\n")
        await client(Server(f"http://127.0.0.1:{server.port}", ""))
        return headers

    async with RawTestServer(answer) as server:
        yield send


@pytest.mark.parametrize("name", ["download", "webhook", "issuer"])
@pytest.mark.parametrize(
    ("entry", "header"),
    [("default", None), ("machine other.test", None), ("machine 127.0.0.1", encode_basic_auth("ada", "hunter2"))],
)
async def test_only_the_named_host_gets_a_password(name: str, entry: str, header: str | None, sent: Sent) -> None:
    assert await sent(CLIENTS[name], entry) == {header}


@pytest.mark.parametrize("name", WITH_TOKEN)
@pytest.mark.parametrize("entry", ["default", "machine 127.0.0.1"])
async def test_a_token_takes_precedence(name: str, entry: str, sent: Sent) -> None:
    assert await sent(WITH_TOKEN[name], entry) == {"Bearer token"}
