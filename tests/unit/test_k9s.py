"""The settings of k9s' users."""

from __future__ import annotations

import subprocess
import tomllib
from pathlib import Path

from click.testing import CliRunner

from core.cli.k9s import _line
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
    found = read_preferences(tmp_path / "config.toml")
    assert (found.error, found.aliases) == ("", tomllib.loads(printed.output)["aliases"])
    assert found.aliases["crb"] == "clusterrolebindings.rbac.authorization.k8s.io"
    assert [(command.key, command.title, command.run or command.view) for command in found.commands] == [
        ("!", "Deployments", "dp"),
        ("ctrl+l", "Pod logs", 'kubectl logs -f "$NAME" -n "$NAMESPACE" --context "$CONTEXT"'),
    ]


def test_only_the_variables_of_k9s_are_replaced() -> None:
    assert shell(_line(["sh", "-c", "echo $NAME \"it's\" | awk '{print $1}'"]), NAME="a b") == "a\n"
    assert shell(_line(["echo", "$NAME $1 ${HOME}"]), NAME="a  b") == "a  b $1 ${HOME}\n"


def shell(line: str, **variables: str) -> str:
    return subprocess.run(["sh", "-c", line], capture_output=True, text=True, env=variables, check=True).stdout


def test_without_k9s_the_command_says_where_it_looked(tmp_path: Path) -> None:
    printed = CliRunner().invoke(main, ["k9s", str(tmp_path)])
    assert (printed.exit_code, str(tmp_path) in printed.output) == (1, True)
