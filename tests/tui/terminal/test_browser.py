"""Opening URLs: in a graphical browser, never in the console's terminal."""

from __future__ import annotations

import subprocess
import webbrowser
from typing import Any

import pytest

from tests.tui.actions.endpoints import open_endpoints
from tests.tui.conftest import Open
from tests.tui.driving import UNCONFIRMED
from tests.tui.fakes.backend import FakeBackend

SITE = "http://203.0.113.20:80"


def browser(monkeypatch: pytest.MonkeyPatch, default_browser: webbrowser.BaseBrowser | None) -> list[dict[str, Any]]:
    """Make this the only browser; returns how programs are run."""
    run: list[dict[str, Any]] = []

    def get() -> webbrowser.BaseBrowser:
        if default_browser is None:
            raise webbrowser.Error("could not locate runnable browser")
        return default_browser

    monkeypatch.setattr(webbrowser, "get", get)
    monkeypatch.setattr(subprocess, "run", lambda command, **options: run.append(options | {"command": command}))
    return run


@pytest.mark.parametrize("default_browser", [None, webbrowser.GenericBrowser("w3m")])
async def test_without_a_graphical_browser_the_url_is_copied(
    console: Open, fake: FakeBackend, monkeypatch: pytest.MonkeyPatch, default_browser: webbrowser.BaseBrowser | None
) -> None:
    run = browser(monkeypatch, default_browser)
    async with console() as driven:
        await open_endpoints(driven, "lab", "alpha", "web")
        await driven.press("home", "o")
        await driven.until(lambda: driven.notice == f"no graphical browser found; {UNCONFIRMED}: {SITE}")
        assert driven.app.clipboard == SITE
        assert not run


async def test_a_browser_does_not_write_over_the_console(
    console: Open, fake: FakeBackend, monkeypatch: pytest.MonkeyPatch
) -> None:
    run = browser(monkeypatch, webbrowser.BackgroundBrowser("xdg-open"))
    async with console() as driven:
        await open_endpoints(driven, "lab", "alpha", "web")
        await driven.press("home", "o")
        await driven.until(lambda: driven.notice == f"opened in the browser: {SITE}")
    assert run[0]["command"][-1] == SITE
    assert {run[0][name] for name in ("stdin", "stdout", "stderr")} == {subprocess.DEVNULL}
