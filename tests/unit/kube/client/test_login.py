"""Logins of contexts: plug-ins, token files, impersonation, proxies."""

from __future__ import annotations

import asyncio
import json
import sys
from pathlib import Path
from typing import Any

import pytest

from core.kube.client.api import Cluster
from core.kube.client.contexts import KubeContext
from core.kube.client.login import Credential, PluginLogin, TokenFile, login_of
from core.kube.client.session import Session
from core.support.errors import Refusal, Trouble, Unreachable
from tests.unit.kube.fake_api import FakeApi, Fault

V1 = "client.authentication.k8s.io/v1"

PLUGIN = """
import json, os, pathlib, sys
count = pathlib.Path(sys.argv[1])
number = int(count.read_text()) + 1 if count.exists() else 1
count.write_text(str(number))
info = json.loads(os.environ["KUBERNETES_EXEC_INFO"])
print("open https://login.example and enter ABCD", file=sys.stderr, flush=True)
status = {"token": f"token-{number}"} | json.loads(os.environ.get("STATUS", "{}"))
pathlib.Path(sys.argv[1] + ".info").write_text(json.dumps(info))
print(json.dumps({"apiVersion": info["apiVersion"], "kind": "ExecCredential", "status": status}))
"""


def plugin_context(directory: Path, *, server: str = "https://prod:6443", **config: Any) -> KubeContext:
    """A context whose plug-in counts its starts in the file `count`."""
    script = directory / "login.py"
    script.write_text(PLUGIN, encoding="utf-8")
    command = {"apiVersion": V1, "command": sys.executable, "args": [str(script), str(directory / "count")]}
    return KubeContext("prod", directory, cluster={"server": server}, user={"exec": command | config})


async def test_a_plugin_runs_once_until_its_credential_expires(tmp_path: Path) -> None:
    now = 0.0
    status = json.dumps({"expirationTimestamp": "1970-01-01T00:01:00Z"})
    context = plugin_context(tmp_path, env=[{"name": "STATUS", "value": status}], provideClusterInfo=True)
    login = PluginLogin(context, lambda: now)
    first, second = await asyncio.gather(login.credential(), login.credential())
    assert first is second
    assert (first.token, first.expires) == ("token-1", 60)
    now = 1.0
    assert await login.credential() is first
    now = 60.0
    assert (await login.credential()).token == "token-2"
    info = json.loads((tmp_path / "count.info").read_text())
    assert info["spec"] == {"interactive": False, "cluster": {"server": "https://prod:6443"}}


async def test_what_a_plugin_says_is_shown_while_it_waits(tmp_path: Path) -> None:
    script = "import sys,time; print('open the page', file=sys.stderr, flush=True); time.sleep(60)"
    context = plugin_context(tmp_path, args=["-c", script])
    login = PluginLogin(context)
    waiting = asyncio.create_task(login.credential())
    while not login.message:
        await asyncio.sleep(0.01)
    assert login.message == "open the page"
    waiting.cancel()
    with pytest.raises(asyncio.CancelledError):
        await waiting
    assert login.message == ""


@pytest.mark.parametrize(
    ("config", "said"),
    [
        ({"command": "no-such-program", "installHint": "brew install it"}, "was not found.*brew install it"),
        ({"args": ["-c", "import sys; sys.exit('your session ended')"]}, "exited with 1: your session ended"),
        ({"args": ["-c", "print('hello')"]}, "did not print credentials"),
        ({"apiVersion": "client.authentication.k8s.io/v1beta1", "args": ["-c", f"print('''{{\"apiVersion\":\"{V1}\","
            "\"kind\":\"ExecCredential\"}''')"]}, "the kubeconfig has .*v1beta1"),
        ({"env": [{"name": "STATUS", "value": '{"token": ""}'}]}, "neither a token nor a certificate"),
    ],
)  # fmt: skip
async def test_a_failed_plugin_says_why(tmp_path: Path, config: dict[str, Any], said: str) -> None:
    with pytest.raises(Trouble, match=said):
        await PluginLogin(plugin_context(tmp_path, **config)).credential()


async def test_a_plugin_that_needs_a_terminal_is_not_started(tmp_path: Path) -> None:
    with pytest.raises(Refusal, match="needs a terminal"):
        await PluginLogin(plugin_context(tmp_path, interactiveMode="Always")).credential()
    assert not (tmp_path / "count").exists()


async def test_a_token_file_is_read_again(tmp_path: Path) -> None:
    path, now = tmp_path / "token", 0.0
    path.write_text("one\n")
    login = TokenFile(path, lambda: now)
    assert await login.credential() == Credential("one", expires=60)
    path.write_text("two")
    assert (await login.credential()).token == "one"
    login.reject(await login.credential())
    assert (await login.credential()).token == "two"
    path.write_text("three")
    now = 60.0
    assert (await login.credential()).token == "three"


async def test_a_token_file_takes_precedence_over_a_token_once_it_was_read(tmp_path: Path) -> None:
    path = tmp_path / "token"
    user = {"token": "fixed", "tokenFile": str(path)}
    session = Session(KubeContext("a", Path(), cluster={"server": "https://127.0.0.1:1"}, user=user), "a")

    async def authorizations() -> list[str]:
        connection = await session.connection()
        session.renew(connection)
        return connection.headers.getall("Authorization")

    try:
        assert await authorizations() == ["Bearer fixed"]
        path.write_text("read")
        assert await authorizations() == ["Bearer read"]
        path.unlink()
        assert await authorizations() == ["Bearer read"]
    finally:
        await session.close()
    with pytest.raises(Trouble, match="the token cannot be read"):
        await TokenFile(path).credential()


def test_fixed_credentials_need_no_login() -> None:
    assert login_of(KubeContext("a", Path(), user={"token": "x"})) is None


async def test_a_rejected_token_is_renewed_once(tmp_path: Path, api: FakeApi, cluster: Cluster) -> None:
    api.faults.append(Fault("GET", "/pods/web", 401))
    async with Cluster(plugin_context(tmp_path, server=await address(cluster)), "prod") as ours:
        assert await ours.get("/api/v1/namespaces/default/pods/web") is None
        api.faults.append(Fault("GET", "/pods/web", 401, times=2))
        with pytest.raises(Trouble, match="credentials in the kubeconfig are not accepted"):
            await ours.get("/api/v1/namespaces/default/pods/web")
    asked = [headers["Authorization"] for headers in api.headers[-4:]]
    assert asked == [f"Bearer token-{number}" for number in (1, 2, 2, 3)]


async def test_impersonation(api: FakeApi, cluster: Cluster) -> None:
    user = {"token": "mine", "as": "kim", "as-groups": ["dev", "ops"], "as-user-extra": {"team/a": ["x"]}}
    context = KubeContext("prod", Path(), cluster={"server": await address(cluster)}, user=user)
    async with Cluster(context, "prod") as ours:
        await ours.get("/api/v1/namespaces/default/pods/web")
    sent = api.headers[-1]
    assert (sent["Authorization"], sent["Impersonate-User"]) == ("Bearer mine", "kim")
    assert (sent.getall("Impersonate-Group"), sent["Impersonate-Extra-Team%2fa"]) == (["dev", "ops"], "x")


@pytest.mark.parametrize(("exempt", "reached"), [("127.0.0.0/8", True), ("10.0.0.0/8", False)])
async def test_networks_that_need_no_proxy(
    tmp_path: Path, cluster: Cluster, exempt: str, reached: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    server = await address(cluster)
    monkeypatch.setenv("http_proxy", "http://127.0.0.1:1")
    monkeypatch.setenv("no_proxy", f"example.org, {exempt}")
    async with Cluster(KubeContext("prod", Path(), cluster={"server": server}), "prod") as ours:
        if reached:
            assert await ours.get("/api/v1/namespaces/default/pods/web") is None
        else:
            with pytest.raises(Unreachable):
                await ours.get("/api/v1/namespaces/default/pods/web")


async def address(cluster: Cluster) -> str:
    return (await cluster._session.connection()).host
