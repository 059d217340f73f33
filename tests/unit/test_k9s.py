"""The settings of k9s' users."""

from __future__ import annotations

import subprocess
import tomllib
from pathlib import Path

import pytest
from click.testing import CliRunner

from core.cli.k9s.scripts import command_line
from core.cli.main import main
from core.store.settings import read_settings
from tui.themes.preferences import read_preferences

ALIASES = """
aliases:
  pp: v1/pods
  crb: rbac.authorization.k8s.io/v1/clusterrolebindings
  fred: pod fred app=blee
"""
HOTKEYS = """
hotKeys:
  shift-1: {shortCut: Shift-1, description: Deployments, command: dp}
  shift-s: {shortCut: Shift-S, description: Same, command: $RESOURCE_NAME $NAMESPACE}
"""
PLUGINS = """
plugins:
  logs:
    shortCut: Ctrl-L
    description: Pod logs
    scopes: [pods]
    command: kubectl
    args: [logs, -f, $NAME, -n, "${NAMESPACE}", --context, $CONTEXT]
  column: {shortCut: Shift-C, scopes: [all], command: echo, args: ["$COL-IP"]}
"""


def test_what_users_of_k9s_have_becomes_settings(tmp_path: Path) -> None:
    for name, text in (("aliases", ALIASES), ("hotkeys", HOTKEYS), ("plugins", PLUGINS)):
        (tmp_path / f"{name}.yaml").write_text(text)
    printed = CliRunner().invoke(main, ["k9s", str(tmp_path)])
    assert printed.exit_code == 0
    assert "# shift-s is left out" in printed.output
    assert "# column is left out: it uses $COL-" in printed.output
    (tmp_path / "config.toml").write_text(printed.output)
    read_settings(tmp_path / "config.toml")
    preferences = read_preferences(tmp_path / "config.toml")
    assert (preferences.error, preferences.aliases) == ("", tomllib.loads(printed.output)["aliases"])
    assert preferences.aliases["crb"] == "clusterrolebindings.rbac.authorization.k8s.io"
    assert [(command.key, command.title, command.run or command.view) for command in preferences.commands] == [
        ("!", "Deployments", "dp"),
        ("ctrl+l", "Pod logs", 'kubectl logs -f "$NAME" -n "$NAMESPACE" --context "$CONTEXT"'),
    ]


def test_only_the_variables_of_k9s_are_replaced() -> None:
    assert shell(command_line(["sh", "-c", "echo $NAME \"it's\" | cut -d' ' -f1"]), NAME="a") == "a\n"
    assert shell(command_line(["echo", "$NAME $1 ${HOME}"]), NAME="a") == "a $1 ${HOME}\n"
    assert shell(command_line(["echo", "--name=$NAME"]), NAME="a  b") == "--name=a  b\n"


def shell(line: str, **variables: str) -> str:
    return subprocess.run(["sh", "-c", line], capture_output=True, text=True, env=variables, check=True).stdout


def test_without_k9s_the_command_says_where_it_looked(tmp_path: Path) -> None:
    printed = CliRunner().invoke(main, ["k9s", str(tmp_path)])
    assert (printed.exit_code, str(tmp_path) in printed.output) == (1, True)


def test_confirm_and_dangerous_are_carried_over(tmp_path: Path) -> None:
    plugins = {"a": "confirm: true, dangerous: true", "b": "confirm: false", "c": "inputs: [{name: size}]"}
    entries = (f"  {name}: {{shortCut: F9, command: ls, {more}}}" for name, more in plugins.items())
    (tmp_path / "plugins.yaml").write_text("\n".join(["plugins:", *entries]))
    (tmp_path / "config.yaml").write_text("k9s: {readOnly: true}")
    printed = CliRunner().invoke(main, ["k9s", str(tmp_path)])
    (tmp_path / "config.toml").write_text(printed.stdout)
    commands = read_preferences(tmp_path / "config.toml").commands
    assert [(command.confirm, command.dangerous) for command in commands] == [
        (True, True),
        (False, False),
        (True, False),
    ]
    assert 'read_only = ["*"]' in printed.stderr


NAMES = ["$(touch MARK)", "`touch MARK`", "a;touch MARK", "a';touch MARK;'", 'a";touch MARK;"']


@pytest.mark.parametrize(
    "script",
    [
        'echo "$NAME"',
        "echo ${NAME}",
        "echo '$NAME'",
        "# it's a comment\necho \"$(echo '$NAME')\"",
        ": \"it's\"; cat <<END\n$NAME\nEND\n: '$NAME'",
    ],
)
def test_a_script_gets_the_name_as_data(script: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    line = command_line(["/bin/sh", "-ec", script])
    assert [shell(line, NAME=name) for name in NAMES] == [f"{name}\n" for name in NAMES]
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize(
    "words", [["sh", "-c", 'sh -c "echo $NAME"'], ["sh", "-c", "eval echo $NAME"], ["env", "sh", "-c", "echo $NAME"]]
)
def test_what_evaluates_text_again_runs_only_for_plain_names(
    words: list[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    assert shell(command_line(words), NAME="system:web-1.a") == "system:web-1.a\n"
    for name in NAMES:
        with pytest.raises(subprocess.CalledProcessError) as refused:
            shell(command_line(words), NAME=name)
        assert "not run" in refused.value.stdout
    assert not list(tmp_path.iterdir())


def test_a_variable_that_no_shell_would_replace_is_refused() -> None:
    with pytest.raises(ValueError, match="quoted here-document"):
        command_line(["sh", "-c", "cat <<'END'\n$NAME\nEND"])
