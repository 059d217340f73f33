"""Every process of the program has its own modules, whatever lies in the working directory and in PYTHONPATH.

The consoles of `gondolier web` are started in such a folder by `tests/tui/terminal/test_served_console.py`.
"""

from __future__ import annotations

import subprocess
import sys
import webbrowser
from pathlib import Path

import pytest

from core.backend import Backend
from core.simulator.client import Client
from core.store.store import Store
from core.support.errors import Refusal
from tests.foreign import foreign_modules
from tui.terminal.browser import open_browser


@pytest.fixture(autouse=True)
def elsewhere(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A folder with other people's modules, in which the test works."""
    folder = foreign_modules(tmp_path / "elsewhere")
    monkeypatch.chdir(folder)
    monkeypatch.setenv("PYTHONPATH", f"{folder}:.:")
    return folder


def test_the_command_itself(elsewhere: Path) -> None:
    # As pip writes it, in a folder that has other scripts.
    script = elsewhere / "gondolier-script"
    script.write_text("from gondolier import main\nmain()\n", encoding="utf-8")
    done = subprocess.run([sys.executable, str(script), "--version"], capture_output=True, text=True, check=False)
    assert (done.stdout.split(",")[0], done.stderr) == ("gondolier", "")


async def test_a_run_in_a_process_of_its_own(tmp_path: Path) -> None:
    with Store(tmp_path / "home") as store:
        store.environments.create("lab")
        with pytest.raises(Refusal, match=r"^lab: the environment has no document"):
            await Backend(store).runs.destroy("lab")


async def test_the_simulator(tmp_path: Path) -> None:
    client = Client(tmp_path / "home")
    assert (await client.start()).machines == {}
    assert await client.stop()


async def test_a_browser(elsewhere: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    program = elsewhere / "browser"
    program.write_text('#!/bin/sh\necho "$1" >opened\n', encoding="utf-8")
    program.chmod(0o700)
    monkeypatch.setenv("BROWSER", str(program))
    monkeypatch.setattr(webbrowser, "get", lambda: webbrowser.BackgroundBrowser("browser"))
    assert await open_browser("http://203.0.113.20/")
    assert (elsewhere / "opened").read_text(encoding="utf-8") == "http://203.0.113.20/\n"
