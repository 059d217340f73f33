"""Every command that takes a target exits with 5 if it does not exist, and leaves no file."""

from __future__ import annotations

from pathlib import Path

import pytest
from click.testing import CliRunner

from core.cli.main import main
from tests.simulator.home import document

MISSPELT = (
    "incident lab/alpha/nope",
    "incident lab/alpha/default pod/nope",
    "incident lab/nope",
    "incident @nope",
    "changes lab/alpha/nope",
    "changes lab/alpha/default/web",
    "changes lba",
    "journal lba",
    "compare lab/alpha/nope lab/alpha/default",
    "compare lab/nope/default lab/alpha/default",
    "compare lba/alpha/default lab/alpha/default",
    "compare @nope/default lab/alpha/default",
    "why lab/alpha/default/pod/nope",
    "logs lab/nope",
    "kubeconfig lab/nope",
    "history lab 99",
    "status lba",
    "drafts lba",
)


DOCUMENT = document(workers=1, gateways=1, replicas=1)


def test_only_existing_targets_succeed(home: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    runner = CliRunner(env={"GONDOLIER_HOME": str(home)})
    assert {line: runner.invoke(main, line).exit_code for line in MISSPELT} == dict.fromkeys(MISSPELT, 5)
    assert list(tmp_path.glob("incident-*")) == []
    for line in ("changes lab/alpha/kube-public", "journal lab", "incident lab/alpha/default"):
        assert runner.invoke(main, line).exit_code == 0, line
    assert len(list(tmp_path.glob("incident-*"))) == 1
