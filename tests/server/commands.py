"""Runs commands in the test's own process, which saves their start."""

from __future__ import annotations

import json
from typing import Any

from click.testing import CliRunner

from core.cli.main import main
from tests.simulator.home import Home

PASSPHRASE = "open sesame"
TEAM_COMMANDS = {
    *("login", "logout", "tokens", "tokens create", "tokens revoke", "send", "plans", "tasks", "server token"),
    *("approve", "move", "server restore"),
}
"""They need a server, so the tests of this folder check their JSON."""


def gondolier(home: Home, line: str, status: int = 0) -> str:
    """The output of a command with its errors, or only its standard output if that is JSON."""
    ended = CliRunner(env=home.environ | {"GONDOLIER_PASSPHRASE": PASSPHRASE}).invoke(
        main, line, catch_exceptions=False
    )
    assert ended.exit_code == status, f"{line} ended with {ended.exit_code}:\n{ended.output}"
    return ended.stdout if "--json" in line else ended.output


def answer(home: Home, line: str) -> Any:
    """The JSON of a command; the last line of one that reports a run."""
    output = gondolier(home, f"{line} --json")
    return json.loads(output.splitlines()[-1] if output.startswith('{"time"') else output)
