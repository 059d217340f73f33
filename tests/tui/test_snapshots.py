"""Snapshots of the screens in two sizes and three themes."""

from __future__ import annotations

import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.tui.driving import Driven, settled
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.data import landscape
from tests.tui.picture import main_scene
from tests.tui.scenes import SCENES, SIZES, console, sample_backend
from tests.tui.snapshots import difference, screen_styles, screen_text
from tui.app import GondolierApp
from tui.main.main_screen import MainScreen
from tui.widgets.glyphs import ASCII


@pytest.fixture(autouse=True)
def place(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """Use UTC and an empty home directory."""
    monkeypatch.setenv("TZ", "UTC")
    monkeypatch.setenv("GONDOLIER_HOME", str(tmp_path))
    time.tzset()
    yield
    monkeypatch.undo()
    time.tzset()


async def differing_scenes(
    app: GondolierApp, fake: FakeBackend, size: tuple[int, int], names: list[str], opened: tuple[int, int] | None = None
) -> list[str]:
    """The scenes that differ from their snapshots; with `opened`, each is opened in that size and then resized."""
    differences: list[str] = []
    async with app.run_test(size=opened or size) as pilot:
        await settled(pilot, app, fake)
        driven = Driven(app, pilot, fake)
        for name in names:
            await SCENES[name](driven)
            await pilot.pause()
            await driven.resize(*size)
            differences.append(difference(f"{name}-{size[0]}", screen_text(app)))
            await driven.resize(*(opened or size))
            while not isinstance(app.screen, MainScreen):
                await driven.press("escape")
            for _ in range(4):
                await driven.press("escape")
    return [report for report in differences if report]


@pytest.mark.parametrize("size", SIZES)
async def test_every_screen_matches_its_snapshot(size: tuple[int, int]) -> None:
    fake = sample_backend()
    assert await differing_scenes(console(fake), fake, size, list(SCENES)) == []


async def test_a_resized_screen_looks_like_one_opened_in_that_size() -> None:
    fake = sample_backend()
    assert await differing_scenes(console(fake), fake, (160, 45), list(SCENES), opened=(120, 45)) == []


@pytest.mark.parametrize("theme", ["lagoon", "daylight", "ansi"])
@pytest.mark.parametrize("size", SIZES)
async def test_the_main_screen_in_several_themes(theme: str, size: tuple[int, int]) -> None:
    fake = landscape()
    app = console(fake, theme)
    async with app.run_test(size=size) as pilot:
        await settled(pilot, app, fake)
        await main_scene(pilot, fake)
        assert difference(f"main-{size[0]}", screen_text(app)) == ""
        assert difference(f"main-{size[0]}-{theme}", screen_styles(app)) == ""


@pytest.mark.parametrize("size", SIZES)
async def test_every_screen_in_ascii(size: tuple[int, int]) -> None:
    """No screen sends non-ASCII characters to an ASCII terminal."""
    fake = sample_backend()
    app = console(fake, "ansi", ASCII)
    async with app.run_test(size=size) as pilot:
        await settled(pilot, app, fake)
        driven = Driven(app, pilot, fake)
        for name in ("objects", "logs", "plan", "form", "pulse", "help", "deployment"):
            await SCENES[name](driven)
            await pilot.pause()
            assert [line for line in screen_text(app).splitlines() if not line.isascii()] == [], name
            while not isinstance(app.screen, MainScreen):
                await driven.press("escape")
            for _ in range(4):
                await driven.press("escape")


def test_a_difference_is_reported_with_its_line(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("GONDOLIER_SNAPSHOTS", raising=False)
    monkeypatch.setattr("tests.tui.snapshots.DIRECTORY", tmp_path)
    (tmp_path / "one.txt").write_text("same\nold\n")
    assert difference("one", "same\nold\n") == ""
    assert difference("one", "same\nnew\n") == "one.txt:2\n  was 'old'\n  is  'new'"
