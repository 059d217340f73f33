"""A cloud gets a password of ~/.netrc only if that names its host, and never in place of another login."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from pathlib import Path

import pytest
import yaml
from aiohttp import encode_basic_auth, web
from aiohttp.test_utils import RawTestServer
from keystoneauth1.exceptions import Unauthorized

from core.providers.openstack.client.login import CloudLogin

# openstacksdk emits deprecation warnings about itself.
pytestmark = pytest.mark.filterwarnings("ignore::PendingDeprecationWarning")

Sent = Callable[..., Awaitable[set[str | None]]]

LOGINS = {
    "v3password": {"user_id": "1f", "password": "p"},
    "v3oidcaccesstoken": {"identity_provider": "staff", "protocol": "openid", "access_token": "token"},
}


def be_refused() -> None:
    with CloudLogin("mine").connect() as cloud, pytest.raises(Unauthorized):
        cloud.session.get_token()


@pytest.fixture
async def sent(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[Sent]:
    """The Authorization headers of a login that is redirected, given the start of the file's only entry."""
    headers: set[str | None] = set()
    monkeypatch.setenv("NETRC", str(tmp_path / "netrc"))
    monkeypatch.setenv("OS_CLIENT_CONFIG_FILE", str(tmp_path / "clouds.yaml"))

    async def answer(request: web.BaseRequest) -> web.Response:
        headers.add(request.headers.get("Authorization"))
        if request.path.startswith("/moved"):
            return web.Response(status=307, headers={"Location": str(request.url.with_path("/v3"))})
        return web.Response(status=401)

    async def send(entry: str, kind: str = "v3password", url: str = "http://127.0.0.1:{}/moved/v3") -> set[str | None]:
        cloud = {"auth_type": kind, "auth": LOGINS[kind] | {"auth_url": url.format(server.port), "project_id": "2e"}}
        (tmp_path / "clouds.yaml").write_text(yaml.safe_dump({"clouds": {"mine": cloud}}))
        (tmp_path / "netrc").write_text(f"{entry} login ada password hunter2\n")
        await asyncio.to_thread(be_refused)
        return headers

    async with RawTestServer(answer) as server:
        yield send


@pytest.mark.parametrize(
    ("entry", "header"),
    [("default", None), ("machine other.test", None), ("machine 127.0.0.1", encode_basic_auth("ada", "hunter2"))],
)
async def test_only_the_named_host_gets_a_password(entry: str, header: str | None, sent: Sent) -> None:
    assert await sent(entry) == {header}


@pytest.mark.parametrize("entry", ["default", "machine 127.0.0.1"])
async def test_a_token_takes_precedence(entry: str, sent: Sent) -> None:
    assert await sent(entry, "v3oidcaccesstoken") == {"Bearer token"}


async def test_a_login_in_the_url_is_sent(sent: Sent) -> None:
    assert await sent("default", url="http://bob:secret@127.0.0.1:{}/v3") == {encode_basic_auth("bob", "secret")}
