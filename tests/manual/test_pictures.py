"""The manual's pictures are up to date, self-contained, and made by a command."""

from __future__ import annotations

import time
from collections.abc import Iterator
from pathlib import Path
from xml.etree import ElementTree

import pytest

from tests.manual.animation import Frame, animation
from tests.manual.pages import PAGES, links
from tests.manual.pictures import IMAGES, SIZES, draw
from tests.tui.driving import drained

DRAWING = "cluster"
"""Its SVG is its source."""

RECORDED = "console"
"""Recorded with a simulated cluster, so it cannot be compared here."""


@pytest.fixture
def surroundings(tmp_path: Path) -> Iterator[None]:
    """An empty home, UTC, and a pilot that waits only as long as there is work."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("GONDOLIER_HOME", str(tmp_path))
        patch.setenv("TZ", "UTC")
        patch.setattr("textual.app.wait_for_idle", drained)
        patch.setattr("textual.pilot.wait_for_idle", drained)
        time.tzset()
        yield
    time.tzset()


def test_every_picture_has_a_source_and_is_shown() -> None:
    shown = {
        file for page in PAGES for file, _ in links(page) if file.parent == IMAGES or file.suffix in (".svg", ".png")
    }
    assert shown == set(IMAGES.iterdir()) == {IMAGES / f"{name}.svg" for name in (*SIZES, DRAWING, RECORDED)}
    assert "python -m tests.manual.recording" in PAGES["CONTRIBUTING.md"]


@pytest.mark.parametrize("picture", sorted(IMAGES.iterdir()), ids=lambda picture: picture.name)
def test_a_picture_downloads_nothing(picture: Path) -> None:
    svg = picture.read_text(encoding="utf-8")
    assert _texts(svg)
    assert [reference for reference in ("@import", "@font-face", "url(http", "href=") if reference in svg] == []


@pytest.mark.usefixtures("surroundings")
async def test_an_animation_shows_each_frame_in_its_turn() -> None:
    shots = [await draw("objects"), await draw("logs")]
    groups = ElementTree.fromstring(animation([Frame(shot, 1) for shot in shots])).findall(".//{*}g[@display]")
    for turn, shot in zip((0, -1), shots, strict=True):
        shown = (group for group in groups if group[0].attrib["values"].split(";")[turn] == "inline")
        drawn = sorted(text.text or "" for group in shown for text in group.findall("{*}text"))
        texts = ElementTree.fromstring(shot).findall(".//{*}text")
        assert drawn == sorted(text.text or "" for text in texts if (text.text or "").strip("\n"))


@pytest.mark.usefixtures("surroundings")
@pytest.mark.parametrize("scene", SIZES)
async def test_a_picture_shows_the_current_console(scene: str) -> None:
    stored = (IMAGES / f"{scene}.svg").read_text(encoding="utf-8")
    assert _texts(stored) == _texts(await draw(scene)), "python -m tests.manual.pictures draws them again"


def _texts(svg: str) -> list[str]:
    """The words of a picture; its colours depend on the terminal's environment."""
    return "".join(node.text or "" for node in ElementTree.fromstring(svg).findall(".//{*}text")).split()
