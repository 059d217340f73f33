"""The console in a browser: requires the token, and serves only its own pages."""

from __future__ import annotations

import socket
from collections.abc import AsyncIterator

import aiohttp
import pytest
from aiohttp import web
from click.testing import CliRunner

from tui.terminal.serving import HOST, _free_port, address, create_app, web_

TOKEN = "t" * 43


@pytest.fixture
async def port() -> AsyncIterator[int]:
    """The port of a running server."""
    number = _free_port()
    runner = web.AppRunner(await create_app(number, TOKEN), access_log=None)
    await runner.setup()
    await web.TCPSite(runner, HOST, number).start()
    yield number
    await runner.cleanup()


async def status(port: int, path: str = "/", **headers: str) -> int:
    async with aiohttp.ClientSession() as client, client.get(f"http://{HOST}:{port}{path}", headers=headers) as answer:
        return answer.status


@pytest.mark.parametrize("path", ["/", "/?token=wrong", "/static/css/xterm.css", "/ws"])
async def test_nothing_is_shown_without_the_token(port: int, path: str) -> None:
    assert await status(port, path) == 403


async def test_the_printed_address_opens_the_console_and_the_cookie_keeps_it_open(port: int) -> None:
    async with aiohttp.ClientSession(cookie_jar=aiohttp.CookieJar(unsafe=True)) as client:
        async with client.get(address(port, TOKEN)) as answer:
            assert answer.status == 200
            assert "token" not in str(answer.url)
            page = await answer.text()
            assert "Gondolier" in page
            assert '.xterm-helper-textarea").focus()' in page
            # All resources, including fonts, come from this server.
            assert answer.headers["Content-Security-Policy"].startswith("default-src 'self'; ")
        async with client.get(f"http://{HOST}:{port}/") as answer:
            assert answer.status == 200


@pytest.mark.parametrize(
    "headers", [{"Host": "evil.example"}, {"Origin": "http://evil.example"}, {"Origin": "https://127.0.0.1"}]
)
async def test_other_sites_are_refused_even_with_the_token(port: int, headers: dict[str, str]) -> None:
    assert await status(port, f"/?token={TOKEN}", **headers) == 403


def test_a_port_in_use_is_reported() -> None:
    with socket.create_server((HOST, 0)) as listener:
        ended = CliRunner().invoke(web_, ["--port", str(listener.getsockname()[1])])
    assert ended.exit_code == 1
    assert ended.output.endswith("cannot be used: Address already in use – choose another one with --port\n")
    assert CliRunner().invoke(web_, ["--port", "99999"]).exit_code == 2
