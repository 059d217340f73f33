"""Draws the pictures of the console from the sample data of its tests: `python -m tests.manual.pictures`."""

from __future__ import annotations

import asyncio
import os
import re
import tempfile
import time

from tests.manual.pages import ROOT
from tests.tui.driving import Driven, settled
from tests.tui.scenes import SCENES, console, sample_backend
from tui.app import GondolierApp

IMAGES = ROOT / "docs/images"

SIZES = {"objects": (130, 16), "logs": (130, 15), "changes": (110, 8), "deployment": (130, 22), "form": (110, 20)}
"""The scenes of the snapshot tests that the manual shows, with their columns and lines."""

_UNNEEDED = re.compile(
    r'@font-face \{.*?\}\s*|<clipPath id="[\w-]+-line-\d+">.*?</clipPath>\s*| clip-path="[^"]+-line-\d+\)"', re.DOTALL
)
"""Fonts that a reader would download, and the clipping of each line, which only cuts oversized glyphs."""


def screenshot(app: GondolierApp, title: str = "Gondolier") -> str:
    """The screen as an SVG that needs no other file."""
    svg = _UNNEEDED.sub("", app.export_screenshot(title=title, simplify=True))
    # Without the attribute, librsvg drops the spaces with which a text begins.
    return re.sub(r"terminal-\d+", "t", svg).replace("<svg ", '<svg xml:space="preserve" ', 1)


async def draw(scene: str) -> str:
    """Play a scene; the caller provides an empty home and the time zone UTC."""
    backend = sample_backend()
    app = console(backend)
    async with app.run_test(size=SIZES[scene]) as pilot:
        await settled(pilot, app, backend)
        await SCENES[scene](Driven(app, pilot, backend))
        await pilot.pause()
        return screenshot(app)


def main() -> None:
    """Write all pictures."""
    with tempfile.TemporaryDirectory() as home:
        os.environ.update(GONDOLIER_HOME=home, KUBECONFIG=os.devnull, TZ="UTC")
        os.environ.pop("NO_COLOR", None)
        time.tzset()
        for scene in SIZES:
            (IMAGES / f"{scene}.svg").write_text(asyncio.run(draw(scene)), encoding="utf-8")


if __name__ == "__main__":
    main()
