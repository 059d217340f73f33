"""A backup with volumes, restored into later environments of the same name. The tests build on each other."""

from __future__ import annotations

import json
from collections.abc import Iterator

import pytest

from core.environment.backups.volumes import restore_steps
from tests.consent import accepting
from tests.simulator.applications.documents import Part, application, document, host, pod
from tests.simulator.lab import deployed
from tests.simulator.scenario import Scenario
from tests.simulator.volumes.backed_up_data import DATA, in_both, interrupted

CLUSTER = {"kind": "KubernetesCluster", "name": "alpha", "version": "1.35", "network": "flannel"}
DATABASE: Part = {"volumes": DATA, "env": {"PASSWORD": {"kind": "generated"}}}
TEXT = document(CLUSTER, pod("db", application("main", **DATABASE)), host(application("store", **DATABASE)))


@pytest.fixture(scope="module")
def scenario(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Scenario]:
    """As a database does, the applications have written their passwords into their data."""
    scenario = Scenario(tmp_path_factory.mktemp("later"), TEXT)
    with deployed(scenario.home, TEXT):
        in_both(scenario.home, "echo $PASSWORD > /data/password")
        scenario.run("backup", "lab", scenario.home / "lab.backup", "--volumes")
        yield scenario


def test_a_roll_back_brings_the_data_with_its_passwords(scenario: Scenario, monkeypatch: pytest.MonkeyPatch) -> None:
    passwords, backup = in_both(scenario.home, "cat /data/password"), scenario.home / "lab.backup"
    scenario.run("destroy", "lab", "--yes")
    scenario.apply(TEXT.replace("1.35", "1.36"))
    scenario.run("deploy", "lab")
    assert not {*passwords} & {*in_both(scenario.home, "echo $PASSWORD")}

    with monkeypatch.context() as patch:
        patch.setattr(restore_steps, "unpack_volume", interrupted)
        accepting(scenario.run, "restore", backup, "--yes", "--roll-back", status=1)
    assert f"run `gondolier restore {backup}` again" in scenario.refused("deploy", "lab")
    awaited = scenario.snapshots()[0]
    scenario.run("maintain", "lab", "--keep", "1")
    assert scenario.snapshots()[:-1] == [awaited]
    accepting(scenario.run, "restore", backup, "--yes", "--roll-back")

    assert scenario.ask("get", "/version")["gitVersion"].startswith("v1.35")
    assert in_both(scenario.home, "cat /data/password") == passwords
    assert in_both(scenario.home, "echo $PASSWORD") == passwords
    scenario.assert_settled()


def test_the_question_names_the_losses_when_only_a_credential_is_missing(scenario: Scenario) -> None:
    (scenario.home / "keys/lab/secrets/db/main/PASSWORD").unlink()
    assert "alpha/default/ledger: what was written" in scenario.refused("restore", scenario.home / "lab.backup")


def test_a_draft_that_a_restore_deploys_protects_and_its_missing_host_is_named(
    scenario: Scenario, monkeypatch: pytest.MonkeyPatch
) -> None:
    scenario.run("destroy", "lab", "--yes")
    scenario.apply(json.dumps(json.loads(document(CLUSTER)) | {"protected": True}))
    monkeypatch.setattr("core.environment.restore.stages.prepare_restores", interrupted)
    assert "volume box/ledger is not restored" in accepting(
        scenario.run, "restore", scenario.home / "lab.backup", "--yes", status=1
    )
    assert "it is protected" in scenario.refused("abandon", "lab", "--yes")
