"""Logins of contexts: plug-ins, token files, impersonation, proxies."""

from __future__ import annotations

import asyncio
import json
import sys
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from core.kube.client.api import Cluster
from core.kube.client.contexts import KubeContext
from core.kube.client.credentials import Credential, TokenFile
from core.kube.client.errors import Forbidden
from core.kube.client.login import LOGINS, Logins
from core.kube.client.plugin import PluginLogin
from core.kube.client.session import Session
from core.support.errors import Refusal, Trouble, Unreachable
from tests.unit.kube.fake_api import FakeApi, Fault
from tests.unit.search_paths import OBSTACLES, path_with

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
    assert info["spec"] == {"interactive": False, "cluster": {"server": "https://prod:6443", "config": None}}


async def test_a_cancelled_request_does_not_end_the_login(tmp_path: Path, capfd: pytest.CaptureFixture[str]) -> None:
    waits = f"import os,time\nwhile not os.path.exists({str(tmp_path / 'done')!r}): time.sleep(0.01)\n"
    context = plugin_context(tmp_path)
    (tmp_path / "login.py").write_text(PLUGIN.replace("status = ", f"{waits}status = "))
    login = PluginLogin(context)
    waiting = asyncio.create_task(login.credential())
    while not login.message:
        await asyncio.sleep(0.01)
    assert login.message == "open https://login.example and enter ABCD"
    waiting.cancel()
    await asyncio.gather(waiting, return_exceptions=True)
    (tmp_path / "done").touch()
    assert ((await login.credential()).token, login.message) == ("token-1", "")
    assert capfd.readouterr().err == "open https://login.example and enter ABCD\n"


async def test_contexts_and_threads_share_the_login_of_one_plugin(tmp_path: Path) -> None:
    logins, context = Logins(), plugin_context(tmp_path)
    first, second = logins.of(context), logins.of(replace(context, name="test", cluster={"server": "https://test"}))
    assert first is not None
    assert second is not None
    credentials = await asyncio.gather(first.credential(), asyncio.to_thread(lambda: asyncio.run(second.credential())))
    assert [credential.token for credential in credentials] == ["token-1", "token-1"]
    informed = plugin_context(tmp_path, provideClusterInfo=True)
    assert logins.of(informed) is not logins.of(replace(informed, cluster={"server": "https://test"}))


async def test_a_failed_plugin_is_started_three_times_at_most_until_the_user_asks(tmp_path: Path) -> None:
    now = 0.0
    context = plugin_context(tmp_path, env=[{"name": "STATUS", "value": "declined"}])
    login, starts = PluginLogin(context, lambda: now), []
    for now in (0, 1, 29, 30, 31, 329, 330, 331, 86400):  # noqa: B007
        with pytest.raises(Trouble, match="exited with 1"):
            await login.credential()
        starts.append(int((tmp_path / "count").read_text()))
    assert starts == [1, 1, 1, 2, 2, 2, 3, 3, 3]
    (tmp_path / "login.py").write_text(PLUGIN.replace("STATUS", "OTHER"))
    login.retry()
    assert (await login.credential()).token == "token-4"


@pytest.mark.parametrize("expiry", ["2001-01-01T00:00:00Z", "0001-01-01T00:00:00Z"], ids=["past", "unset"])
async def test_a_credential_that_seems_expired_does_not_cause_a_login_for_each_request(
    tmp_path: Path, expiry: str
) -> None:
    status = json.dumps({"expirationTimestamp": expiry})
    login = PluginLogin(plugin_context(tmp_path, env=[{"name": "STATUS", "value": status}]))
    assert [(await login.credential()).token for _ in range(3)] == ["token-1"] * 3


async def test_another_program_gets_the_credentials_and_their_successors(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("core.kube.client.credential_files._PAUSE_SECONDS", 0.01)
    monkeypatch.setattr("core.kube.client.credentials._STALE_SECONDS", 0.01)
    status = json.dumps({"expirationTimestamp": "2001-01-01T00:00:00Z"})
    cluster = Cluster(plugin_context(tmp_path, env=[{"name": "STATUS", "value": status}]), "prod")
    async with cluster.kubeconfig_file() as (path, _):
        ((field, name),) = json.loads(path.read_text())["users"][0]["user"].items()
        assert (field, Path(name).read_text(), Path(name).stat().st_mode & 0o777) == ("tokenFile", "token-1", 0o600)
        while Path(name).read_text() == "token-1":
            await asyncio.sleep(0.01)
        assert Path(name).read_text().startswith("token-")
    assert not Path(name).exists()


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


@pytest.mark.parametrize("obstacle", OBSTACLES)
async def test_a_missing_plugin_is_not_found_whatever_else_is_in_the_path(tmp_path: Path, obstacle: str) -> None:
    login = PluginLogin(plugin_context(tmp_path, command="no-such-program"))
    with path_with(obstacle), pytest.raises(Trouble, match="no-such-program was not found"):
        await login.credential()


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
        session.renew(connection, 401)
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


@pytest.mark.parametrize("field", ["token", "username", "client-certificate", "client-certificate-data"])
def test_fixed_credentials_take_precedence_over_a_plugin(tmp_path: Path, field: str) -> None:
    context = plugin_context(tmp_path)
    assert Logins().of(replace(context, user={**context.user, field: "x"})) is None


async def test_a_rejected_token_is_renewed_unless_it_is_a_renewed_one(
    tmp_path: Path, api: FakeApi, cluster: Cluster
) -> None:
    path = "/api/v1/namespaces/default/pods/web"
    async with Cluster(plugin_context(tmp_path, server=await address(cluster)), "prod") as ours:
        for _ in range(2):
            api.faults.append(Fault("GET", "/pods/web", 401))
            assert await ours.get(path) is None
        api.faults.append(Fault("GET", "/pods/web", 401, times=4))
        for _ in range(3):
            with pytest.raises(Trouble, match="credentials in the kubeconfig are not accepted"):
                await ours.get(path)
        LOGINS.retry()
        assert await ours.get(path) is None
    sent = [headers["Authorization"] for headers in api.headers]
    assert sent == [f"Bearer token-{number}" for number in (1, 2, 2, 3, 3, 4, 4, 4, 5)]


async def test_a_token_that_is_rejected_for_a_websocket_is_renewed(
    tmp_path: Path, api: FakeApi, cluster: Cluster
) -> None:
    api.faults += [Fault("GET", "/exec", 401), Fault("GET", "/exec", 403)]
    async with Cluster(plugin_context(tmp_path, server=await address(cluster)), "prod") as ours:
        with pytest.raises(Forbidden):
            async with ours.socket("/api/v1/namespaces/default/pods/web/exec", (), ()):
                pass
    assert [headers["Authorization"] for headers in api.headers] == ["Bearer token-1", "Bearer token-2"]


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
