"""A key lives as long as something needs it: restores and imports before and after rotations.

The tests build on each other: each gets the environment as the previous one left it.
"""

from __future__ import annotations

import asyncio
import gzip
from collections.abc import Iterator
from pathlib import Path

import pytest

from core.cluster.spec.keyring import ENCRYPTION, configuration, new_key
from core.engine.lock import acquire
from core.simulator.client import Client
from core.store.store import Store
from tests.consent import accepting
from tests.simulator.lab import deployed
from tests.simulator.scenario import Scenario

pytestmark = pytest.mark.long

TEXT = """\
environment: lab
provider: {kind: simulated}
components:
  - {kind: KubernetesCluster, name: alpha, version: "1.36", workers: {count: 1}, network: flannel}
"""


@pytest.fixture(scope="module")
def scenario(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Scenario]:
    """Secret "first" is in a backup and a snapshot with key-1; then came key-2 and Secret "second"."""
    scenario = Scenario(tmp_path_factory.mktemp("keys"), TEXT)
    with deployed(scenario.home, TEXT):
        scenario.make_secret("first")
        scenario.run("backup", "lab", scenario.home / "lab.backup")
        scenario.run("rotate", "lab", "encryption-key")
        scenario.make_secret("second")
        yield scenario


@pytest.fixture(scope="module")
def backup(scenario: Scenario) -> Path:
    return scenario.home / "lab.backup"


def test_a_refused_restore_leaves_the_keys_alone(scenario: Scenario, backup: Path) -> None:
    with Store(scenario.home) as store:
        lock = acquire(store, "lab")
        assert "has been active" in scenario.refused("restore", backup, "--yes")
        lock.release()
    assert "name does not match" in scenario.refused("restore", backup)
    assert scenario.secrets() == {"first", "second"}


def test_a_restore_adds_its_key_and_leaves_a_draft_alone(scenario: Scenario, backup: Path) -> None:
    present = scenario.keyring.active
    scenario.apply(TEXT.replace('"1.36"', '"1.35"'))
    accepting(scenario.run, "restore", backup, "--yes")
    assert scenario.secrets() == {"first"}
    assert scenario.keyring.accepted == present
    assert "cannot be downgraded" in scenario.run("plan", "lab", status=4)
    scenario.apply(TEXT)
    scenario.assert_settled()


def test_a_snapshot_from_before_a_rotation_is_restored(scenario: Scenario) -> None:
    """This one also undoes the restore before: it is the snapshot that the restore took."""
    before_the_restore = scenario.snapshots()[-1]
    scenario.run("rotate", "lab", "encryption-key")
    assert [key.name for key in scenario.keys_on_machine()] == ["key-3"]
    accepting(scenario.run, "restore", before_the_restore, "--yes")
    assert scenario.secrets() == {"first", "second"}
    scenario.assert_settled()


def test_a_key_goes_with_its_last_snapshot_and_a_copy_of_that_is_refused(scenario: Scenario) -> None:
    oldest = scenario.snapshots()[0]
    content = oldest.read_bytes()
    assert [key.name for key in scenario.keyring.retired] == ["key-1", "key-2"]
    scenario.run("maintain", "lab", "--keep", "1")
    assert scenario.keyring.retired == []
    for copy in (content, gzip.compress(gzip.decompress(content))):
        oldest.write_bytes(copy)
        assert "a key that this home does not have (key-1 " in scenario.refused("restore", oldest, "--yes")
    oldest.write_bytes(content[:-20])
    assert "damaged or incomplete" in scenario.refused("restore", oldest, "--yes")
    oldest.unlink()


def test_an_old_export_does_not_take_the_newer_key_from_the_machine(scenario: Scenario) -> None:
    scenario.run("export", "lab", scenario.home / "lab.export")
    scenario.run("rotate", "lab", "encryption-key")
    newer = scenario.keyring.active
    scenario.run("abandon", "lab", "--yes")
    assert "this home lacked, and has now: key-4" in scenario.run("import", scenario.home / "lab.export")
    assert scenario.keyring.accepted == newer
    scenario.assert_settled()


def test_a_deployment_takes_an_unknown_key_into_the_home(scenario: Scenario) -> None:
    """As in a home that was copied back from the backup of a disk."""
    newer, directory = scenario.keyring.active, scenario.home / "keys/lab/clusters/alpha"
    (directory / ENCRYPTION).write_bytes(configuration([new_key(4)]))
    assert "copy of kube-1's key-4 in this home" in scenario.run("plan", "lab")
    scenario.run("deploy", "lab")
    assert scenario.keyring.accepted == newer
    assert scenario.secrets() == {"first", "second"}
    scenario.assert_settled()


def test_an_old_export_puts_its_authorities_back_only_on_request(scenario: Scenario) -> None:
    scenario.run("export", "lab", scenario.home / "before.export")
    scenario.run("rotate", "lab", "authorities")
    scenario.run("abandon", "lab", "--yes")
    assert "have newer authorities than this home" in scenario.run("import", scenario.home / "before.export")
    assert "have newer authorities than this home" in scenario.run("deploy", "lab", status=1)
    command = scenario.refused("plan", "lab").split("`")[-2]
    scenario.run(*command.split()[1:])
    assert scenario.secrets() == {"first", "second"}
    scenario.assert_settled()


def test_an_old_export_does_not_take_newer_machines_for_lost(scenario: Scenario) -> None:
    scenario.run("export", "lab", scenario.home / "smaller.export")
    scenario.apply(TEXT.replace("workers: {count: 1}", "workers: {count: 1}, pools: [{name: ssd, count: 1}]"))
    scenario.run("deploy", "lab")
    scenario.run("abandon", "lab", "--yes")
    message = "newer than this home's records: ssd-1"
    assert message in scenario.run("import", scenario.home / "smaller.export")
    assert message in scenario.refused("plan", "lab")
    assert message in scenario.refused("deploy", "lab")
    asyncio.run(Client(scenario.home).request("delete", bool, environment="lab", name="ssd-1"))
    scenario.run("deploy", "lab")
    assert scenario.secrets() == {"first", "second"}


def test_an_old_export_is_refused_until_a_newer_replacement_is_replaced_again(scenario: Scenario) -> None:
    scenario.run("export", "lab", scenario.home / "unreplaced.export")
    scenario.run("action", "lab/alpha/kube-2", "replace-node")
    scenario.run("abandon", "lab", "--yes")
    message = "newer than this home's records: kube-2"
    assert message in scenario.run("import", scenario.home / "unreplaced.export")
    assert message in scenario.refused("plan", "lab")
    assert message in scenario.run("deploy", "lab", status=1)
    assert message in scenario.refused("rotate", "lab", "encryption-key")
    scenario.run("action", "lab/alpha/kube-2", "replace-node")
    scenario.assert_settled()
