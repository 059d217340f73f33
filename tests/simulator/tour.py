"""A scripted tour of the console on simulated machines: `python -m tests.simulator.tour [--quiet]`.

The tour uses the real console and core. It creates an environment with the form, plans, deploys and watches it, lists,
describes and follows its pods, adds a worker, interrupts the API, and destroys the environment. Each step waits for an
expected text and then prints the screen; the tour fails if the text does not appear.
"""

from __future__ import annotations

import asyncio
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from dataclasses import dataclass

from textual.pilot import Pilot

from tests.tui.snapshots import screen_text
from tui.app import GondolierApp
from tui.start import connect
from tui.state.console_actions import find_offer

_DEADLINE = 180.0
"""The timeout for an expected screen in seconds."""

_FIRST_SCREEN = "Where should your first cluster be?"


@dataclass(slots=True)
class Guide:
    """Presses keys and waits for texts on the screen."""

    app: GondolierApp
    pilot: Pilot[None]
    quiet: bool
    step: int = 0

    async def press(self, *keys: str) -> None:
        await self.pilot.press(*keys)

    async def type(self, text: str) -> None:
        await self.pilot.press(*text)

    async def until(self, holds: Callable[[], bool], what: str) -> None:
        began = time.monotonic()
        while not holds():
            if time.monotonic() - began > _DEADLINE:
                raise SystemExit(f"{what}: it did not come within {_DEADLINE:.0f} s\n{screen_text(self.app)}")
            await self.pilot.pause(0.05)

    async def see(self, title: str, *words: str) -> None:
        """Wait until the screen contains all these texts, then show it."""
        await self.until(lambda: all(word in screen_text(self.app) for word in words), title)
        self.step += 1
        print(f"\n{self.step}. {title}")
        if not self.quiet:
            print(screen_text(self.app))

    async def select(self, *key: str) -> None:
        await self.until(lambda: self._select(key), f"the line {'/'.join(key)}")
        await self.pilot.pause()

    async def act(self, action: str, key: str) -> None:
        """Press an action's key once the selection allows it: the tree follows a new status a moment later."""
        await self.until(lambda: self._allows(action), f"the action {action}")
        await self.press(key)

    async def into(self, tab: str) -> None:
        """Open and focus a tab."""
        await self.press(tab)
        if not self.app.main.pane.has_focus_within:
            await self.press("tab")

    def _allows(self, action: str) -> bool:
        offer = find_offer(self.app.main.actions.offers, action)
        return offer is not None and offer.refusal is None

    def _select(self, key: tuple[str, ...]) -> bool:
        tree = self.app.main.environments
        tree.select(key)
        return tree.selected is not None and tree.selected.key == key


async def tour(guide: Guide) -> None:
    """The lifecycle of an environment, from deployment to destruction."""
    await guide.see("The console opens with three ways to a first cluster", _FIRST_SCREEN, "New document")
    await guide.press("n")
    await guide.see("A new environment is given a name", "New environment")
    await guide.press("enter")
    await guide.see("The form checks each change", "no errors", "KubernetesCluster alpha")
    await guide.press("P")
    await guide.see("The plan: steps by machine, votes, nothing touched yet", "Plan of lab", "nothing has been changed")
    await guide.press("D")
    await guide.see("The run: its stages, and what it waits for", "Deployment 1", "add-ons")
    await guide.see("It is done", "succeeded")
    await guide.press("1", "escape")
    await guide.select("lab", "alpha")
    await guide.see("The cluster is well", "alpha: ready")
    await live(guide)
    await scaled(guide)
    await broken(guide)
    await destroyed(guide)


async def live(guide: Guide) -> None:
    """List, filter and describe pods, and follow and search their logs."""
    await guide.into("3")
    await guide.see("The pods of the cluster, kept current by watches", "coredns", "Running")
    await guide.press("slash")
    await guide.type("web")
    await guide.press("enter")
    await guide.see("A filter narrows them", "filter: web", "2 of")
    await guide.press("d")
    await guide.see("One is described", "Name:")
    await guide.press("escape", "l")
    await guide.see("Its log is read", "Logs of web", "lines")
    await guide.press("slash")
    await guide.type("e")
    await guide.press("enter")
    await guide.see("And searched", "find: e")
    await guide.press("escape", "escape", "escape", "escape")


async def scaled(guide: Guide) -> None:
    """Add a worker."""
    await guide.select("lab", "alpha", "workers")
    await guide.act("scale-workers-up", "plus")
    await guide.see("A worker is added", "gondolier action lab/alpha scale-workers-up", "y Add a worker")
    await guide.press("y")
    await guide.see("It joins the cluster", "workers 3/3", "succeeded")
    await guide.press("escape")


async def broken(guide: Guide) -> None:
    """Interrupt the API while everything else keeps working."""
    gondolier("simulator", "inject", "api-away", "lab")
    await guide.select("lab", "alpha")
    await guide.into("3")
    await guide.see("The API is gone: what was known stays, with its age", "stale")
    gondolier("simulator", "clear", "--environment", "lab")
    await guide.press("f5")
    await guide.until(lambda: "stale" not in screen_text(guide.app), "the API's return")
    await guide.see("It is back", "coredns")
    await guide.press("escape", "escape")


async def destroyed(guide: Guide) -> None:
    """Confirm by name, and destroy the environment."""
    await guide.select("lab")
    await guide.act("destroy", "delete")
    await guide.see("To destroy it, its name is typed", "Destroy lab?", "machines")
    await guide.type("lab")
    await guide.press("enter")
    await guide.until(lambda: len(guide.app.main.statuses) == 0, "the end of the environment")
    await guide.see("Nothing is left", _FIRST_SCREEN)
    await guide.press("escape")
    await guide.press("J")
    await guide.see("The journal has it all", "destroy", "deploy", "scale-workers-up")


def gondolier(*arguments: str) -> str:
    """Run a command in this home, and return its output."""
    return subprocess.check_output([sys.executable, "-m", "core", *arguments], text=True)


async def main() -> None:
    """Run the tour in a temporary home directory."""
    app = GondolierApp(connect, environ={"GONDOLIER_CONFIG": os.devnull})
    async with app.run_test(size=(160, 45)) as pilot:
        await tour(Guide(app, pilot, "--quiet" in sys.argv))
    print("\nThe tour is over.")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="gondolier-tour-", ignore_cleanup_errors=True) as home:
        os.environ |= {"GONDOLIER_HOME": home, "KUBECONFIG": os.devnull}
        try:
            asyncio.run(main())
        finally:
            gondolier("simulator", "stop")
