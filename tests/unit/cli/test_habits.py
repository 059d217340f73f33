"""What people type because other programs take it, and what they mistype."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from core.agent.common.periods import parse_period
from core.cli.main import main
from tests.simulator.home import Home
from tests.unit.cli.conftest import EKS
from tests.unit.cli.walking import COMMANDS, WITHOUT_JSON

FILE_OUTPUT = {"incident"}
"""Their `-o` was released as the name of a file."""


def gondolier(home: Home, line: str) -> Result:
    return CliRunner(env=home.environ).invoke(main, line, prog_name="gondolier")


@pytest.mark.parametrize("words", COMMANDS)
def test_every_command_that_reports_has_json(words: str) -> None:
    options = {name: parameter for parameter in COMMANDS[words].params for name in parameter.opts}
    assert ("--json" in options) == (words not in WITHOUT_JSON)
    if words not in {*WITHOUT_JSON, *FILE_OUTPUT}:
        assert options["-o"].type.convert("json", None, None) == "json"
    assert ("--yes" in options) == ("-y" in options)


@pytest.mark.parametrize("line", ["drafts shop -o json", "drafts -ojson shop", "drafts shop --output=json"])
def test_o_json_is_json(home: Home, line: str) -> None:
    assert gondolier(home, line).stdout == gondolier(home, "drafts shop --json").stdout
    assert json.loads(gondolier(home, line).stdout)[0]["author"] == "ada"


def test_json_before_a_subcommand_counts(home: Home) -> None:
    for line in ("catalogue --json show redis", "catalogue -o json show redis"):
        assert json.loads(gondolier(home, line).stdout)["id"] == "redis"


@pytest.mark.parametrize("words", ["", "deploy", "trash", "trash restore"])
def test_help_is_a_command(home: Home, words: str) -> None:
    assert gondolier(home, f"help {words}").stdout == gondolier(home, f"{words} --help").stdout != ""


@pytest.mark.parametrize(
    ("line", "advice"),
    [
        ("get pods", "`gondolier pods` opens a table"),
        ("lab.yaml", "`gondolier up lab.yaml`"),
        ("depoly lab", "'deploy'"),
        ("help depoly", "'deploy'"),
        ("help deploy lab", "has no command lab"),
        ("trash restor x", "'restore'"),
        ("action lab/alpha scale-worker-up", "did you mean `scale-workers-up`?"),
        ("rotate lab authority", "did you mean `authorities`?"),
        ("status lab -o yaml", "'text', 'json'"),
        ("logs lab/web --since yesterday", "1h30m"),
        ("logs lab/web --tail -2", "--tail"),
    ],
)
def test_wrong_usage_says_what_to_type(home: Home, line: str, advice: str) -> None:
    ended = gondolier(home, line)
    assert (ended.exit_code, advice in ended.stderr) == (2, True), ended.output


@pytest.mark.parametrize(
    ("line", "meant"),
    [
        ("status lba", "lab"),
        ("status SHOP", "shop"),
        ("plan lab/alpha", "lab"),
        ("journal sohp", "shop"),
        ("changes lba/alpha", "lab"),
        ("why lba/alpha/node/kube-1", "lab"),
        ("drafts shop aad", "ada"),
        ("logs lab/wbe", "web"),
        ("logs lab/web/stie", "site"),
        ("stats lab/bx", "box"),
        ("action lab/aplha reboot", "alpha"),
        ("action lab/alpha/kueb-1 reboot", "kube-1"),
        ("rotate lab/aplha authorities", "alpha"),
        ("plan lab --only kueb-1", "kube-1"),
        ("changes lab/aplha", "alpha"),
        ("journal @stagign", "@staging"),
        ("why @stagign/shop/pod/web-1", "@staging"),
        ("compare @stagign/shop lab/alpha/shop", "@staging"),
        (f"incident @{EKS.replace('eu', 'ue')}/shop", f"@{EKS}"),
        ("catalogue show reids", "redis"),
        ("catalogue add shop reids", "redis"),
        ("catalogue add shop redis --cluster aplha", "alpha"),
        ("catalogue add shop redis --host bx", "box"),
        ("catalogue add shop redis --set scoep=public", "scope"),
        ("trash restore old", "old-1a2b3c"),
        ("trash empty old-1a2b3", "old-1a2b3c"),
    ],
)
def test_a_misspelt_name_gets_the_right_one_and_exit_code_5(home: Home, line: str, meant: str) -> None:
    ended = gondolier(home, line)
    assert (ended.exit_code, ended.stdout) == (5, ""), ended.output
    assert f"did you mean `{meant}`?" in ended.stderr


def test_a_misspelt_filter_is_only_noted(home: Home) -> None:
    ended = gondolier(home, "catalogue --category databaes --json")
    assert (ended.exit_code, ended.stdout, "did you mean `Databases`?" in ended.stderr) == (0, "[]\n", True)


@pytest.mark.parametrize("command", ["plan", "deploy", "status"])
def test_a_file_in_place_of_an_environment_names_apply_and_up(home: Home, command: str) -> None:
    ended = gondolier(home, f"{command} lab.yaml")
    assert ended.exit_code == 5
    assert "`gondolier apply lab.yaml`" in ended.stderr and "`gondolier up lab.yaml`" in ended.stderr


@pytest.mark.parametrize(
    "line", ["why @prod/shop/pod/web", "changes @prod", "journal @prod", "compare @prod/a @prod/b"]
)
def test_a_missing_context_names_the_kubeconfig_that_cannot_be_read(tmp_path: Path, line: str) -> None:
    home = Home(tmp_path)
    (tmp_path / "broken").write_text("contexts: [")
    home.environ["KUBECONFIG"] = str(tmp_path / "broken")
    ended = gondolier(home, line)
    assert (ended.exit_code, str(tmp_path / "broken") in ended.stderr) == (5, True), ended.output


def test_periods_are_read_as_kubectl_reads_them() -> None:
    periods = {"90s": 90, "1h30m": 5400, "1.5h": 5400, "2d4h": 187200, "0s": None, "1h30": None, "-1h": None, "": None}
    assert {text: parse_period(text) for text in periods} == periods
