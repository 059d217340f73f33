"""Logins to a real API server: beside kubectl, and in the console and a command on a real terminal."""

from __future__ import annotations

import base64
import json
import os
import select
import subprocess
import sys
import termios
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from core.kube.client.api import Cluster
from core.kube.client.contexts import read_contexts
from core.kube.client.kubeconfig_writing import read_provider, save_tokens
from core.support.cleaning import without_escapes
from tests.apiserver.issuer import Issuer, issuing
from tests.apiserver.servers import running
from tests.mirror.build import programs_of

TOKEN = "sample-token"
PLACE = "@prod/namespace/default"
_PATIENCE = 90.0
_ALTERNATE_SCREEN = "\x1b[?1049h"

_PLUGIN = """\
#!{python}
import getpass, json, os, pathlib, sys
with open({starts!r}, "a") as starts: starts.write("x")
{code}
print(json.dumps({{"apiVersion": "client.authentication.k8s.io/v1beta1", "kind": "ExecCredential", "status": status}}))
"""
_GOOD = f"status = {{'token': {TOKEN!r}}}"
_ASKS = {
    "terminal": f"getpass.getpass('Code: ') == '123456' or sys.exit('wrong code')\n{_GOOD}",
    "standard input": f"print('Code: ', end='', file=sys.stderr, flush=True)\nassert input() == '123456'\n{_GOOD}",
}


@pytest.fixture(scope="module")
def issuer(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Issuer]:
    with issuing(tmp_path_factory.mktemp("issuer")) as started:
        yield started


@pytest.fixture(scope="module")
def config(tmp_path_factory: pytest.TempPathFactory, issuer: Issuer) -> Iterator[dict[str, Any]]:
    """A server that accepts `TOKEN` and the issuer's tokens, with the pod `witness`."""
    folder = tmp_path_factory.mktemp("logins")
    (folder / "tokens").write_text(f"{TOKEN},kim,1,system:masters\n")
    oidc = {"issuer-url": issuer.url, "client-id": "kubernetes", "ca-file": issuer.ca, "signing-algs": "ES256"}
    flags = [f"--oidc-{name}={value}" for name, value in (oidc | {"username-prefix": "-"}).items()]
    with running(folder, flags=[f"--token-auth-file={folder / 'tokens'}", *flags]) as config:
        admin = [str(programs_of("kubernetes") / "kubectl"), f"--kubeconfig={folder / 'kubeconfig'}"]
        subprocess.run(
            [*admin, "create", "clusterrolebinding", "i", "--clusterrole=cluster-admin", "--user=ivan"], check=True
        )
        _until(lambda: not subprocess.run([*admin, "run", "witness", "--image=app"], check=False).returncode)
        # The server reads the issuer's keys some seconds after its start.
        as_ivan = [admin[0], f"--server={config['clusters'][0]['cluster']['server']}", "--kubeconfig=/dev/null"]
        as_ivan += [f"--certificate-authority={folder / 'ca.crt'}", f"--token={issuer.token(sub='ivan')}"]
        _until(lambda: not subprocess.run([*as_ivan, "get", "--raw=/api/v1/pods"], check=False).returncode)
        yield config


def _until(condition: Callable[[], bool]) -> None:
    end = time.monotonic() + _PATIENCE
    while not condition():
        assert time.monotonic() < end
        time.sleep(0.5)


@dataclass
class User:
    """Somebody with the context `prod`, a home, and a terminal."""

    folder: Path
    config: dict[str, Any]

    @property
    def kubeconfig(self) -> Path:
        return self.folder / "kubeconfig"

    @property
    def environ(self) -> dict[str, str]:
        home = {"GONDOLIER_HOME": str(self.folder / "home"), "GONDOLIER_CONFIG": str(self.folder / "config.toml")}
        return {**os.environ, **home, "KUBECONFIG": str(self.kubeconfig), "TERM": "xterm-256color"}

    @property
    def starts(self) -> int:
        return len((self.folder / "starts").read_text())

    def logs_in_as(self, user: dict[str, Any]) -> None:
        context = {"name": "prod", "context": {"cluster": "real", "user": "me"}}
        entries = {"users": [{"name": "me", "user": user}], "contexts": [context], "current-context": "prod"}
        self.kubeconfig.write_text(json.dumps(self.config | entries))

    def has_plugin(self, code: str, name: str = "login") -> None:
        plugin = self.folder / name
        plugin.write_text(_PLUGIN.format(python=sys.executable, starts=str(self.folder / "starts"), code=code))
        plugin.chmod(0o700)
        self.logs_in_as({"exec": {"apiVersion": "client.authentication.k8s.io/v1beta1", "command": f"./{name}"}})

    def run(self, *words: str) -> subprocess.CompletedProcess[str]:
        """Run `gondolier` or `kubectl`, without a terminal."""
        program = [sys.executable, "-m", "tui"] if words[0] == "gondolier" else [programs_of("kubernetes") / "kubectl"]
        options: dict[str, Any] = {"stdin": subprocess.DEVNULL, "start_new_session": True, "env": self.environ}
        return subprocess.run([*program, *words[1:]], capture_output=True, text=True, check=False, **options)

    @contextmanager
    def at_terminal(self, *words: str) -> Iterator[Screen]:
        """Run `gondolier` on a terminal that controls it, as a shell's does."""
        leader, follower = os.openpty()
        termios.tcsetwinsize(leader, (45, 160))
        start = "import os, sys; os.login_tty(0); os.execv(sys.executable, [sys.executable, *sys.argv[1:]])"
        process = subprocess.Popen([sys.executable, "-c", start, "-m", "tui", *words], stdin=follower, env=self.environ)
        try:
            yield Screen(process, leader)
        finally:
            process.kill()
            process.wait()
            os.close(leader)
            os.close(follower)


@dataclass
class Screen:
    """A program on a terminal."""

    process: subprocess.Popen[bytes]
    terminal: int
    unread: str = ""

    def shows(self, text: str) -> str:
        """Wait for a text; returns what came before it."""
        end = time.monotonic() + _PATIENCE
        while text not in self.unread:
            assert time.monotonic() < end, without_escapes(self.unread)[-3000:]
            self._read()
        before, _, self.unread = self.unread.partition(text)
        return before

    def type(self, keys: str) -> None:
        os.write(self.terminal, keys.encode())

    def status(self) -> int:
        end = time.monotonic() + _PATIENCE
        while self.process.poll() is None:
            assert time.monotonic() < end, without_escapes(self.unread)[-3000:]
            self._read()
        return self.process.wait()

    def _read(self) -> None:
        with suppress(OSError):
            if select.select([self.terminal], [], [], 0.1)[0]:
                self.unread += os.read(self.terminal, 65536).decode(errors="replace")


@pytest.fixture
def user(tmp_path: Path, config: dict[str, Any]) -> User:
    return User(tmp_path, config)


@pytest.mark.parametrize("way", _ASKS)
def test_the_console_gives_the_terminal_to_a_plugin_that_asks(user: User, way: str) -> None:
    user.has_plugin(_ASKS[way])
    with user.at_terminal() as screen:
        assert "Code" not in screen.shows("Login to @prod")
        assert _ALTERNATE_SCREEN not in screen.shows("Code: ")
        screen.type("123456\r")
        assert ("123456" in screen.shows(_ALTERNATE_SCREEN)) == (way == "standard input")
        screen.shows("witness")
        screen.type("\x11")
        assert (screen.status(), user.starts) == (0, 1)


@pytest.mark.parametrize(("keys", "reason"), [("000000\r", "wrong code"), ("\x03", "was cancelled")])
def test_the_console_asks_again_only_after_f5(user: User, keys: str, reason: str) -> None:
    user.has_plugin(_ASKS["terminal"])
    with user.at_terminal() as screen:
        screen.shows("Code: ")
        screen.type(keys)
        screen.shows(_ALTERNATE_SCREEN)
        screen.shows(reason)
        screen.shows("again")
        screen.type("\x1b[15~")
        screen.shows("Code: ")
        screen.type("123456\r")
        screen.shows("witness")
        assert user.starts == 2


def test_the_console_stays_for_a_plugin_that_asks_nothing(user: User) -> None:
    user.has_plugin(_GOOD)
    with user.at_terminal() as screen:
        assert screen.shows("witness").count(_ALTERNATE_SCREEN) == 1


@pytest.mark.parametrize("killed", [False, True], ids=["quit", "killed"])
def test_a_plugin_that_waits_for_a_browser_ends_with_the_console(user: User, killed: bool) -> None:
    user.has_plugin("print(f'Open pid-{os.getpid()}-', file=sys.stderr, flush=True)\nimport time; time.sleep(600)")
    with user.at_terminal() as screen:
        screen.shows("pid-")
        command_line = Path("/proc", screen.shows("-"), "cmdline")
        assert command_line.read_bytes()
        screen.process.kill() if killed else screen.type("\x11")
        screen.status()
        with suppress(FileNotFoundError, ProcessLookupError):
            _until(lambda: not command_line.read_bytes())


@pytest.mark.parametrize("way", _ASKS)
def test_a_command_gives_the_terminal_to_a_plugin_that_asks(user: User, way: str) -> None:
    user.has_plugin(_ASKS[way])
    with user.at_terminal("why", PLACE) as screen:
        screen.shows("Code: ")
        screen.type("123456\r")
        assert (screen.status(), user.starts) == (0, 1)


def test_a_command_that_is_cancelled_in_a_question_leaves_the_terminal_usable(user: User) -> None:
    user.has_plugin(f"import signal; signal.signal(signal.SIGINT, signal.SIG_IGN)\n{_ASKS['terminal']}")
    with user.at_terminal("why", PLACE) as screen:
        screen.shows("Code: ")
        screen.type("\x03")
        assert screen.status() == 130
        assert termios.tcgetattr(screen.terminal)[3] & termios.ECHO


def test_an_environment_in_such_a_cluster_asks_once_for_each_command(user: User) -> None:
    user.has_plugin(_ASKS["terminal"])
    manifest = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "asked"}}
    components = [{"kind": "KubernetesManifest", "name": "settings", "manifests": [manifest]}]
    document = {"environment": "shop", "provider": {"kind": "kubeconfig", "context": "prod"}, "components": components}
    (file := user.folder / "shop.yaml").write_text(json.dumps(document))
    assert user.run("gondolier", "apply", str(file)).stderr == ""
    for number, command in enumerate(("plan", "deploy", "status"), 1):
        with user.at_terminal(command, "shop") as screen:
            screen.shows("Code: ")
            screen.type("123456\r")
            assert (screen.status(), user.starts) == (0, number), screen.unread


@pytest.mark.parametrize(
    ("code", "starts", "reason"),
    [("sys.exit('declined')", 1, "exited with 1: declined"), ("status = {'token': 'bad'}", 2, "Unauthorized")],
)
def test_a_command_does_not_repeat_a_failed_login(user: User, code: str, starts: int, reason: str) -> None:
    user.has_plugin(code)
    failed = user.run("gondolier", "why", "@prod/default/pod/witness")
    assert (failed.returncode, reason in failed.stderr, user.starts) == (1, True, starts), failed.stderr


@pytest.mark.parametrize(("secret", "in_form"), [("", False), ("s 3+cret", False), ("s 3+cret", True), ("", True)])
def test_kubectl_and_gondolier_take_turns_to_refresh(user: User, issuer: Issuer, secret: str, in_form: bool) -> None:
    issuer.secret_in_form = in_form
    user.logs_in_as(issuer.provider(client_secret=secret))
    requests = []
    for command in (("gondolier", "why", PLACE), ("kubectl", "get", "--raw=/api/v1/pods")) * 2:
        before = len(issuer.refreshes)
        save_tokens(user.kubeconfig, "me", {"id-token": issuer.token(sub="ivan", exp=1)})
        completed = user.run(*command)
        assert completed.returncode == 0, completed.stderr
        assert read_provider(user.kubeconfig, "me")["refresh-token"] == issuer.refresh_token
        requests.append([(header, form | {"refresh_token": ""}) for header, form in issuer.refreshes[before:]])
    assert all(request == requests[1] for request in requests), "both send the issuer the same"
    assert len(requests[0]) == 1 + in_form


def test_kubectl_goes_on_with_the_tokens_that_gondolier_saved(user: User, issuer: Issuer) -> None:
    issuer.secret_in_form = False
    user.logs_in_as(issuer.provider(id_token=issuer.token(sub="ivan", name="Иван Петров")))
    before = len(issuer.refreshes)
    assert (user.run("gondolier", "why", PLACE).returncode, len(issuer.refreshes)) == (0, before)
    user.logs_in_as(issuer.provider())
    assert user.run("gondolier", "why", PLACE).returncode == 0
    assert (user.run("kubectl", "get", "--raw=/api/v1/pods").returncode, len(issuer.refreshes)) == (0, before + 1)


async def test_another_program_uses_the_login_without_repeating_it(user: User, issuer: Issuer) -> None:
    async def whom_kubectl_gets() -> str:
        async with Cluster(read_contexts([user.kubeconfig]).by_name["prod"]).kubeconfig_file() as (path, _):
            words = "auth", "whoami", f"--kubeconfig={path}", f"--cache-dir={user.folder}"
            return user.run("kubectl", *words, "-o=jsonpath={.status.userInfo.username}").stdout

    user.has_plugin(_GOOD)
    assert (await whom_kubectl_gets(), user.starts) == ("kim", 1)
    pair = {name: base64.b64decode(value).decode() for name, value in user.config["users"][0]["user"].items()}
    status = {"clientCertificateData": pair["client-certificate-data"], "clientKeyData": pair["client-key-data"]}
    user.has_plugin(f"status = {status!r}", "certificate")
    assert (await whom_kubectl_gets(), user.starts) == ("admin", 2)
    user.logs_in_as(issuer.provider())
    assert await whom_kubectl_gets() == "ivan"
    assert read_provider(user.kubeconfig, "me")["refresh-token"] == issuer.refresh_token


def test_a_command_says_why_a_kubeconfig_cannot_be_read(user: User) -> None:
    user.kubeconfig.write_text("contexts: 3\n")
    failed = user.run("gondolier", "why", PLACE)
    assert (failed.returncode, f"{user.kubeconfig}: line 1: found a single value as `contexts`" in failed.stderr) == (
        5,
        True,
    )


def test_both_respect_the_same_lock(user: User, issuer: Issuer) -> None:
    user.logs_in_as(issuer.provider())
    user.kubeconfig.with_name("kubeconfig.lock").touch()
    assert "kubeconfig.lock" in user.run("gondolier", "why", PLACE).stderr
    assert read_provider(user.kubeconfig, "me")["refresh-token"] == issuer.refresh_token
    assert "kubeconfig.lock" in user.run("kubectl", "config", "set-context", "other").stderr
