"""Starts a server on a home of its own, and gives callers and their homes access to it."""

from __future__ import annotations

import asyncio
import json
import re
import subprocess
import sys
import time
from collections.abc import AsyncIterator, Callable, Iterator, Sequence
from contextlib import asynccontextmanager, contextmanager, nullcontext, suppress
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, TypeVar

import psutil
import pytest
import requests

from core.api.access import PINNED_NAME
from core.api.backend import BackendApi
from core.opening import open_for_command
from core.remote.login.stored import Server as Address
from core.remote.login.stored import ServerLogin, require_login, write_login
from core.server.state.state import State
from core.server.state.tokens import Rights
from core.simulator.client import Client
from core.store.keys import write_private
from tests.simulator.forking import PATIENCE
from tests.simulator.home import Home
from tests.simulator.lab import deployed

T = TypeVar("T")

LAB = "/environments/lab"


def until(condition: Callable[[], T | None], seconds: float = PATIENCE) -> T:
    """The first true answer."""
    deadline = time.monotonic() + seconds
    while not (answer := condition()):
        assert time.monotonic() < deadline, "it did not come about"
        time.sleep(0.05)
    return answer


@dataclass(frozen=True, slots=True)
class Event:
    name: str
    data: Any
    id: str = ""


def events_of(response: requests.Response) -> Iterator[Event]:
    assert response.status_code == 200, response.text
    fields: dict[str, str] = {}
    for line in response.iter_lines(chunk_size=65536):
        if line:
            name, _, fields[name] = line.decode().partition(": ")
        elif "event" in fields:
            yield Event(fields["event"], json.loads(fields["data"]), fields.get("id", ""))
            fields = {}


class Api:
    """The server as a program sees it that has a token, and nothing of Gondolier."""

    def __init__(self, server: Server, secret: str, session: requests.Session | None = None) -> None:
        self.server, self.secret, self._session = server, secret, session

    def request(
        self, method: str, path: str, headers: dict[str, str] | None = None, **options: Any
    ) -> requests.Response:
        """A path is that of the REST API, unless it begins with two slashes."""
        url = self.server.url + (path[1:] if path.startswith("//") else f"/api/v1{path}")
        login = {"Authorization": f"Bearer {self.secret}"} if self.secret else {}
        verify = str(self.server.certificate)
        return (self._session or requests).request(
            method, url, headers=login | (headers or {}), verify=verify, timeout=PATIENCE, **options
        )

    def __call__(
        self, method: str, path: str, body: object = None, *, status: int | None = None, **headers: str
    ) -> Any:
        """The JSON of an answer, which has this status, or else a successful one."""
        named = {name.replace("_", "-"): text for name, text in headers.items()}
        response = self.request(method, path, named, json=body)
        assert response.status_code == status if status else response.ok, f"{response.status_code} {response.text}"
        return response.json()

    def events(self, path: str, last: str = "") -> Iterator[Event]:
        return events_of(self.request("GET", path, {"Last-Event-ID": last} if last else {}, stream=True))

    def report(self, task: dict[str, Any], last: str = "") -> Iterator[Event]:
        return self.events(f"/environments/{task['environment']}/tasks/{task['id']}/report", last)

    def ended(self, task: dict[str, Any], state: str = "succeeded") -> Any:
        """Wait for the end of a task, which has this state."""
        *_, last = self.report(task)
        assert (last.name, last.data.get("state")) == ("end", state), last
        return last.data


class Server:
    """A server's process, which can be stopped and started again at the same address."""

    def __init__(self, directory: Path, home: Home | None = None) -> None:
        self.directory = directory
        self.home = home or Home(directory / "home")
        self.home.path.mkdir(parents=True, exist_ok=True)
        self.settings = Path(self.home.environ["GONDOLIER_CONFIG"])
        self.certificate = self.home.path / "server" / "server.crt"
        self.log = directory / "server.log"
        self.url = "https://127.0.0.1:0"
        self.process: subprocess.Popen[bytes] | None = None
        self.homes = [self.home]
        self._administrator = ""

    def start(self) -> None:
        # Otherwise the nightly tasks would join a test that happens to run at 03:00.
        if not (last_night := self.home.path / "server/last-night").exists():
            write_private(last_night, b"9999")
        command = [sys.executable, "-m", "core", "server", "run", "--listen", self.url.removeprefix("https://")]
        before = len(self.log.read_text()) if self.log.exists() else 0
        with self.log.open("ab") as log:
            self.process = process = subprocess.Popen(
                command, env=self.home.environ, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )

        def announced() -> re.Match[str] | None:
            assert process.poll() is None, self.log.read_text()
            return re.search(r" at (https://\S+);", self.log.read_text()[before:])

        self.url = until(announced)[1]
        Api(self, "")("GET", "//healthz")

    def stop(self, *, kill: bool = False) -> None:
        """Its tasks go on."""
        if self.process is not None:
            self.process.kill() if kill else self.process.terminate()
            self.process.wait(PATIENCE)
            self.process = None

    def task_processes(self) -> list[psutil.Process]:
        """Those that have taken a task of this server."""
        with self.state() as state:
            processes = [record.process for record in state.tasks.active() if record.process]
        return [psutil.Process(process.pid) for process in processes if process.is_running]

    @contextmanager
    def state(self) -> Iterator[State]:
        state = State(self.home.path, self.settings.with_name("server-secrets.key"))
        try:
            yield state
        finally:
            state.close()

    def configure(self, text: str) -> None:
        """Replace the settings file at once."""
        (fresh := self.settings.with_suffix(".new")).write_text(text)
        fresh.replace(self.settings)

    @property
    def admin(self) -> Api:
        if not self._administrator:
            with self.state() as state:
                _, self._administrator = state.tokens.create("api:root", "token", Rights(administrator=True), "", 86400)
        return Api(self, self._administrator)

    def caller(
        self, name: str, role: str = "", environments: Sequence[str] = ("*",), actions: Sequence[str] = ()
    ) -> Api:
        """Somebody with a new token; without a role, an administrator."""
        permissions = [{"environments": environments, "role": role, "actions": actions}] if role else []
        body = {"name": name, "seconds": 86400, "permissions": permissions, "administrator": not role}
        return Api(self, self.admin("POST", "/tokens", body)["secret"])

    def user(self, name: str, role: str = "", *rights: Sequence[str]) -> Home:
        """An empty home that is logged in with a new token."""
        home = Home(self.directory / name)
        address = Address(self.url, self.certificate.read_text(), PINNED_NAME)
        write_login(home.path, ServerLogin(address, self.caller(name, role, *rights).secret))
        self.homes.append(home)
        return home

    def close(self) -> None:
        self.stop()
        for process in self.task_processes():
            with suppress(psutil.NoSuchProcess):
                process.kill()


@contextmanager
def serving(directory: Path, document: str = "", settings: str = "") -> Iterator[Server]:
    """A running server, whose home has this document of lab deployed; nothing unexpected may be in its log.

    The simulators of its home and of its users' homes end with it.
    """
    server = Server(directory)
    server.configure(settings)
    with deployed(server.home.path, document) if document else nullcontext():
        try:
            server.start()
            yield server
        finally:
            server.close()
            for home in server.homes:
                asyncio.run(Client(home.path).stop())
    assert "Traceback" not in server.log.read_text(), server.log.read_text()


@asynccontextmanager
async def backend_of(home: Home) -> AsyncIterator[BackendApi]:
    with pytest.MonkeyPatch.context() as patch:
        for name in ("GONDOLIER_HOME", "GONDOLIER_CONFIG"):
            patch.setenv(name, home.environ[name])
        async with open_for_command(None) as backend:
            yield backend


def make_due(home: Path, *, ended: bool = False) -> None:
    login = require_login(home)
    write_login(home, replace(login, renew=0, expires=1 if ended else login.expires))


def metric(api: Api, name: str) -> float:
    lines = api.request("GET", "//metrics").text.splitlines()
    return float(next(line for line in lines if line.startswith(f"gondolier_{name}")).rpartition(" ")[2])
