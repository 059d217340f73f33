"""A console with the user's own commands, and the cursor on a pod."""

from __future__ import annotations

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

from tests.tui.driving import Driven
from tests.tui.fakes.backend import FakeBackend
from tests.tui.fakes.live_data import listings
from tui.app import GondolierApp

WIPE = """
[[commands]]
key = "f9"
title = "Wipe"
run = "echo wiped $NAME"
page = true
confirm = true
dangerous = true
"""


@asynccontextmanager
async def on_a_pod(fake: FakeBackend, directory: Path, settings: str = WIPE) -> AsyncIterator[Driven]:
    (directory / "config.toml").write_text(settings)
    fake.live.listings = listings()
    app = GondolierApp(fake.connect, environ={"GONDOLIER_CONFIG": str(directory / "config.toml")})
    async with app.run_test(size=(120, 30)) as pilot:
        driven = Driven(app, pilot, fake)
        await driven.until(lambda: "alpha" in driven.tree and app.main.actions._command_keys is not None)
        await driven.select("lab", "alpha")
        await driven.press("3", "tab")
        await driven.until(lambda: bool(app.main.chosen))
        await driven.press("end")
        yield driven
