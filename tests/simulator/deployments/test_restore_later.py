"""Restores after scalings, in the middle of a rotation, after a killed restore, and into a cluster declared again.

The tests build on each other: each gets the environment as the previous one left it.
"""

from __future__ import annotations

import shutil
from collections.abc import Iterator
from unittest.mock import AsyncMock

import pytest

from core.cluster.plan import restore
from core.cluster.spec.key_rotation import EncryptionKey
from core.cluster.spec.pki import Pki
from core.support.errors import Refusal
from tests.consent import accepting
from tests.simulator.lab import deployed
from tests.simulator.scenario import Scenario

pytestmark = pytest.mark.long

EMPTY = "environment: lab\nprovider: {kind: simulated}\n"


def document(control_planes: int, workers: int) -> str:
    sizes = f"control_plane: {{count: {control_planes}}}, workers: {{count: {workers}}}"
    return f'{EMPTY}components:\n  - {{kind: KubernetesCluster, name: alpha, version: "1.36", {sizes}}}\n'


@pytest.fixture(scope="module")
def scenario(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Scenario]:
    scenario = Scenario(tmp_path_factory.mktemp("later"), document(1, 2))
    with deployed(scenario.home, scenario.text):
        scenario.make_secret("first")
        yield scenario


def nodes(scenario: Scenario) -> set[str]:
    return {node["metadata"]["name"] for node in scenario.ask("get", "/api/v1/nodes")["items"]}


def test_the_machines_stay_those_of_the_deployed_document(scenario: Scenario) -> None:
    for sizes in ((3, 1), (1, 1)):
        scenario.run("maintain", "lab")
        snapshot = scenario.snapshots()[-1]
        scenario.apply(document(*sizes))
        scenario.run("deploy", "lab")
        present = nodes(scenario)
        report = accepting(scenario.run, "restore", snapshot, "--yes")
        assert (nodes(scenario), scenario.secrets()) == (present, {"first"})
        assert ("started calico-node.service" in report) == (sizes == (3, 1)), "only on nodes that the snapshot lacks"
        scenario.assert_settled()


def test_a_snapshot_from_the_middle_of_a_rotation_gets_both_keys(scenario: Scenario) -> None:
    key = EncryptionKey(Pki(scenario.home / "keys/lab/clusters/alpha"))
    for change in (key.announce, key.activate):
        change()
        scenario.run("deploy", "lab")
    scenario.make_secret("second")
    scenario.run("backup", "lab", scenario.home / "lab.backup")
    snapshot = scenario.snapshots()[-1]
    for _ in range(2):
        scenario.run("rotate", "lab", "encryption-key")
    accepting(scenario.run, "restore", snapshot, "--yes")
    assert scenario.secrets() == {"first", "second"}
    scenario.assert_settled()


async def interrupted(*arguments: object) -> None:
    raise Refusal("interrupted")


def test_a_restore_that_was_interrupted_after_etcd_started_still_restarts_the_daemons(scenario: Scenario) -> None:
    with pytest.MonkeyPatch.context() as patched:
        patched.setattr(restore, "_restart_watchers", interrupted)
        accepting(scenario.run, "restore", scenario.home / "lab.backup", "--yes", status=1)
    with pytest.MonkeyPatch.context() as patched:
        patched.setattr(restore, "_exchange", interrupted)
        patched.setattr(restore, "_restart_watchers", restart := AsyncMock(wraps=restore._restart_watchers))
        scenario.run("deploy", "lab")
    restart.assert_awaited_once()
    assert scenario.secrets() == {"first", "second"}


def test_the_key_of_an_interrupted_restore_stays_until_the_next_rotation(scenario: Scenario) -> None:
    with pytest.MonkeyPatch.context() as patched:
        patched.setattr(restore, "_exchange", interrupted)
        for _ in range(2):
            accepting(scenario.run, "restore", scenario.home / "lab.backup", "--yes", status=1)
    scenario.run("deploy", "lab")
    scenario.run("maintain", "lab", "--keep", "1")
    assert scenario.secrets() == {"first", "second"}
    scenario.run("rotate", "lab", "encryption-key")
    assert scenario.secrets() == {"first", "second"}
    scenario.assert_settled()


def test_the_snapshot_of_a_removed_cluster_gets_its_key_from_the_trash(scenario: Scenario) -> None:
    for text in (f"{EMPTY}components: []\n", document(1, 1)):
        scenario.apply(text)
        scenario.run("deploy", "lab")
    accepting(scenario.run, "restore", max((scenario.home / "trash").rglob("alpha-*.db.gz")), "--yes")
    assert scenario.secrets() == {"first", "second"}
    scenario.assert_settled()


def test_a_home_that_has_lost_its_keys_gets_them_from_the_backup_and_the_machine(scenario: Scenario) -> None:
    scenario.run("backup", "lab", scenario.home / "later.backup")
    scenario.run("rotate", "lab", "encryption-key")
    newer = scenario.keyring.active
    shutil.rmtree(scenario.home / "keys/lab")
    assert "this home lacks keys" in accepting(scenario.run, "restore", scenario.home / "later.backup", answer="lab")
    assert ("first" in scenario.secrets(), scenario.keyring.active) == (True, newer)
    scenario.assert_settled()
