"""Fixtures: the console with the test landscape."""

from __future__ import annotations

from collections.abc import AsyncIterator, Callable
from contextlib import AbstractAsyncContextManager, asynccontextmanager
from pathlib import Path

import pytest

from tests.tui.driving import Driven, drained, settled
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import NOON, landscape
from tests.tui.fakes.live_data import listings
from tui.app import GondolierApp
from tui.state.shared import SharedState
from tui.state.tree import LineKey
from tui.widgets.glyphs import UNICODE, Glyphs

WIDE = (160, 32)
"""No higher than necessary, because every test paints every line."""
Open = Callable[..., AbstractAsyncContextManager[Driven]]


@pytest.fixture(autouse=True)
def at_once(monkeypatch: pytest.MonkeyPatch) -> None:
    """Make the pilot wait only as long as there is work."""
    monkeypatch.setattr("textual.app.wait_for_idle", drained)
    monkeypatch.setattr("textual.pilot.wait_for_idle", drained)


@pytest.fixture(autouse=True)
def home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Give each test its own home directory."""
    monkeypatch.setenv("GONDOLIER_HOME", str(tmp_path))
    return tmp_path


@pytest.fixture
def fake() -> FakeBackend:
    """A backend that tests can change before the console opens."""
    return landscape()


@pytest.fixture
def console(fake: FakeBackend) -> Open:
    """Open the console and wait until it is idle; `size` is columns and lines, `first` the initially selected line."""

    @asynccontextmanager
    async def opened(
        size: tuple[int, int] = WIDE, glyphs: Glyphs = UNICODE, first: LineKey = ()
    ) -> AsyncIterator[Driven]:
        app = GondolierApp(fake.connect, environ={}, shared=SharedState(glyphs, clock=lambda: NOON), first=first)
        async with app.run_test(size=size) as pilot:
            await settled(pilot, app, fake)
            yield Driven(app, pilot, fake)

    return opened


@pytest.fixture
def live_objects(fake: FakeBackend) -> None:
    """Give the lab's cluster live objects of several kinds."""
    fake.live.listings = listings()
    fake.live.kind_list = [listing.shape.kind for listing in fake.live.listings.values()]
