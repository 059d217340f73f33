"""Imports before the console's first paint, and the command's behaviour without a terminal.

A subprocess opens the real application headless and prints the loaded modules at the first paint, so the imports of the
tests do not matter.
"""

from __future__ import annotations

import subprocess
import sys
from typing import ClassVar

import pytest

_SCRIPT = """
import asyncio, sys
from tui.app import GondolierApp

async def connect():
    await asyncio.Event().wait()

def painted():
    print("\\n".join(sys.modules))
    app.exit()

app = GondolierApp(connect, environ={}, first_paint=painted)
app.run(headless=True, size=(160, 45))
"""

FORBIDDEN = (
    "openstack",
    "keystoneauth1",
    "kubernetes_asyncio",
    "asyncssh",
    "aiodocker",
    "aiohttp",
    "pydantic",
    "msgspec",
    "cryptography",
    "jinja2",
    "yaml",
    "sqlite3",
    "psutil",
    "markdown_it",
    "pygments",
    "click",
    "core.backend",
    "core.cli.main",
    "core.model",
    "core.store",
    "core.engine",
    "core.providers",
    "core.cluster",
    "core.kube",
    "core.machines",
)

LIGHT = {
    "core.model",
    "core.model.parsing",
    "core.model.parsing.encoding",
    "core.model.schema",
    "core.model.schema.guardrails",
    "core.model.schema.role",
    "core.model.parsing.toml",
}
"""Modules that import only the standard library."""


@pytest.fixture(scope="module")
def loaded() -> set[str]:
    """The modules that are loaded when the first frame is drawn."""
    result = subprocess.run([sys.executable, "-c", _SCRIPT], capture_output=True, text=True, timeout=60, check=True)
    return set(result.stdout.split())


def test_the_main_screen_is_painted_first(loaded: set[str]) -> None:
    assert {"tui.main.main_screen", "tui.main.environment_tree", "core.actions"} <= loaded


@pytest.mark.parametrize("name", FORBIDDEN)
def test_nothing_heavy_is_imported_before_the_first_paint(loaded: set[str], name: str) -> None:
    assert not [module for module in loaded - LIGHT if module == name or module.startswith(f"{name}.")]


def run_command(*arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        [sys.executable, "-m", "tui", *arguments],
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=60,
        check=False,
    )


def test_without_a_terminal_the_command_suggests_alternatives() -> None:
    result = run_command()
    assert result.returncode == 2
    assert "needs an interactive terminal" in result.stderr
    assert "gondolier --help" in result.stderr
    assert result.stdout == ""


def test_arguments_run_the_command_line_including_serve(monkeypatch: pytest.MonkeyPatch) -> None:
    import types

    from tui.start import main

    class CommandLine:
        """Replaces the command line: records added commands and exits with 7."""

        added: ClassVar[list[str | None]] = []

        def add_console(self, places: dict[str, str], tables: object) -> None:
            self.added.extend(places)

        def __call__(self, obj: object) -> int:
            return 7

    command_line = types.ModuleType("core.cli.main")
    command_line.main = CommandLine()
    monkeypatch.setitem(sys.modules, "core.cli.main", command_line)
    monkeypatch.setattr(sys, "argv", ["gondolier", "status", "lab"])
    with pytest.raises(SystemExit) as ended:
        main()
    assert ended.value.code == 7
    assert CommandLine.added == ["web"]
