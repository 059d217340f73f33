"""What the console prints when it crashes, which users paste into reports."""

from __future__ import annotations

import pytest

from tests.tui.fakes.backend import FakeBackend
from tui.app import GondolierApp


async def test_a_crash_shows_no_variables(fake: FakeBackend, capfd: pytest.CaptureFixture[str]) -> None:
    def fail(passphrase: str = "swordfish".upper()) -> None:
        raise LookupError("[red]gone")

    app = GondolierApp(fake.connect, environ={}, first_paint=fail)
    await app.run_async(headless=True)
    printed = capfd.readouterr().err
    assert app.return_code == 1
    assert "LookupError: [red]gone" in printed
    assert "SWORDFISH" not in printed
