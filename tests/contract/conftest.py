"""The backends under test. Each has the deployed environment lab: cluster alpha with a gateway, and pod web."""

from __future__ import annotations

from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import AbstractAsyncContextManager, asynccontextmanager
from pathlib import Path

import pytest

from core.api.backend import BackendApi, ConsoleApi
from core.api.views import EtcdView, GatewayView
from core.opening import open_for_command
from tests.server.serving import serving
from tests.simulator.home import Home, document
from tests.simulator.lab import deployed
from tests.tui.fakes.data import landscape
from tests.tui.fakes.live_data import KINDS, listings

Opener = Callable[[], AbstractAsyncContextManager[ConsoleApi]]
Local = Callable[[], AbstractAsyncContextManager[BackendApi]]

BACKENDS = ("fake", "local", "remote")
"""The names of fixtures that return an `Opener`; a further backend needs its fixture, and its name here."""


@pytest.fixture
def fake() -> Opener:
    """The fakes of the console's tests."""

    @asynccontextmanager
    async def open_fake() -> AsyncIterator[ConsoleApi]:
        backend = landscape()
        live = backend.live
        live.listings, live.kind_list = listings(), [typed.kind for typed in KINDS.values()]
        live.views["gateway"] = GatewayView("gateway-1", "2.6", 1, 0, 1, 0, (), (), "", None, True, "", 0.0)
        live.views["etcd"] = EtcdView((), (), 1, 0, 0.0)
        live.ports_told.set()
        yield backend

    return open_fake


@pytest.fixture(scope="package")
def home(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    """A home with lab on simulated machines; tests leave its deployed document as it is."""
    path = tmp_path_factory.mktemp("contract") / "home"
    with deployed(path, document(workers=1, replicas=1)):
        yield path


@pytest.fixture
def local(home: Path, monkeypatch: pytest.MonkeyPatch) -> Callable[[], AbstractAsyncContextManager[BackendApi]]:
    """The real backend, opened as commands open it."""
    monkeypatch.setenv("GONDOLIER_HOME", str(home))
    monkeypatch.setenv("GONDOLIER_CONFIG", str(home / "config.toml"))
    return lambda: open_for_command(None)


@pytest.fixture(scope="package")
def user(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Home]:
    """An empty home that is logged in to a server with lab."""
    with serving(tmp_path_factory.mktemp("contract-server"), document(workers=1, replicas=1)) as server:
        yield server.user("ada")


@pytest.fixture
def remote(user: Home, monkeypatch: pytest.MonkeyPatch) -> Callable[[], AbstractAsyncContextManager[BackendApi]]:
    """The backend of that home, opened in the same way."""
    monkeypatch.setenv("GONDOLIER_HOME", str(user.path))
    monkeypatch.setenv("GONDOLIER_CONFIG", str(user.path / "config.toml"))
    return lambda: open_for_command(None)


@pytest.fixture(params=BACKENDS)
def opener(request: pytest.FixtureRequest) -> Opener:
    open_backend: Opener = request.getfixturevalue(request.param)
    return open_backend


@pytest.fixture
async def backend(opener: Opener) -> AsyncIterator[ConsoleApi]:
    async with opener() as opened:
        yield opened
