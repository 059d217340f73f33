"""Errors that nobody foresaw: a sentence and an exit code, and the traceback in a log, without secrets."""

from __future__ import annotations

from pathlib import Path

import click
import pytest
from click.testing import CliRunner

from core.cli.command_group import Commands
from core.cli.main import main


@click.group(cls=Commands)
def program() -> None:
    """One command."""


@program.command()
def sink() -> None:
    """End as nothing should."""
    raise KeyError("the token=hunter2 sank")


def test_an_error_that_nobody_foresaw_is_a_sentence(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("GONDOLIER_HOME", str(tmp_path / "home"))
    ended = CliRunner().invoke(program, ["sink"])
    log = tmp_path / "home" / "logs" / "commands.log"
    assert ended.exit_code == 1
    assert ended.output == (f"failed: KeyError: 'the token=[hidden] sank' – this should not happen; details in {log}\n")
    assert "in sink" in log.read_text(encoding="utf-8")
    assert "hunter2" not in log.read_text(encoding="utf-8")
    assert log.stat().st_mode & 0o777 == 0o600


def test_a_number_that_is_too_large_is_wrong_usage() -> None:
    assert CliRunner().invoke(main, ["journal", "--most", "9" * 20]).exit_code == 2
