"""What is offered for each argument, and the list of environments that is read in the same quick way."""

from __future__ import annotations

import json
from pathlib import Path

import click
import pytest
from click.testing import CliRunner

from core.catalogue import entries
from core.cli.main import main
from core.store.locks import LockRecord
from core.store.store import Store
from tests.simulator.home import Home
from tests.unit.cli.conftest import DOCUMENT, EKS
from tests.unit.cli.walking import COMMANDS


def offered(home: Home, line: str) -> list[str]:
    asking = {"_GONDOLIER_COMPLETE": "bash_complete", "COMP_LINE": f"gondolier {line}"}
    ended = CliRunner(env=home.environ | asking).invoke(main)
    assert (ended.exit_code, ended.stderr) == (0, "")
    return [line.removeprefix("plain,") for line in ended.stdout.split()]


def _lines_before_environments() -> list[str]:
    """For each argument that names an environment or a cluster, a line that ends before it."""
    lines = []
    for words, command in COMMANDS.items():
        arguments = [parameter for parameter in command.params if isinstance(parameter, click.Argument)]
        for index, argument in enumerate(arguments):
            if any(noun in argument.human_readable_name for noun in ("ENVIRONMENT", "CLUSTER", "PLACE")):
                lines.append(f"{words} {'x ' * index}")
    return lines


@pytest.mark.parametrize("line", _lines_before_environments())
def test_every_command_offers_the_environments(home: Home, line: str) -> None:
    assert offered(home, line) in (["lab", "shop"], ["lab/", "shop/"])


@pytest.mark.parametrize(
    ("line", "names"),
    [
        ("logs lab/", ["lab/web", "lab/box"]),
        ("logs shop/web/", ["shop/web/site"]),
        ("stats lab/", ["lab/box"]),
        ("kubectl lab/", ["lab/alpha"]),
        ("kubectl lab/alpha/", []),
        ("action lab/box/", ["lab/box/cache"]),
        ("compare lab/alpha/default @", ["@staging/", f"@{EKS}/", f"@{EKS}".removesuffix("prod")]),
        ("kubeconfig @", []),
        ("logs nope/", []),
        ("deploy lab --only ", ["kube-1"]),
        ("deploy lab --only kube-2 ", ["kube-1"]),
        ("deploy lab ", []),
        ("drafts shop ", ["ada"]),
        ("history lab ", ["1"]),
        ("catalogue add shop redis --host ", ["box"]),
        ("help trash ", ["empty", "restore"]),
        ("status 'l", ["lab"]),
    ],
)
def test_only_what_fits_the_argument_is_offered(home: Home, line: str, names: list[str]) -> None:
    assert offered(home, line) == names


def test_the_catalogue_is_offered_with_the_users_own_entries(home: Home, tmp_path: Path) -> None:
    assert offered(home, "catalogue show ") == sorted(entry.id for entry in entries())
    (tmp_path / "catalogue").mkdir()
    (tmp_path / "catalogue" / "mine.yml").write_text("id: boat\n")
    assert offered(Home(tmp_path), "catalogue show bo") == ["boat"]


def test_a_damaged_home_offers_nothing_and_says_nothing(tmp_path: Path) -> None:
    (tmp_path / "gondolier.db").write_text("no database" * 100)
    assert offered(Home(tmp_path), "status ") == []


def test_completion_does_not_wait_for_a_writer(home: Home) -> None:
    with Store(home.path) as store, store.transaction():
        assert offered(home, "status l") == ["lab"]


def test_the_list_of_environments_agrees_with_its_json(tmp_path: Path) -> None:
    merged = "environment: merged\nprovider: {<<: {kind: simulated}}\n"
    with Store(tmp_path) as store:
        store.drafts.save("merged", merged, "ada")
        for name in ("empty", "killed", "running"):
            store.environments.create(name)
        for name in ("killed", "running"):
            store.deployments.begin(name, "deploy", DOCUMENT.format(name=name), "ada")
        store.locks.put(LockRecord("running", "token", "ada", "elsewhere", 1, 0, 4e9, 4e9))
    runner = CliRunner(env=Home(tmp_path).environ)
    rows = [line.split() for line in runner.invoke(main, ["environments"]).stdout.splitlines()[1:]]
    records = json.loads(runner.invoke(main, ["environments", "--json"]).stdout)
    assert rows == ["{environment} {status} {provider}".format(**record).split() for record in records]
    assert [record["status"] for record in records] == ["new", "deploy failure", "pending", "deploying"]
