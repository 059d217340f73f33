"""`--help` at 80 columns: commands in sections, each with its whole first sentence."""

from __future__ import annotations

import re
from pathlib import Path

import click
import pytest
from click.testing import CliRunner

from core.cli.main import main

GROUPS = [(), *((name,) for name, command in main.commands.items() if isinstance(command, click.Group))]


@pytest.mark.parametrize("path", GROUPS)
def test_no_sentence_is_cut_off(path: tuple[str, ...]) -> None:
    text = CliRunner().invoke(main, [*path, "--help"], terminal_width=80).output
    group = main.commands[path[0]] if path else main
    assert isinstance(group, click.Group) and group.commands
    assert max(map(len, text.splitlines())) <= 80
    for name, command in group.commands.items():
        sentence = re.split(r"(?<=\.)\s", str(command.help))[0]
        assert sentence.endswith(".") and "".join([name, *sentence.split()]) in "".join(text.split()), name


def test_commands_are_listed_in_short_sections() -> None:
    text = CliRunner().invoke(main, ["--help"], terminal_width=80).output
    sections = [re.findall(r"^  (\S+)", section, re.MULTILINE) for section in re.split(r"\n\w[^\n]*:\n", text)[2:]]
    assert len(sections) >= 5
    assert max(len([name for name in section if name in main.commands]) for section in sections) <= 10


@pytest.mark.parametrize("command", ["compare nope/a/b nope/a/c", "status nope", "history nope 1", "drafts nope"])
def test_a_missing_environment_has_one_message_and_exit_code(tmp_path: Path, command: str) -> None:
    ended = CliRunner().invoke(main, command.split(), env={"GONDOLIER_HOME": str(tmp_path)})
    assert (ended.exit_code, ended.output.partition(" – ")[0]) == (5, "there is no environment nope")
