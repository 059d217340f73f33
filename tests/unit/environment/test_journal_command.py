"""The commands `journal` and `read-only`."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from core.cli.main import main
from core.store.store import Store
from tests.unit.environment.conftest import DOCUMENT


@pytest.fixture
def home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setenv("GONDOLIER_HOME", str(tmp_path / "home"))
    with Store(tmp_path / "home") as store:
        store.environments.ensure("lab")
        entry = store.deployments.begin("lab", "deploy", DOCUMENT, "me")
        store.deployments.end(entry.id, "succeeded")
    return tmp_path / "home"


def _run(*arguments: str) -> Result:
    return CliRunner().invoke(main, list(arguments))


def test_a_read_only_environment_refuses_and_switching_it_is_journalled(home: Path) -> None:
    assert _run("read-only", "lab", "on").output == "environment lab is read-only\n"
    refused = _run("deploy", "lab")
    assert refused.exit_code == 4
    assert "environment lab is read-only – `gondolier read-only lab off`" in refused.output
    assert _run("read-only", "lab", "off").exit_code == 0
    entries = json.loads(_run("journal", "lab", "--json").output)
    assert [(entry["action"], entry["text"]) for entry in entries] == [
        ("read-only", "environment lab is writable"),
        ("read-only", "environment lab is read-only"),
    ]
    table = _run("journal", "--text", "writable").output.splitlines()
    assert table[0].split() == ["when", "who", "action", "on", "result", "said"]
    assert len(table) == 2
    assert _run("journal", "--failed", "--json").output.strip() == "[]"


def test_an_entry_names_its_environment_once(home: Path) -> None:
    with Store(home) as store:
        store.operations.begin("me", "deploy", environment="lab", subject="lab")
        store.operations.begin("me", "scale-pod-up", environment="lab", subject="lab/web")
        store.operations.begin("me", "drain", environment="lab", cluster="alpha", subject="Node kube-2")
    rows = [line.split("  ") for line in _run("journal").output.splitlines()[1:]]
    assert [[cell.strip() for cell in row if cell][3] for row in rows] == ["lab/alpha Node kube-2", "lab/web", "lab"]


def test_there_must_be_such_an_environment(home: Path) -> None:
    assert _run("read-only", "other", "on").exit_code == 5


@pytest.mark.parametrize("place", ["lba", "lab/alpha", "@no-such-context"])
def test_the_journal_of_a_misspelt_place_is_not_found(home: Path, place: str) -> None:
    assert _run("journal", place).exit_code == 5


def test_the_journal_of_a_destroyed_environment_stays_readable(home: Path) -> None:
    with Store(home) as store:
        store.operations.begin("me", "destroy", environment="gone", subject="gone")
    assert "destroy" in _run("journal", "gone").output
    assert [_run("journal", name, "--failed").exit_code for name in ("gone", "lab")] == [0, 0]
