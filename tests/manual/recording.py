"""Records the README's picture from the real console on simulated machines: `python -m tests.manual.recording`.

A version is shipped, the next one is broken, and a key goes back. The screens become one SVG that plays them in turn.
"""

from __future__ import annotations

import asyncio
import os
import sys
import tempfile
from dataclasses import dataclass, field
from pathlib import Path

from tests.manual.animation import Frame, animation
from tests.manual.pictures import IMAGES, screenshot
from tests.simulator.tour import Guide, gondolier
from tests.tui.snapshots import screen_text
from tui.app import GondolierApp
from tui.start import connect

SIZE = (120, 28)
PAGE = ("shop", "alpha", "web")
DOCUMENT = """\
environment: shop
provider: {kind: simulated}
components:
  - {kind: KubernetesCluster, name: alpha, version: "1.36", workers: {count: 2}, gateways: {count: 1}}
  - kind: KubernetesPod
    name: web
    cluster: alpha
    replicas: 2
    applications:
      - name: site
        image: example.org/shop:1
        ports: [{port: 8080, scope: public}]
        probe: {kind: http, port: 8080, period: 1}
        watch: 6
        jobs:
          - {name: sessions, command: [echo, cleared], schedule: "0 3 * * *"}
"""

_RUN_FRAMES, _RUN_SECONDS = 4, 0.9


@dataclass(slots=True)
class Camera:
    """Takes the screens; a caption becomes the title of the window."""

    guide: Guide
    frames: list[Frame] = field(default_factory=list)

    async def take(self, caption: str, *words: str, seconds: float = 2.5) -> None:
        """Take the screen once it has these words."""
        await self.guide.see(caption, *words)
        self.frames.append(Frame(screenshot(self.guide.app, caption), seconds))

    async def follow(self, caption: str, number: int, end: str) -> None:
        """Take a few screens of a run, evenly spread, and its end."""
        await self.guide.see(caption, f"Deployment {number} ", "Visitors")
        shots = []
        while "◐ running" in screen_text(self.guide.app):
            shots.append(Frame(screenshot(self.guide.app, caption), _RUN_SECONDS))
            await self.guide.pilot.pause(0.5)
        self.frames += shots[:: max(1, -(-len(shots) // _RUN_FRAMES))]
        await self.take(caption, end, "Next", seconds=3)

    async def page(self, caption: str, *words: str) -> None:
        await self.guide.press("1", "escape")
        await self.guide.select(*PAGE)
        await self.take(caption, "answers in", "has not run yet", *words, seconds=4)

    async def ship(self, caption: str, tag: str) -> None:
        await self.guide.act("ship", "i")
        await self.guide.see("the question", "Ship a version of")
        await self.guide.press("end", "backspace", *tag)
        await self.take(caption, f"shop:{tag}", seconds=2)
        await self.guide.press("enter")


async def story(camera: Camera) -> None:
    guide = camera.guide
    await guide.select(*PAGE)
    await camera.page("An application's page", "version 1")
    await camera.ship("i ships a version", "2")
    await camera.take("The plan comes first; D deploys it", "Plan of shop", "nothing has been changed")
    await guide.press("D")
    await camera.follow("The run shows what visitors get", 2, "● succeeded")
    await camera.page("Version 2 runs", "version 2", "Go back")
    await camera.ship("The next image does not exist", "no-such-tag")
    await guide.see("the plan", "Plan of shop", "nothing has been changed")
    await guide.press("D")
    await camera.follow("It fails, and visitors notice nothing", 3, "✖ failed")
    await camera.page("Version 2 still answers", "is only in the document")
    await guide.act("rollback", "U")
    await camera.take("U goes back", "Stays at version 2")
    await guide.press("y")
    await guide.see("the roll-back", "Deployment 4 ", "● succeeded")
    await camera.page("All is well again", "web: ready", "version 2", "Go back")


async def record() -> list[Frame]:
    app = GondolierApp(connect, environ={"GONDOLIER_CONFIG": os.devnull})
    async with app.run_test(size=SIZE) as pilot:
        camera = Camera(Guide(app, pilot, quiet="--quiet" in sys.argv))
        await story(camera)
    return camera.frames


def main() -> None:
    """Write the recording."""
    with tempfile.TemporaryDirectory(prefix="gondolier-recording-", ignore_cleanup_errors=True) as home:
        os.environ.update(GONDOLIER_HOME=home, KUBECONFIG=os.devnull, LOGNAME="ada")
        os.environ.pop("NO_COLOR", None)
        (document := Path(home, "shop.yaml")).write_text(DOCUMENT)
        try:
            gondolier("up", str(document), "--yes")
            (IMAGES / "console.svg").write_text(animation(asyncio.run(record())), encoding="utf-8")
        finally:
            gondolier("simulator", "stop")


if __name__ == "__main__":
    main()
